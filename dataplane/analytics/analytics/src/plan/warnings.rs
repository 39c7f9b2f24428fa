//! Valid code that probably does not do what its author expects.

use sqlparser::ast::Expr;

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

/// Words of functions and names that suggest an earlier or a later time.
const EARLIER: [&str; 9] =
    ["MIN", "FIRST", "LAG", "START", "BEGIN", "PREV", "PICKUP", "OPEN", "OLD"];
const LATER: [&str; 10] =
    ["MAX", "LAST", "END", "STOP", "FINISH", "DROPOFF", "CLOSE", "ROWTIME", "CURRENT", "ARRIVAL"];

/// Warns of `TSDIFF(later, earlier)`. Samples of AWS take that for a duration, and its documents say that it is negative.
pub(super) fn order_of_times(first: &Expr, second: &Expr) -> Option<String> {
    let lateness = |time: &Expr| {
        let code = time.to_string().to_uppercase();
        // The outermost function counts most.
        let first_of = |words: &[&str]| words.iter().filter_map(|word| code.find(word)).min();
        first_of(&EARLIER).unwrap_or(usize::MAX).cmp(&first_of(&LATER).unwrap_or(usize::MAX))
    };
    (lateness(second) < lateness(first)).then(|| {
        format!("TSDIFF({first}, {second}) is the second time minus the first, so it is probably negative. Swap the arguments for a duration")
    })
}

pub(super) fn warnings(code: &str, statements: &[Statement]) -> Vec<String> {
    let pumps = statements.iter().filter_map(|statement| match statement {
        Statement::Pump { name, target, .. } => Some((&name.text, &target.text)),
        _ => None,
    });
    let replaced = pumps.clone().enumerate().filter_map(|(at, (name, target))| {
        pumps.clone().skip(at + 1).find(|(other, other_target)| *other == name && *other_target != target)?;
        Some(format!("two pumps have the name {name}, so the pump that writes to {target} does not run. Rename one pump"))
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
        let duration = |times: &str| {
            let group = "FROM S GROUP BY STEP(S.ROWTIME BY INTERVAL '1' HOUR)";
            pump("A", &format!("TO_TIMESTAMP(TSDIFF({times})) {group}"))
        };
        assert_eq!(messages(&duration("MIN(T), MAX(T)")), [""; 0]);
        for (pumps, want) in [
            (
                duration("MAX(T), MIN(T)"),
                "TSDIFF(MAX(T), MIN(T)) is the second time minus the first",
            ),
            (duration("LAST_VALUE(T), FIRST_VALUE(T)"), "Swap the arguments"),
            (pump("A", "TO_TIMESTAMP(TSDIFF(ROWTIME, T)) FROM S"), "probably negative"),
            (
                pump("A", "T FROM S") + &pump("B", "T FROM S"),
                "the pump that writes to A does not run",
            ),
            (
                pump("A", "localtimestamp FROM S"),
                "LOCALTIMESTAMP is the time of the application's first start",
            ),
            (pump("A", "T AS ingest_timeFROM S"), "A space is missing before FROM"),
            (pump("A", "T FROM SWHERE T IS NULL"), "A space is missing before WHERE"),
        ] {
            let found = messages(&pumps);
            assert!(found.len() == 1 && found[0].contains(want), "{pumps}: {found:?}");
        }
    }
}
