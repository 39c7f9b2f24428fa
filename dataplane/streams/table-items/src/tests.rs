//! Limits and properties. `e2e/clients/tables/compare.py` compares the meaning of expressions with DynamoDB Local.

use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;

fn item(json: Value) -> Item {
    serde_json::from_value::<SuppliedItem>(json).unwrap().0.unwrap()
}

fn placeholders() -> Placeholders {
    let values = item(json!({":n": {"N": "1"}, ":s": {"SS": ["x"]}, ":l": {"L": [{"S": "x"}]}}));
    Placeholders::new(Some([("#m".into(), "m".into())].into()), Some(SuppliedItem(Ok(values))))
        .unwrap()
}

fn sample() -> Item {
    item(
        json!({"n": {"N": "7"}, "l": {"L": [{"N": "0"}, {"N": "1"}, {"N": "2"}]}, "m": {"M": {"n": {"N": "1"}}}}),
    )
}

fn updated(text: &str, old: &Item) -> Result<Item, ItemError> {
    parse_update(text, &mut placeholders())?.apply(old)
}

#[test]
fn numbers_have_one_text() {
    for (text, plain) in [
        ("+01.50", "1.5"),
        ("-0", "0"),
        ("0e99999", "0"),
        ("1E3", "1000"),
        ("-.5e-2", "-0.005"),
        ("5.", "5"),
    ] {
        assert_eq!(text.parse::<Number>().unwrap().as_str(), plain);
    }
    for text in [
        "",
        " 1",
        "1_0",
        "NaN",
        "inf",
        ".-1",
        "1e",
        "1e126",
        "1e-131",
        "10e9223372036854775807",
        &"1".repeat(39),
    ] {
        assert!(text.parse::<Number>().is_err(), "{text}");
    }
}

#[test]
fn and_binds_more_tightly_than_or() {
    let holds = |text| parse_condition(text, &mut placeholders()).unwrap().holds(&sample());
    assert!(holds("#m.n = :n or n = :n and n < :n"));
    assert!(!holds("(#m.n = :n OR n = :n)AND NOT (n) > :n"));
    assert!(holds("missing <> :n AND attribute_exists (l[2])"));
}

#[test]
fn an_update_refers_to_the_old_item() {
    let wanted = json!({"n": {"N": "8"}, "l": {"L": [{"N": "7"}, {"N": "1"}]}, "m": {"M": {}}});
    assert_eq!(
        updated("remove l[0], l[2], l[3], m.n SET l[1] = n, l[9] = m.n ADD n :n", &sample()),
        Ok(item(wanted))
    );
}

#[test]
fn deep_nesting_is_refused() {
    for start in ["(", "NOT ", "size(", "m."] {
        let error = parse_condition(&start.repeat(800), &mut placeholders()).unwrap_err();
        assert!(error.0.contains("levels of nesting"), "{error}");
    }
    let error = updated(&format!("SET l = {}", "list_append(".repeat(300)), &sample()).unwrap_err();
    assert!(error.0.contains("levels of nesting"), "{error}");
    let error = (0..40).try_fold(sample(), |old, _| updated("SET m.m = m", &old)).unwrap_err();
    assert!(error.0.contains("levels of nesting"), "{error}");
}

#[test]
fn an_update_cannot_multiply_a_large_value() {
    let old = item(json!({"l": {"L": [{"S": "x".repeat(150_000)}]}}));
    for text in [
        "SET a = l, b = l",
        "SET a = l, b = l, c = l, d = missing",
        "SET l = list_append(l, list_append(l, list_append(l, missing)))",
    ] {
        assert!(updated(text, &old).unwrap_err().0.starts_with("Item size"), "{text}");
    }
}

proptest! {
    #[test]
    fn numbers_are_ordered_by_value(a in "-?[0-9]{1,3}e-?[0-3]", b in "-?[0-9]{1,3}e-?[0-3]") {
        let wanted = a.parse::<f64>().unwrap().partial_cmp(&b.parse().unwrap());
        prop_assert_eq!(a.parse::<Number>().unwrap().partial_cmp(&b.parse().unwrap()), wanted);
    }
}
