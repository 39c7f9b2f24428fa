//! Calls of functions in Flink SQL: aggregate functions, and those with `OVER`.

use sqlparser::ast::{
    DuplicateTreatment, Expr, Function, FunctionArg, FunctionArgExpr, FunctionArguments,
    NullTreatment,
};

use super::TimeMode;
use super::arithmetic::with_flink_type;
use super::cast::converted;
use super::changes::ChangeSource;
use super::table::ARRIVAL;
use crate::aggregate::{Aggregate, AggregateCall};
use crate::error::{NEEDS_FLINK, SqlError};
use crate::expression::cast::Conversion;
use crate::expression::flink::collection::{ARRAY_DISTINCT, ARRAY_JOIN, COUNT_ELEMENTS};
use crate::expression::{Expression, Node};
use crate::operator::over::WindowFunction;
use crate::plan::bind::Binder;
use crate::plan::literal::text_literal;
use crate::rows::Scalar;
use crate::types::{STRING, Type};

/// The aggregate functions whose results have all values.
const COLLECTING: [&str; 3] = ["ARRAY_AGG", "COLLECT", "LISTAGG"];

fn aggregate(name: &str) -> Option<Aggregate> {
    Some(match name {
        "COUNT" => Aggregate::Count,
        "SUM" => Aggregate::Sum,
        "AVG" => Aggregate::Average,
        "MIN" => Aggregate::Min,
        "MAX" => Aggregate::Max,
        "FIRST_VALUE" => Aggregate::First,
        "LAST_VALUE" => Aggregate::Last,
        "VAR_SAMP" | "VARIANCE" => Aggregate::Variance { is_sample: true },
        "VAR_POP" => Aggregate::Variance { is_sample: false },
        "STDDEV_SAMP" | "STDDEV" => Aggregate::Deviation { is_sample: true },
        "STDDEV_POP" => Aggregate::Deviation { is_sample: false },
        _ => return None,
    })
}

/// Refuses clauses that the parser accepts after any function, and that would change the result.
fn check_clauses(name: &str, function: &Function) -> Result<(), SqlError> {
    let is_aggregate = aggregate(name).is_some();
    if is_aggregate && function.null_treatment == Some(NullTreatment::RespectNulls) {
        return Err(SqlError::new(format!("{name} cannot have RESPECT NULLS"))
            .hint("Aggregate functions ignore NULL. Replace NULL with COALESCE"));
    }
    if !is_aggregate && !COLLECTING.contains(&name) && function.filter.is_some() {
        return Err(SqlError::new(format!("{name} cannot have FILTER"))
            .hint("Write the condition in WHERE or in CASE"));
    }
    Ok(())
}

