//! Finds the columns of an input on which results or errors can depend.

use super::Plan;
use super::flink::FlinkApplication;
use crate::expression::{Expression, Node};

impl FlinkApplication {
    /// Lets the schemas of the sources skip the texts that no query needs. Tables that are outputs themselves stay whole.
    pub fn skip_unused_texts(&mut self, is_output: impl Fn(&str) -> bool) {
        let pumps = &self.application.pumps;
        for (at, source) in
            self.sources.iter_mut().enumerate().filter(|(_, it)| !is_output(&it.name))
        {
            let is_unused =
                |column| !pumps.iter().any(|pump| pump.plan.uses((at, column), &|_| true));
            source.schema.skip_texts(is_unused);
        }
    }
}

impl Plan {
    /// True if this plan needs a column of a relation to return the columns for which `is_wanted` is true.
    fn uses(&self, source: (usize, usize), is_wanted: &dyn Fn(usize) -> bool) -> bool {
        let reads = |value: &Expression, column: usize| {
            value.any(&mut |node| *node == Node::Column(column))
        };
        match self {
            Plan::Relation(relation) => *relation == source.0 && is_wanted(source.1),
            Plan::Filter { input, condition } => {
                input.uses(source, &|at| is_wanted(at) || reads(condition, at))
            }
            Plan::Watermark { input, settings } => input.uses(source, &|at| {
                is_wanted(at) || at == settings.time || reads(&settings.value, at)
            }),
            Plan::Project { input, columns, time } => {
                // A calculation can fail even if its result is not wanted.
                let is_needed = |(at, value): &(usize, &Expression)| {
                    is_wanted(*at) || !matches!(value.node, Node::Column(_))
                };
                let values = columns.iter().enumerate().filter(is_needed).map(|(_, value)| value);
                let values: Vec<&Expression> = values.chain(time).collect();
                input.uses(source, &|at| values.iter().any(|value| reads(value, at)))
            }
            // Other operators keep whole rows, or show them if they are late.
            _ => self.inputs().into_iter().any(|input| input.uses(source, &|_| true)),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::input::Record;
    use crate::plan::plan_flink;

    #[test]
    fn only_texts_without_an_effect_are_left_out() {
        let check = |query: &str, want: &str| {
            let code = format!(
                "CREATE TABLE s (a STRING, b STRING, c STRING, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) \
                 WITH ('connector' = 'kinesis', 'stream' = 's'); CREATE TABLE t (x STRING); INSERT INTO t {query};"
            );
            let mut planned = plan_flink(&code, Vec::new(), 0).unwrap();
            planned.skip_unused_texts(|_| false);
            let schema = &planned.sources[0].schema;
            let data = br#"{"a":"a","b":"b","c":"c"}"#;
            let (rows, _) = schema.read(&[Record { data, ..Record::default() }]);
            let texts: String = rows.texts(&schema.table("s"), 0).into_iter().flatten().collect();
            assert_eq!(texts, want, "{query}");
        };
        check("SELECT a FROM s", "a");
        check("SELECT UPPER(c) FROM (SELECT * FROM s) WHERE b <> ''", "bc");
        check("SELECT a FROM (SELECT a, c, CAST(b AS INT) AS n FROM s)", "ab");
        check("SELECT a FROM s UNION ALL SELECT c FROM s", "ac");
        check(
            "SELECT x.a FROM (SELECT a, ts FROM s) x JOIN (SELECT b, ts FROM s) y \
             ON x.a = y.b AND x.ts BETWEEN y.ts - INTERVAL '1' SECOND AND y.ts",
            "ab",
        );
        check("SELECT MAX(a) FROM s GROUP BY TUMBLE(ts, INTERVAL '1' SECOND)", "abc");
    }
}
