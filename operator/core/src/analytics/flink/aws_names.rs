//! AWS's host names that lead to Leat within the pods of a run. The file `/etc/hosts` has no patterns, so each is listed.

use std::collections::{BTreeMap, BTreeSet};

use resource_rules::names;

use super::Cluster;
use super::access::texts;

/// The regions in the domain amazonaws.com. A program can have any of them in its code.
const REGIONS: &str = "af-south-1 ap-east-1 ap-east-2 ap-northeast-1 ap-northeast-2 ap-northeast-3 ap-south-1 ap-south-2 \
    ap-southeast-1 ap-southeast-2 ap-southeast-3 ap-southeast-4 ap-southeast-5 ap-southeast-6 ap-southeast-7 ca-central-1 \
    ca-west-1 eu-central-1 eu-central-2 eu-north-1 eu-south-1 eu-south-2 eu-west-1 eu-west-2 eu-west-3 il-central-1 \
    me-central-1 me-south-1 me-west-1 mx-central-1 sa-east-1 sa-west-1 us-east-1 us-east-2 us-gov-east-1 us-gov-west-1 \
    us-west-1 us-west-2";

pub(super) fn aws_names(cluster: &Cluster<'_>) -> Vec<String> {
    let run = &cluster.run;
    if run.flink.aws_names.or(run.aws_names) != Some(true) {
        return Vec::new();
    }
    let (own_region, own_account) =
        (&*cluster.settings.region, names::account_id(cluster.namespace));
    let mut accounts: BTreeMap<&str, BTreeSet<&str>> =
        REGIONS.split(' ').map(|region| (region, BTreeSet::new())).collect();
    accounts.entry(own_region).or_default().insert(&own_account);
    for (region, account) in texts(&run.flink).filter_map(region_and_account) {
        accounts.entry(region).and_modify(|it| it.extend([account]));
    }
    let mut all = Vec::new();
    for (region, accounts) in accounts {
        // SDKs call the hosts of an account if a request has an ARN.
        let of_account = |account| ["data", "control"].map(|it| format!("{account}.{it}-kinesis"));
        let services = ["kinesis", "firehose"].map(str::to_owned).into_iter();
        let hosts = services.chain(accounts.into_iter().flat_map(of_account));
        let hosts = hosts.map(|host| format!("{host}.{region}.amazonaws.com"));
        // The C library of Alpine reads only the first 512 bytes of the line with these names.
        match region == own_region {
            true => drop(all.splice(..0, hosts)),
            false => all.extend(hosts),
        }
    }
    all
}

fn region_and_account(arn: &str) -> Option<(&str, &str)> {
    let ["arn", _, "kinesis", region, account] = arn.split(':').take(5).collect::<Vec<_>>()[..]
    else {
        return None;
    };
    let is_account = account.len() == 12 && account.bytes().all(|byte| byte.is_ascii_digit());
    is_account.then_some((region, account))
}
