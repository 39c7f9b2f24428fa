use connectors::testing::record;

use super::*;

fn passes(pattern: &str, data: &str) -> bool {
    Filters::parse(&[pattern.to_owned()]).unwrap().pass(&record(0, data))
}

/// The values are separated by spaces.
fn check(matchers: &str, passing: &str, dropped: &str) {
    let pattern = format!(r#"{{"data": {{"a": {matchers}}}}}"#);
    for (values, expected) in [(passing, true), (dropped, false)] {
        for value in values.split(' ') {
            assert_eq!(
                passes(&pattern, &format!(r#" {{"ab": 5, "a": {value}}} "#)),
                expected,
                "{matchers} {value}"
            );
        }
    }
}

#[test]
fn values_match_by_their_type() {
    check("[5, null]", "5 5.0 5e0 null [1,[5]]", r#""5" 6 [] {} true 1e999"#);
    check("[9007199254740993]", "9007199254740993", "9007199254740992");
    check(r#"[{"numeric": [">", 0, "<=", 5]}]"#, "0.1 5", r#"0 5.5 "3""#);
    check(r#"[{"prefix": "1é"}, {"suffix": "z"}]"#, r#""1\u00e9x" "az""#, r#"1 "1É" "za""#);
    check(r#"[{"equals-ignore-case": "Éa"}]"#, r#""éA""#, r#""éAb""#);
    check(r#"[{"prefix": {"equals-ignore-case": "AB"}}]"#, r#""aBc""#, r#""cab""#);
    check(r#"[{"anything-but": ["x", "y"]}]"#, r#""z" null 5 ["x","z"]"#, r#""x" "y" [] {}"#);
    check(r#"[{"anything-but": {"prefix": "x"}}]"#, r#""ax" 5"#, r#""xa""#);
    check(r#"[{"exists": true}]"#, r#"null [null] 1e999 "\ud800""#, r#"[] {"b":1}"#);
    check(r#"[{"exists": false}]"#, r#"[] {"b":1}"#, "null 0");
}

#[test]
fn fields_are_found_in_objects_and_in_one_element_of_an_array() {
    check(
        r#"{"b": [1], "c": [2]}"#,
        r#"{"\ud800":0,"\u0062":1,"c":2} [0,{"b":1,"c":2},{}]"#,
        r#"{"b":1} [{"b":1},{"c":2}]"#,
    );
    check(r#"{"c": [{"exists": false}]}"#, r#"7 [{"b":1}]"#, r#"[{"b":1},{"c":2}]"#);
    check(r#"{"b": [1], "c": [{"exists": false}]}"#, r#"[{"b":1},{"c":2}]"#, r#"[{"b":1,"c":2}]"#);
    check(r#"{"b.c": [1], "b": {"d": [2]}}"#, r#"{"b":{"c":1},"b.d":2}"#, r#"{"b.c":1}"#);
    check(
        r#"{"$or": [{"b": [1]}, {"c": [2]}], "d": [3]}"#,
        r#"{"b":1,"d":3} {"c":2,"d":3}"#,
        r#"{"b":1,"c":2}"#,
    );
    check("[1]", "[[[1]]]", &format!("{}1{}", "[".repeat(10_000), "]".repeat(10_000)));
}

#[test]
fn data_that_is_not_json_passes_only_by_its_partition_key() {
    assert!(passes(r#"{"partitionKey": ["key"]}"#, "text"));
    assert!(!passes(r#"{"partitionKey": ["other"]}"#, "text"));
    assert!(!passes(r#"{"data": {"a": [{"exists": false}]}}"#, "text"));
}

#[test]
fn invalid_patterns_are_refused_with_the_reason() {
    let choices = Vec::from_iter(
        (0..7).map(|at| format!(r#""data.{at}": {{"$or": [{{"a": [1]}}, {{"b": [1]}}]}}"#)),
    );
    for (pattern, reason) in [
        ("{", "is not JSON"),
        ("{}", "an object with fields"),
        (r#"{"kind": ["a"]}"#, "kind is neither partitionKey nor a field in data"),
        (r#"{"data": ["a"]}"#, "data is neither"),
        (r#"{"data": {"a": 1}}"#, "data.a needs a list, as in [1]"),
        (r#"{"data": {"a": []}}"#, "empty list"),
        (r#"{"data": {"a": [{"cidr": "10.0.0.0/8"}]}}"#, "is not supported"),
        (r#"{"data": {"a": [{"numeric": [">", 5, "<", 1]}]}}"#, "needs a comparison or a range"),
        (&format!("{{{}}}", choices.join(",")), "more than 100 combinations"),
        (&format!(r#"{{"data{}": [1]}}"#, ".a".repeat(32)), "more than 32 levels"),
    ] {
        let (_, message) = Filters::parse(&[pattern.to_owned()]).unwrap_err();
        assert!(message.contains(reason), "{message}");
    }
}
