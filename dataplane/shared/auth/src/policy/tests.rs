//! Evaluation of policies, and invalid policies.

use super::*;

const STREAM: &str = "arn:aws:kinesis:us-east-1:000000000000:stream/clicks";

fn caller(account: &str, user: &str) -> Caller {
    let source_ip = IpAddr::from([192, 0, 2, 7]);
    Caller {
        account: account.into(),
        user: user.into(),
        cluster_user: None,
        source_ip,
        is_secure: false,
    }
}

fn policy(statement: &str) -> Result<Policy, PolicyError> {
    Policy::parse(&format!(r#"{{"Version":"2012-10-17","Statement":{statement}}}"#))
}

#[track_caller]
fn check(statement: &str, caller: &Caller, action: &str, want: PolicyDecision) {
    let policy = policy(statement).unwrap();
    assert_eq!(policy.evaluate(caller, action, STREAM), want);
}

#[test]
fn statements_match_principals_actions_and_resources() {
    let ann = caller("111111111111", "ann");
    let statement = |effect: &str, principal: &str, action: &str, resource: &str| {
        format!(
            r#"{{"Effect":"{effect}","Principal":{principal},"Action":{action},"Resource":"{resource}"}}"#
        )
    };
    let allow = |principal: &str| statement("Allow", principal, r#""kinesis:PutRecord""#, STREAM);
    for principal in [
        r#""*""#,
        r#"{"AWS":"*"}"#,
        r#"{"AWS":"111111111111"}"#,
        r#"{"AWS":["222222222222","arn:aws:iam::111111111111:root"]}"#,
        r#"{"AWS":"arn:aws:iam::111111111111:user/ann"}"#,
    ] {
        check(&allow(principal), &ann, "kinesis:PutRecord", PolicyDecision::Allow);
        check(&allow(principal), &ann, "kinesis:GetRecords", PolicyDecision::NotApplicable);
    }
    for other in [
        r#"{"AWS":"222222222222"}"#,
        r#"{"AWS":"arn:aws:iam::111111111111:user/bob"}"#,
        r#"{"Service":"lambda.amazonaws.com"}"#,
    ] {
        check(&allow(other), &ann, "kinesis:PutRecord", PolicyDecision::NotApplicable);
    }
    let many = statement("Allow", r#""*""#, r#"["KINESIS:put*","kinesis:Describe?tream"]"#, "*");
    check(&many, &ann, "kinesis:PutRecords", PolicyDecision::Allow);
    check(&many, &ann, "kinesis:DescribeStream", PolicyDecision::Allow);
    check(&many, &ann, "kinesis:GetRecords", PolicyDecision::NotApplicable);
    let elsewhere = statement("Allow", r#""*""#, r#""*""#, "arn:aws:kinesis:*:*:stream/other");
    check(&elsewhere, &ann, "kinesis:PutRecord", PolicyDecision::NotApplicable);
    let but = r#"{"Effect":"Deny","Principal":"*","NotAction":"kinesis:Get*","Resource":"*"}"#;
    check(but, &ann, "kinesis:PutRecord", PolicyDecision::Deny);
    check(but, &ann, "kinesis:GetRecords", PolicyDecision::NotApplicable);
    let both = format!("[{},{}]", statement("Deny", r#""*""#, r#""*""#, "*"), allow(r#""*""#));
    check(&both, &ann, "kinesis:PutRecord", PolicyDecision::Deny);
}

#[test]
fn conditions_narrow_a_statement() {
    let ann = caller("111111111111", "ann");
    let check = |condition: &str, want: bool| {
        let statement = format!(
            r#"{{"Effect":"Allow","Principal":"*","Action":"*","Resource":"*","Condition":{condition}}}"#
        );
        let want = if want { PolicyDecision::Allow } else { PolicyDecision::NotApplicable };
        assert_eq!(policy(&statement).unwrap().evaluate(&ann, "x", STREAM), want, "{condition}");
    };
    check(r#"{"StringEquals":{"aws:PrincipalAccount":"111111111111"}}"#, true);
    check(r#"{"StringEquals":{"aws:principalaccount":["1","2"]}}"#, false);
    check(r#"{"StringNotEquals":{"aws:PrincipalAccount":"2"}}"#, true);
    check(r#"{"ArnLike":{"aws:PrincipalArn":"arn:aws:iam::*:user/a*"}}"#, true);
    check(r#"{"ArnNotLike":{"aws:PrincipalArn":"*:user/ann"}}"#, false);
    check(r#"{"StringEqualsIfExists":{"aws:PrincipalAccount":"111111111111"}}"#, true);
    check(r#"{"Bool":{"aws:SecureTransport":"true"}}"#, false);
    check(r#"{"Bool":{"aws:SecureTransport":false}}"#, true);
    check(r#"{"IpAddress":{"aws:SourceIp":"192.0.2.0/24"}}"#, true);
    check(r#"{"IpAddress":{"aws:SourceIp":["192.0.3.0/24","::/0"]}}"#, false);
    check(r#"{"NotIpAddress":{"aws:SourceIp":"192.0.2.7"}}"#, false);
    check(r#"{"IpAddress":{"aws:SourceIp":"0.0.0.0/0"}}"#, true);
    check(
        r#"{"IpAddress":{"aws:SourceIp":"0.0.0.0/0"},"Bool":{"aws:SecureTransport":"true"}}"#,
        false,
    );
}

#[test]
fn invalid_policies_are_refused() {
    let check = |text: &str, want: &str| {
        let error = Policy::parse(text).unwrap_err().to_string();
        assert!(error.contains(want), "{text}: {error}");
    };
    let statement =
        |more: &str| format!(r#"{{"Statement":{{"Effect":"Allow","Principal":"*",{more}}}}}"#);
    check("", "EOF");
    check("{}", "missing field `Statement`");
    check(r#"{"Statement":[]}"#, "at least one Statement");
    check(r#"{"Version":"2020-01-01","Statement":[]}"#, "Version 2020-01-01");
    check(&statement(r#""Action":"*""#), "statement 1: either Resource or NotResource");
    check(&statement(r#""Action":[],"Resource":"*""#), "Action is empty");
    let more = r#""Action":"*","NotAction":"x","Resource":"*""#;
    check(&statement(more), "either Action or NotAction");
    let condition = |condition: &str| {
        statement(&format!(r#""Action":"*","Resource":"*","Condition":{condition}"#))
    };
    check(&condition(r#"{"DateLess":{"aws:CurrentTime":"x"}}"#), "Condition DateLess");
    check(&condition(r#"{"StringEquals":{"aws:Nope":"x"}}"#), "key aws:Nope");
    check(&condition(r#"{"IpAddress":{"aws:SourceIp":"10.0.0.0/33"}}"#), "nor a network");
    check(
        r#"{"Statement":{"Effect":"Maybe","Principal":"*","Action":"*","Resource":"*"}}"#,
        "Maybe",
    );
    check(
        &condition(r#"{"IpAddress":{"aws:PrincipalArn":"10.0.0.0/8"}}"#),
        "does not support aws:PrincipalArn",
    );
    check(&condition(r#"{"StringNotEquals":{"aws:PrincipalArn":[]}}"#), "requires a string");
    let twice = r#"{"IpAddress":{"aws:SourceIp":"::/0"},"IpAddress":{"aws:SourceIp":"10.0.0.1"}}"#;
    check(&condition(twice), "duplicate member IpAddress");
    check(&condition(r#"{"StringLike":{"aws:PrincipalArn":"*/${aws:username}"}}"#), "variable");
    for principal in [
        r#""bob""#,
        r#"{"AWS":"bob"}"#,
        r#"{"AWS":[]}"#,
        r#"{"AWS":"arn:aws:iam::111111111111:user/*"}"#,
        r#"{"AWS":"arn:aws:iam::111111111111:role/x"}"#,
        r#"{"Canonical":"x"}"#,
        "1",
    ] {
        let text = format!(
            r#"{{"Statement":{{"Effect":"Allow","Principal":{principal},"Action":"*","Resource":"*"}}}}"#
        );
        check(&text, "Principal");
    }
    check(
        r#"{"Statement":{"Effect":"Allow","Principal":{"AWS":"*","AWS":"222222222222"},"Action":"*","Resource":"*"}}"#,
        "duplicate member AWS",
    );
    check(&"x".repeat(BYTES_MAX + 1), "20481 bytes");
}

#[test]
fn statements_must_apply_to_the_resource_of_the_policy() {
    let check = |action: &str, resource: &str, want: &str| {
        let statement = format!(
            r#"{{"Effect":"Deny","Principal":"*","Action":"{action}","Resource":"{resource}"}}"#
        );
        let actions = ["kinesis:PutRecord".to_owned(), "kinesis:GetRecords".to_owned()];
        let checked = policy(&statement).unwrap().check_applies_to(STREAM, &actions);
        let got = checked.map_or_else(|error| error.to_string(), |()| "fine".to_owned());
        assert!(got.contains(want), "{got}");
    };
    check("kinesis:PutRecord", STREAM, "fine");
    check("KINESIS:put*", "*", "fine");
    check("*", "arn:aws:kinesis:*:*:stream/*", "fine");
    check("kinesis:PutRecrod", STREAM, "no action kinesis:PutRecrod");
    check("s3:GetObject", STREAM, "no action s3:GetObject");
    check("*", "arn:aws:kinesis:us-east-1:000000000000:stream/other", "stream/other is not");
}

#[test]
fn patterns_match_the_whole_text() {
    let check = |pattern: &str, text: &str, want: bool| {
        assert_eq!(matches_pattern(pattern, text), want, "{pattern} {text}");
    };
    check("*", "", true);
    check("", "", true);
    check("", "a", false);
    check("a*c", "abbbc", true);
    check("a*c", "abbbcd", false);
    check("*a*a*", "xaxax", true);
    check("a?c", "abc", true);
    check("a?c", "ac", false);
    check("**b", "aab", true);
    // Matching takes at most the length of the pattern times the length of the text.
    check(&"a*".repeat(2_000), &"a".repeat(3_000), true);
    check(&format!("{}b", "a*".repeat(2_000)), &"a".repeat(3_000), false);
}

#[test]
fn users_who_chose_their_namespace_are_denied_but_never_allowed() {
    let member = ClusterUser::of_service_account("shop", "ann");
    let person = ClusterUser { name: "ann".to_owned(), ..member.clone() };
    let visitor = ClusterUser { namespace: "bank".to_owned(), ..member.clone() };
    let statement =
        |effect| format!(r#"{{"Effect":"{effect}","Principal":"*","Action":"*","Resource":"*"}}"#);
    for (user, want) in [
        (member, PolicyDecision::Allow),
        (person, PolicyDecision::NotApplicable),
        (visitor, PolicyDecision::NotApplicable),
    ] {
        let caller = Caller { cluster_user: Some(user.into()), ..caller("111111111111", "ann") };
        check(&statement("Allow"), &caller, "kinesis:PutRecord", want);
        check(&statement("Deny"), &caller, "kinesis:PutRecord", PolicyDecision::Deny);
    }
}
