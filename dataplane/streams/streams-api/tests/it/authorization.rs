//! Authorization by an external authorizer that caches its decisions.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use aws_service::{AccessRequest, Authorizer, Decision};
use serde_json::json;

use super::{ARN, Fixture};

/// Allows the listed actions. It caches each decision after the first request.
#[derive(Default)]
struct Listed {
    allowed: Vec<(&'static str, Option<&'static str>)>,
    known: Mutex<HashMap<AccessRequest, bool>>,
    asked: Mutex<Vec<AccessRequest>>,
    /// True if no decision is possible at the moment.
    is_away: bool,
}

impl Authorizer for Listed {
    fn cached_decision(&self, request: &AccessRequest) -> Option<bool> {
        self.known.lock().unwrap().get(request).copied()
    }

    fn decide(&self, request: AccessRequest) -> Decision<'_> {
        Box::pin(async move {
            self.asked.lock().unwrap().push(request.clone());
            if self.is_away {
                return None;
            }
            let is_allowed = self.allowed.contains(&(request.verb, request.subresource));
            self.known.lock().unwrap().insert(request, is_allowed);
            Some(is_allowed)
        })
    }
}

async fn fixture(authorizer: Listed) -> (Fixture, Arc<Listed>) {
    let authorizer = Arc::new(authorizer);
    let shared = Arc::clone(&authorizer) as Arc<dyn Authorizer>;
    (Fixture::with_authorizer(Some(shared)).await, authorizer)
}

#[tokio::test(start_paused = true)]
async fn decisions_are_requested_once() {
    let allowed = vec![("create", None), ("get", None)];
    let (fixture, authorizer) = fixture(Listed { allowed, ..Listed::default() }).await;
    let create = json!({"StreamName": "s", "ShardCount": 1});
    fixture.call("CreateStream", create).await.unwrap();
    fixture.activate("s").await;
    let describe = json!({"StreamName": "s"});
    for _ in 0..3 {
        fixture.call("DescribeStreamSummary", describe.clone()).await.unwrap();
    }
    let delete = fixture.call("DeleteStream", describe.clone()).await;
    assert_eq!(delete.unwrap_err(), "AccessDeniedException");
    let put = json!({"StreamName": "s", "PartitionKey": "k", "Data": "AAAA"});
    assert_eq!(fixture.call("PutRecord", put).await.unwrap_err(), "AccessDeniedException");
    let asked = authorizer.asked.lock().unwrap();
    let asked: Vec<_> = asked.iter().map(|request| (request.verb, request.subresource)).collect();
    assert_eq!(
        asked,
        [("create", None), ("get", None), ("delete", None), ("create", Some("records"))]
    );
}

#[tokio::test(start_paused = true)]
async fn a_policy_extends_and_narrows_permissions() {
    let allowed = vec![("create", None), ("get", None), ("update", Some("policy"))];
    let (fixture, _) = fixture(Listed { allowed, ..Listed::default() }).await;
    fixture.call("CreateStream", json!({"StreamName": "s", "ShardCount": 1})).await.unwrap();
    fixture.activate("s").await;
    let policy = |effect: &str, action: &str| {
        let statement = json!({
            "Effect": effect, "Principal": {"AWS": "arn:aws:iam::000000000000:user/test"},
            "Action": action, "Resource": ARN,
        });
        json!({"ResourceARN": ARN, "Policy": json!({"Statement": statement}).to_string()})
    };
    let shards = json!({"StreamName": "s"});
    fixture.call("PutResourcePolicy", policy("Deny", "kinesis:ListShards")).await.unwrap();
    let denied = fixture.call("ListShards", shards.clone()).await.unwrap_err();
    assert_eq!(denied, "AccessDeniedException");
    let tags = json!({"StreamName": "s", "Tags": {"a": "b"}});
    let denied = fixture.call("AddTagsToStream", tags.clone()).await.unwrap_err();
    assert_eq!(denied, "AccessDeniedException");
    fixture.call("PutResourcePolicy", policy("Allow", "kinesis:AddTagsToStream")).await.unwrap();
    fixture.call("AddTagsToStream", tags).await.unwrap();
    fixture.call("ListShards", shards).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_call_without_a_decision_is_unavailable() {
    let (fixture, _) = fixture(Listed { is_away: true, ..Listed::default() }).await;
    let create = json!({"StreamName": "s", "ShardCount": 1});
    let refused = fixture.call("CreateStream", create).await.unwrap_err();
    assert_eq!(refused, "ServiceUnavailable");
}
