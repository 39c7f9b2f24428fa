//! Parses the expressions and numbers of lease tables: any text can be applied to an item, or is an error.
#![no_main]

use libfuzzer_sys::fuzz_target;
use table_items::{AttributeValue, Item, Number, Placeholders, SuppliedItem, parse_condition, parse_projection, parse_update};

fuzz_target!(|text: &str| {
    let (number, set) = (AttributeValue::Number(7.into()), AttributeValue::StringSet(["S".into()].into()));
    let list = AttributeValue::List(vec![number.clone(), set.clone()]);
    let values = [("n", number), ("s", set), ("l", list), ("t", AttributeValue::String("S".into()))];
    let mut item = Item::from(values.map(|(name, value)| (name.to_owned(), value)));
    item.insert("m".into(), AttributeValue::Map(item.clone()));
    let values = item.iter().map(|(name, value)| (format!(":{name}"), value.clone())).collect();
    let names = [("#m".into(), "m".into())].into();
    let mut placeholders = Placeholders::new(Some(names), Some(SuppliedItem(Ok(values)))).unwrap();

    if let Ok(condition) = parse_condition(text, &mut placeholders) {
        let _ = condition.holds(&item);
    }
    if let Ok(projection) = parse_projection(text, &mut placeholders) {
        assert!(projection.apply(&item).keys().all(|name| item.contains_key(name)));
    }
    for clause in ["SET", "REMOVE", "ADD", "DELETE"] {
        if let Ok(update) = parse_update(&format!("{clause} {text}"), &mut placeholders)
            && let Ok(new) = update.apply(&item)
        {
            assert!(item.keys().all(|name| update.changes(name) || new.get(name) == item.get(name)));
        }
    }
    if let Ok(number) = text.parse::<Number>() {
        assert_eq!(number.as_str().parse(), Ok(number));
    }
});
