//! Valid code that probably does not do what its author expects.

use crate::sql::Statement;

/// Functions by the start of their names, and what to know about them.
const FUNCTIONS: [(&[&str], &str); 2] = [
    (
        &["LOCALTIME", "CURRENT_TIME", "CURRENT_DATE"],
        "is the time of the application's first start. The time of a row is ROWTIME",
    ),
    (
        &["RANDOM_CUT_FOREST", "HOTSPOTS"],
        "returns other numbers than on AWS. Check the thresholds that use them",
    ),
];

pub(super) fn warnings(code: &str, statements: &[Statement]) -> Vec<String> {
    let pumps = statements.iter().filter_map(|statement| match statement {
        Statement::Pump { name, target, .. } => Some((&name.text, &target.text)),
        _ => None,
    });
    let replaced = pumps.clone().enumerate().filter_map(|(at, (name, target))| {
        pumps.clone().skip(at + 1).find(|(other, other_target)| *other == name && *other_target != target)?;
        Some(format!("two pumps have the name {name}, so the one that writes to {target} does not run. Rename it"))
    });
    let code = code.to_uppercase();
    let words = code.split(|character: char| !character.is_alphanumeric() && character != '_');
    let functions = FUNCTIONS.iter().filter_map(|(starts, what)| {
        let word = words.clone().find(|word| starts.iter().any(|start| word.starts_with(start)))?;
        Some(format!("{word} {what}"))
    });
    replaced.chain(functions).collect()
}

#[cfg(test)]
mod tests {
    use crate::input::{Format, InputColumn, InputSchema};
    use crate::plan::plan;
    use crate::types::Type;

    fn messages(pumps: &str) -> Vec<String> {
        let column =
            InputColumn { name: "T".into(), kind: Type::Timestamp, path: Some("$.t".into()) };
        let input = InputSchema::new(Format::Json, vec![column]).unwrap().stream("S");
        let code = format!("CREATE STREAM A (T TIMESTAMP); CREATE STREAM B (T TIMESTAMP); {pumps}");
        plan(&code, vec![input], Vec::new(), 0)
            .map_or_else(|error| vec![error.to_string()], |it| it.warnings)
    }

    #[test]
    fn frequent_mistakes_are_named() {
        let pump = |target: &str, query: &str| {
            format!("CREATE OR REPLACE PUMP P AS INSERT INTO {target} SELECT STREAM {query};")
        };
        assert_eq!(messages(&pump("A", "T FROM S").repeat(2)), [""; 0]);
        for (pumps, want) in [
            (
                pump("A", "T FROM S") + &pump("B", "T FROM S"),
                "the one that writes to A does not run",
            ),
            (
                pump("A", "localtimestamp FROM S"),
                "LOCALTIMESTAMP is the time of the application's first start",
            ),
            (pump("A", "T AS ingest_timeFROM S"), "There is no blank before FROM"),
            (pump("A", "T FROM SWHERE T IS NULL"), "There is no blank before WHERE"),
        ] {
            let found = messages(&pumps);
            assert!(found.len() == 1 && found[0].contains(want), "{pumps}: {found:?}");
        }
    }
}