impl Binder<'_> {
    pub(in crate::plan) fn flink_call(
        &mut self,
        function: &Function,
    ) -> Result<Expression, SqlError> {
        let name = function.name.to_string().trim_matches('`').to_uppercase();
        let list = match &function.args {
            FunctionArguments::None => return self.current_time(&name),
            FunctionArguments::Subquery(_) => {
                return Err(SqlError::new(format!("{name} cannot have a query as its argument")));
            }
            FunctionArguments::List(list) => list,
        };
        if let Some(clause) = list.clauses.first() {
            return Err(SqlError::new(format!("{name} cannot have {clause}")));
        }
        check_clauses(&name, function)?;
        let is_all = matches!(
            list.args.as_slice(),
            [FunctionArg::Unnamed(FunctionArgExpr::Wildcard)] if name == "COUNT"
        );
        let values = list.args.iter().filter(|_| !is_all).map(|argument| match argument {
            FunctionArg::Unnamed(FunctionArgExpr::Expr(value)) => Ok(value),
            other => Err(SqlError::new(format!("{name} cannot have the argument {other}"))),
        });
        let values = values.collect::<Result<Vec<&Expr>, SqlError>>()?;
        if self.flink.navigations.is_some() {
            if function.over.is_some() {
                return Err(SqlError::new("MATCH_RECOGNIZE cannot have OVER")
                    .hint("Calculate the value in a subquery"));
            }
            if let Some(call) = self.pattern_call(&name, &values)? {
                return Ok(call);
            }
        }
        if let Some(column) = self.group_window_column(&name) {
            return column;
        }
        if ["GROUPING", "GROUPING_ID"].contains(&name.as_str()) {
            return self.grouping(&name, &values);
        }
        let is_distinct = list.duplicate_treatment == Some(DuplicateTreatment::Distinct);
        if ["JSON_ARRAYAGG", "JSON_OBJECTAGG"].contains(&name.as_str()) {
            return self.json_aggregate(&name, &values);
        }
        if COLLECTING.contains(&name.as_str()) {
            return self.collecting(&name, function, &values, is_distinct);
        }
        if let Some(aggregate) = aggregate(&name) {
            let aggregate = if is_all { Aggregate::CountAll } else { aggregate };
            let call = self.aggregate(&name, aggregate, &values, true)?;
            let written = values.first().map(|value| self.only(value, &name)).transpose()?;
            let mut call = with_flink_type(call, &written.map_or(Type::Null, |it| it.kind));
            if let Some(filter) = &function.filter {
                call = filtered(call, self.condition(filter, "FILTER")?);
            }
            // The smallest of the different values is the smallest of all.
            let is_distinct = is_distinct && !matches!(aggregate, Aggregate::Min | Aggregate::Max);
            let Some(window) = &function.over else {
                call.is_distinct = is_distinct;
                return Ok(self.aggregated(call));
            };
            let kind = call.kind.clone();
            return match is_distinct {
                false => self.over(WindowFunction::Aggregate(call), kind, window),
                true if matches!(aggregate, Aggregate::Sum | Aggregate::Average) => {
                    self.over(WindowFunction::Distinct(call), kind, window)
                }
                true if aggregate == Aggregate::Count => {
                    let call = AggregateCall { is_distinct, ..call };
                    self.over(WindowFunction::Aggregate(call), kind, window)
                }
                true => {
                    Err(SqlError::new(format!("{name}(DISTINCT …) with OVER is not supported"))
                        .hint("Use GROUP BY window_start, window_end"))
                }
            };
        }
        match (name.as_str(), &function.over) {
            ("ROW_NUMBER", Some(window)) => self.row_number(window),
            ("LAG", Some(window)) => {
                let values = values.into_iter().map(|value| self.only(value, &name));
                let values = values.collect::<Result<Vec<Expression>, SqlError>>()?;
                if function.null_treatment == Some(NullTreatment::IgnoreNulls) {
                    let warning = "as in Flink, IGNORE NULLS has no effect on LAG. Remove the rows with NULL in WHERE";
                    self.catalog.warn(warning.to_owned());
                }
                self.position(&name, values, false, window)
            }
            ("RANK" | "DENSE_RANK", Some(window)) => self.rank(&name, window),
            ("ROW_NUMBER" | "RANK" | "DENSE_RANK" | "LAG", None) => {
                Err(SqlError::new(format!("{name} needs a window")).hint("Add an OVER clause"))
            }
            ("LEAD" | "NTILE" | "PERCENT_RANK" | "CUME_DIST", _) => Err(SqlError::new(format!(
                "{name} needs later rows, which a stream does not have yet"
            ))
            .hint("Use ROW_NUMBER, RANK, DENSE_RANK or LAG")),
            (_, Some(_)) => Err(SqlError::new(format!("{name} cannot have a window"))),
            (_, None) => self.flink_function(&name, &values),
        }
    }

    /// `ARRAY_AGG(x)`, `COLLECT(x)` and `LISTAGG(text[, separator])`
    fn collecting(
        &mut self,
        name: &str,
        function: &Function,
        values: &[&Expr],
        is_distinct: bool,
    ) -> Result<Expression, SqlError> {
        if function.over.is_some() {
            return Err(
                SqlError::new(format!("{name} with OVER is not supported")).hint(NEEDS_FLINK)
            );
        }
        let (values, separator) = match (name, values) {
            ("LISTAGG", [_, separator]) => (&values[..1], self.text(separator)?),
            _ => (values, text_literal(",")),
        };
        let ignores_nulls =
            name != "ARRAY_AGG" || function.null_treatment == Some(NullTreatment::IgnoreNulls);
        let mut call = self.aggregate(name, Aggregate::Collect, values, ignores_nulls)?;
        if let Some(filter) = &function.filter {
            // The filter turns the other rows into NULL.
            if !ignores_nulls {
                return Err(SqlError::new("ARRAY_AGG with FILTER needs IGNORE NULLS").hint(
                    "Write ARRAY_AGG(x) IGNORE NULLS FILTER (…), or the condition in WHERE",
                ));
            }
            call = filtered(call, self.condition(filter, "FILTER")?);
        }
        let element = call.kind.parts().map_or(Type::Null, |parts| parts[0].clone());
        let array =
            self.aggregated(AggregateCall { is_distinct: is_distinct && ignores_nulls, ..call });
        match name {
            // DISTINCT of an aggregate does not see NULL.
            "ARRAY_AGG" if is_distinct && !ignores_nulls => {
                Ok(Expression::call(&ARRAY_DISTINCT, vec![array.clone()], array.kind))
            }
            "ARRAY_AGG" => Ok(array),
            "COLLECT" => Ok(Expression::call(
                &COUNT_ELEMENTS,
                vec![array],
                Type::Map(Box::new([element, Type::Integer])),
            )),
            _ if element.is_text() => {
                Ok(Expression::call(&ARRAY_JOIN, vec![array, separator], STRING))
            }
            _ => Err(SqlError::new(format!("LISTAGG needs texts, not {element}"))
                .hint("Convert them with CAST(… AS STRING)")),
        }
    }

    /// The columns of an older window function in GROUP BY: `TUMBLE_START(time, length)`.
    fn group_window_column(&self, name: &str) -> Option<Result<Expression, SqlError>> {
        let (function, part) = name.split_once('_')?;
        if !["TUMBLE", "HOP", "SESSION"].contains(&function) {
            return None;
        }
        let at = match part {
            "START" => 0,
            "END" => 1,
            "ROWTIME" | "PROCTIME" => 2,
            _ => return None,
        };
        let missing =
            || SqlError::new(format!("{name} needs {function}(time, length) in GROUP BY"));
        let column = |first| self.catalog.window_keys(first)[at].clone();
        Some(self.flink.group_window.map(column).ok_or_else(missing))
    }

    /// The time at which the record arrived. It does not depend on when the row is processed.
    pub(super) fn current_time(&self, name: &str) -> Result<Expression, SqlError> {
        let known = ["CURRENT_TIMESTAMP", "NOW", "PROCTIME", "CURRENT_ROW_TIMESTAMP"];
        let part = |kind| Ok(converted(self.current_time(ARRIVAL)?, &kind, Conversion::Flink));
        match name {
            "CURRENT_DATE" => return part(Type::Date),
            "CURRENT_TIME" | "LOCALTIME" => return part(Type::Time),
            "LOCALTIMESTAMP" if self.catalog.zone.is_some() => return part(Type::Timestamp),
            "LOCALTIMESTAMP" => return self.current_time("NOW"),
            _ => {}
        }
        if !known.contains(&name) {
            return Err(SqlError::new(format!("there is no function {name}")));
        }
        let columns = self.scope.sources.iter().flat_map(|source| {
            source.columns.iter().enumerate().map(|(at, it)| (source.first + at, &it.column))
        });
        let mut hidden = columns.filter(|(_, column)| column.is_hidden);
        if let Some((at, _)) = hidden.clone().find(|(_, column)| column.name == ARRIVAL) {
            return Ok(Expression::column(at, self.catalog.instant_type()));
        }
        // In the columns of a table, the time of the row is still that of its arrival.
        let is_of_table = hidden.any(|(_, column)| column.name == "APPROXIMATE_ARRIVAL_TIME");
        if ChangeSource::of_input(self.scope).is_some() {
            return Err(SqlError::new(format!(
                "{name} would differ between a result and its retraction"
            ))
            .hint(format!("Write MAX({name}) in the query with GROUP BY"))
            .of_time_mode());
        }
        match is_of_table || self.catalog.time_mode.get() == TimeMode::Arrival {
            true => Ok(self.catalog.as_instant(Expression::rowtime())),
            false => Err(SqlError::new(format!("{name} is the time at which a record arrived"))
                .hint("After a window of event time, use window_time")
                .of_time_mode()),
        }
    }
}

/// `function(…) FILTER (WHERE condition)`: the function ignores NULL.
fn filtered(call: AggregateCall, condition: Expression) -> AggregateCall {
    let (function, value) = match call.function {
        Aggregate::CountAll => {
            (Aggregate::Count, Expression::literal(Type::Boolean, Scalar::Boolean(true)))
        }
        function => (function, call.argument),
    };
    let kind = value.kind.clone();
    let null = Expression::literal(kind.clone(), Scalar::Null);
    let argument = Expression { node: Node::Case(vec![(condition, value)], Box::new(null)), kind };
    AggregateCall { function, argument, ..call }
}
