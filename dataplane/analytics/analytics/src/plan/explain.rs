//! Draws the operators of an application as a tree.

use std::fmt::{self, Display, Formatter};

use super::{Application, Plan};
use crate::error::count;
use crate::expression::Node;

impl Display for Application {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        for pump in &self.pumps {
            writeln!(f, "{}", self.relations[pump.target].name)?;
            self.draw(&pump.plan, "", true, f)?;
        }
        Ok(())
    }
}

impl Application {
    fn draw(&self, plan: &Plan, indent: &str, is_last: bool, f: &mut Formatter<'_>) -> fmt::Result {
        let (branch, below) = if is_last { ("└─ ", "   ") } else { ("├─ ", "│  ") };
        writeln!(f, "{indent}{branch}{}", self.describe(plan))?;
        let inputs = plan.inputs();
        let indent = format!("{indent}{below}");
        let last = inputs.len().saturating_sub(1);
        let mut inputs = inputs.into_iter().enumerate();
        inputs.try_for_each(|(at, input)| self.draw(input, &indent, at == last, f))
    }

    fn describe(&self, plan: &Plan) -> String {
        let of = |length: i64| format!("{} s", length / 1_000);
        match plan {
            Plan::Relation(at) => format!("read {}", self.relations[*at].name),
            Plan::Filter { .. } => "filter".to_owned(),
            Plan::Project { columns, .. } => {
                format!("calculate {}", count(columns.len(), "column"))
            }
            Plan::Group { keys, calls, .. } => format!(
                "group by {} until the window ends, {}",
                count(keys.len(), "key"),
                count(calls.len(), "aggregate")
            ),
            Plan::GroupAll { keys, calls, .. } => format!(
                "group by {} until the input ends, {}",
                count(keys.len(), "key"),
                count(calls.len(), "aggregate")
            ),
            Plan::Sort { time_key, keys, .. } if matches!(time_key.node, Node::Literal(_)) => {
                format!("sort all rows by {}", count(keys.len(), "key"))
            }
            Plan::Stagger { keys, length, .. } => {
                format!(
                    "group by {} for {} from the first row",
                    count(keys.len(), "key"),
                    of(*length)
                )
            }
            Plan::Over { frames, calls, .. } => {
                format!("{} over {}", count(calls.len(), "function"), count(frames.len(), "window"))
            }
            Plan::Sort { keys, .. } => format!("sort by {}", count(keys.len() + 1, "key")),
            Plan::Reorder { delay, .. } => format!("wait {} for late rows", of(*delay)),
            Plan::Distinct { .. } => "drop equal rows".to_owned(),
            Plan::Join { sides, .. } => format!("join by {}", count(sides[0].keys.len(), "key")),
            Plan::Lookup { table, .. } => format!("look up {}", self.relations[*table].name),
            Plan::Union(inputs) => format!("merge {}", count(inputs.len(), "query")),
            Plan::Forest { .. } => "score with a random cut forest".to_owned(),
            Plan::Rank { .. } => "rank".to_owned(),
            Plan::Items { length, .. } => format!("count items for {}", of(*length)),
            Plan::Watermark { .. } => "follow the event time".to_owned(),
            Plan::HoldBack { by, .. } => format!("hold the time back by {}", of(*by)),
            Plan::Hotspots { .. } => "find the dense regions among the last rows".to_owned(),
            Plan::InOrder { .. } => "put rows in the order of their event time".to_owned(),
            Plan::Windows { .. } => "find the windows of rows".to_owned(),
            Plan::Shift { .. } => "convert between instants and local times".to_owned(),
            Plan::GroupWindows { settings, .. } => format!(
                "group by {} until the watermark passes the window, {}",
                count(settings.keys.len(), "key"),
                count(settings.calls.len(), "aggregate")
            ),
            Plan::Sessions { settings, .. } => {
                format!("group sessions with a gap of {}", of(settings.gap))
            }
            Plan::Matches { pattern, .. } => {
                format!("match a pattern of {}", count(pattern.variables.len(), "variable"))
            }
            Plan::RunningGroups { keys, calls, .. } => format!(
                "group by {} and update the results, {}",
                count(keys.len(), "key"),
                count(calls.len(), "aggregate")
            ),
            Plan::TopRows { settings, .. } => {
                format!("keep and update the top {}", count(settings.count.unwrap_or(0), "row"))
            }
            Plan::Unnest { .. } => "make a row for each element".to_owned(),
            Plan::TemporalJoin { .. } => "add the version at the time of each row".to_owned(),
            Plan::Number { numbering, .. } => match numbering.number_max {
                Some(count) => format!("number the rows of each window, up to {count}"),
                None => "number the rows of each window".to_owned(),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::query::{Discovery, PlannedQuery, QueryMode};

    fn plan(query: &str, streams: &[&str], record: &str) -> Result<PlannedQuery, String> {
        let stream = |name: &&str| {
            let mut discovery = Discovery::new(query, None);
            discovery.add(record);
            discovery.finish(name, false)
        };
        PlannedQuery::new(query, streams.iter().map(stream).collect(), QueryMode::Continuous, 0)
            .map_err(|error| error.to_string())
    }

    fn columns(query: &str) -> Result<String, String> {
        let record =
            r#"{"user": "", "value": "", "order": "", "interval": "", "Id": "", "id": ""}"#;
        let planned = plan(query, &["clicks"], record)?;
        let result = planned.result();
        let names: Vec<&str> = result.columns.iter().map(|column| &*column.name).collect();
        Ok(names.join(" "))
    }

    #[test]
    fn columns_of_a_typed_query_can_be_reserved_words() {
        for (query, want) in [
            ("SELECT user, value FROM clicks", "USER VALUE"),
            (
                "SELECT User, \"value\", order AS date FROM clicks c WHERE c.value > 'a'",
                "USER value DATE",
            ),
            ("SELECT a.user FROM clicks a JOIN clicks b USING (user) ORDER BY a.ROWTIME", "USER"),
            ("SELECT order FROM clicks WHERE value IN ('a') ORDER BY ROWTIME, order", "ORDER"),
            (
                "SELECT user, COUNT(*) FROM clicks GROUP BY user, FLOOR(ROWTIME TO HOUR)",
                "USER EXPR$1",
            ),
            ("SELECT \"Id\", \"id\" FROM clicks", "Id id"),
            ("SELECT interval || 'a' AS trim FROM clicks WHERE interval <> '5'", "TRIM"),
        ] {
            assert_eq!(columns(query).as_deref(), Ok(want), "{query}");
        }
        for (query, want) in [
            (
                "SELECT ID FROM clicks",
                "ID is ambiguous: it matches Id or id. Write the name as the records do",
            ),
            ("SELECT user order FROM clicks", "write AS order before FROM"),
            ("SELECT missing FROM clicks", "there is no column MISSING"),
        ] {
            let found = columns(query).unwrap_err();
            assert!(found.contains(want), "{query}: {found}");
        }
    }

    #[test]
    fn a_plan_is_drawn_as_a_tree() {
        let query = "SELECT a.page, b.page FROM one OVER (RANGE INTERVAL '1' MINUTE PRECEDING) AS a \
             JOIN two AS b ON a.page = b.page WHERE a.page <> 'x'";
        let planned = plan(query, &["ONE", "TWO"], r#"{"page": "/"}"#).unwrap().application;
        let want = "\
RESULT
└─ calculate 2 columns
   └─ filter
      └─ join by 1 key
         ├─ read ONE
         └─ read TWO
";
        assert_eq!(planned.to_string(), want);
    }
}
