//! `IN` and `EXISTS` with a subquery: a join that returns only rows of its left side, each at most once.

use sqlparser::ast::{BinaryOperator, Expr};

use crate::error::SqlError;
use crate::expression::{Expression, compare};
use crate::operator::join::JoinResults;
use crate::plan::bind::Binder;
use crate::plan::join_condition::Split;
use crate::plan::operation::not;
use crate::plan::scope::{Scope, ScopeSource};
use crate::plan::select::items;
use crate::plan::source::{PlannedSource, moved, single};
use crate::plan::{Catalog, Plan};
use crate::sql::{Grouping, Query, Select, SubqueryTest};
use crate::types::Type;

impl Catalog {
    pub(in crate::plan) fn semi_join(
        &self,
        left: PlannedSource,
        test: &SubqueryTest,
    ) -> Result<PlannedSource, SqlError> {
        self.tested_rows(left, test).map_err(|error| error.at(test.span))
    }

    fn tested_rows(
        &self,
        mut left: PlannedSource,
        test: &SubqueryTest,
    ) -> Result<PlannedSource, SqlError> {
        let clause = if test.value.is_some() { "IN" } else { "EXISTS" };
        let (mut right, columns, condition) = self.searched_rows(&test.query, clause)?;
        left.check_no_changes(clause)?;
        right.check_no_changes(clause)?;
        let (Some(left_plan), Some(right_plan)) = (left.plan.take(), right.plan.take()) else {
            return Err(SqlError::new(format!("{clause} cannot read a reference table"))
                .hint("Write JOIN, or LEFT JOIN and IS NULL"));
        };
        let mut outer = Scope { dialect: self.dialect, sources: left.sources.clone() };
        let kinds = left.kinds.clone();
        hide_names(&mut left.sources, &right.sources);
        let pair = self.pair([left_plan, right_plan], left, right)?;
        let (first_right, mut split) = (pair.first_right(), Split::default());
        let values = match &test.value {
            Some(Expr::Tuple(values)) => values.as_slice(),
            value => value.as_slice(),
        };
        if test.value.is_some() && values.len() != columns.len() {
            let (values, columns) = (values.len(), columns.len());
            let message = format!("the query of IN has {columns} columns, and needs {values}");
            return Err(SqlError::new(message));
        }
        for (value, column) in values.iter().zip(&columns) {
            let mut binder = Binder::new(self, &outer, &[]);
            let (value, column) = (binder.only(value, "WHERE")?, moved(column, first_right));
            let mut is_equal = binder.flink_operator(&BinaryOperator::Eq, value, column)?;
            if test.is_negated {
                // NULL may be equal, and so NOT IN does not hold.
                is_equal = not(Expression::call(&compare::IS_FALSE, vec![is_equal], Type::Boolean));
            }
            split.add(is_equal, first_right, None);
        }
        if let Some(condition) = condition {
            let condition = Binder::new(self, &pair.scope, &[]).condition(condition, "WHERE")?;
            split.add(condition, first_right, None);
        }
        let results =
            if test.is_negated { JoinResults::Unmatched } else { JoinResults::FirstMatches };
        let joined = self.join_pair(pair, split, [true, false], results)?;
        // A join without a limit in time takes the roles from the columns.
        let all_columns = joined.sources.iter().flat_map(|source| &source.columns);
        let own_columns = outer.sources.iter_mut().flat_map(|source| &mut source.columns);
        own_columns.zip(all_columns).for_each(|(own, joined)| own.role = joined.role);
        let columns = Expression::columns(&kinds);
        let plan = joined.plan.map(|it| Plan::Project { input: Box::new(it), columns, time: None });
        let mut tested = single(plan, Vec::new());
        (tested.sources, tested.kinds) = (outer.sources, kinds);
        Ok(tested)
    }

    /// Returns the rows of a subquery, the values of its columns, and a condition that can name the outer query.
    fn searched_rows<'a>(
        &self,
        query: &'a Query,
        clause: &str,
    ) -> Result<(PlannedSource, Vec<Expression>, Option<&'a Expr>), SqlError> {
        if let Query::Select(select) = query
            && let Select { grouping: Grouping::None, having: None, order_by, .. } = &**select
            && order_by.is_empty()
        {
            let rows = self.part(&select.from, &select.windows)?;
            let scope = Scope { dialect: self.dialect, sources: rows.sources.clone() };
            let mut binder = Binder::new(self, &scope, &select.windows);
            let (items, _) = items(&select.items, &mut binder)?;
            let has_windows = !binder.windows.is_empty() || binder.flink.numbering.is_some();
            if has_windows || !binder.aggregates.is_empty() {
                let message = format!("the query of {clause} cannot select these functions");
                return Err(SqlError::new(message)
                    .hint("Calculate aggregate and window functions in a further subquery"));
            }
            let columns = items.into_iter().map(|item| item.value).collect();
            return Ok((rows, columns, select.condition.as_ref()));
        }
        let planned = self.subquery(query)?;
        let visible = planned.columns.iter().enumerate().filter(|(_, it)| !it.column.is_hidden);
        let columns = visible.map(|(at, it)| Expression::column(at, it.column.kind.clone()));
        let columns = columns.collect();
        Ok((single(Some(planned.plan), planned.columns), columns, None))
    }
}

/// Within a subquery, its own sources and columns hide those of the outer query that have their names.
fn hide_names(outer: &mut [ScopeSource], inner: &[ScopeSource]) {
    for source in outer {
        source.alias.take_if(|alias| inner.iter().any(|it| it.alias.as_ref() == Some(alias)));
        for column in &mut source.columns {
            let mut inner = inner.iter().flat_map(|source| &source.columns);
            column.is_merged |= inner.any(|it| it.column.name == column.column.name);
        }
    }
}
