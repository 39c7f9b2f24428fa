//! Generates the console's types of replies.

use std::collections::BTreeMap;

use ts_rs::{Config, TS, TypeVisitor};

use super::*;

struct Declarations {
    config: Config,
    by_name: BTreeMap<String, String>,
}

impl TypeVisitor for Declarations {
    fn visit<T: TS + 'static + ?Sized>(&mut self) {
        // Only named types have a path.
        if T::output_path().is_some() {
            let text =
                format!("\n{}export {}\n", T::docs().unwrap_or_default(), T::decl(&self.config));
            self.by_name.insert(T::ident(&self.config), text.replace(" \n", "\n"));
            T::visit_dependencies(self);
        }
    }
}

#[test]
fn the_console_has_the_types_of_the_replies() {
    let mut all =
        Declarations { config: Config::new().with_large_int("number"), by_name: BTreeMap::new() };
    all.visit::<analytics_runner::query::reply::QueryMessage>();
    all.visit::<check_manifest::Checked>();
    all.visit::<consumer_lag::ConsumerLag>();
    all.visit::<consumer_lag::ConsumerType>();
    all.visit::<crate::services::manifests::Applied>();
    all.visit::<get_application_status::ApplicationStatus>();
    all.visit::<get_delivery_status::DeliveryStatus>();
    all.visit::<get_fragment_counts::FragmentCounts>();
    all.visit::<get_video_status::VideoStatus>();
    all.visit::<list_consumers::ConsumerList>();
    all.visit::<test_delivery::DryRunReply>();
    streams_api::visit_replies(&mut all);
    let head =
        "// Generated from the types in Rust, by `UPDATE_EXPECT=1 e2e/test.sh -p dataplane`.\n";
    let text = head.to_owned() + &String::from_iter(all.by_name.into_values());
    expect_test::expect_file!["../../../console/src/api/replies.ts"].assert_eq(&text);
}
