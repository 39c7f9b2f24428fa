//! Parses resource policies: any text is a policy that can be evaluated, or an error.
#![no_main]

use auth::{Caller, Policy};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    if let Ok(policy) = Policy::parse(text) {
        let caller = Caller {
            account: "111111111111".into(),
            user: "ann".into(),
            cluster_user: None,
            source_ip: [192, 0, 2, 7].into(),
            is_secure: true,
        };
        let _ = policy.evaluate(&caller, "kinesis:PutRecord", "arn:aws:kinesis:a:0:stream/s");
        assert_eq!(policy.text(), text);
    }
});
