//! `JOIN UNNEST(value)`

use sqlparser::ast::Expr;

use crate::error::SqlError;
use crate::expression::{Expression, Node};
use crate::operator::unnest::Unnest;
use crate::plan::bind::{Binder, start};
use crate::plan::row::field;
use crate::plan::scope::{Scope, ScopeColumn, ScopeSource};
use crate::plan::source::{PlannedSource, rename, single};
use crate::plan::{Catalog, Plan};
use crate::relation::Column;
use crate::rows::Scalar;
use crate::sql::{Alias, JoinCondition, JoinKind};
use crate::types::Type;

impl Catalog {
    pub(in crate::plan) fn unnest(
        &self,
        mut left: PlannedSource,
        (code, alias): (&Expr, Option<&Alias>),
        kind: JoinKind,
        condition: &JoinCondition,
    ) -> Result<PlannedSource, SqlError> {
        let refuse = |message: &str| SqlError::new(message).at(start(code));
        let input = Box::new(
            left.plan.take().ok_or_else(|| refuse("UNNEST needs a stream on its left side"))?,
        );
        let mut scope = Scope { dialect: self.dialect, sources: std::mem::take(&mut left.sources) };
        let value = Binder::new(self, &scope, &[]).only(code, "UNNEST")?;
        let width = left.kinds.len();
        let added = |at: usize, kind: &Type| Expression::column(width + at, kind.clone());
        let named: Vec<(String, Expression)> = match &value.kind {
            Type::Array(element) if let Type::Row(fields) = &**element => {
                let column = |(name, _): &(String, Type)| {
                    Ok((name.clone(), field(added(0, element), name)?))
                };
                fields.iter().map(column).collect::<Result<_, SqlError>>()?
            }
            Type::Array(element) => {
                let name = alias.map_or("EXPR$0", |alias| &alias.name.text);
                vec![(name.to_owned(), added(0, element))]
            }
            Type::Map(entry) => vec![
                ("KEY".to_owned(), added(0, &entry[0])),
                ("VALUE".to_owned(), added(1, &entry[1])),
            ],
            kind => return Err(refuse(&format!("UNNEST needs an array or a map, not {kind}"))),
        };
        let plan =
            Plan::Unnest { input, unnest: Unnest { value, is_outer: kind == JoinKind::Left } };
        let columns = named
            .iter()
            .map(|(name, value)| ScopeColumn::from(Column::new(name, value.kind.clone())));
        let mut right = single(None, columns.collect());
        rename(&mut right, alias)?;
        scope
            .sources
            .extend(right.sources.into_iter().map(|source| ScopeSource { first: width, ..source }));
        let columns = Expression::columns(&left.kinds)
            .into_iter()
            .chain(named.into_iter().map(|(_, value)| value));
        let mut plan =
            Plan::Project { input: Box::new(plan), columns: columns.collect(), time: None };
        let condition = match condition {
            JoinCondition::None => None,
            JoinCondition::On(code) | JoinCondition::Where(code) => {
                Some(Binder::new(self, &scope, &[]).condition(code, "ON")?)
            }
            _ => return Err(refuse("a join with UNNEST cannot have USING or NATURAL")),
        };
        match (kind, condition.filter(|it| it.node != Node::Literal(Scalar::Boolean(true)))) {
            (JoinKind::Inner | JoinKind::Left, None) => {}
            (JoinKind::Inner, Some(condition)) => {
                plan = Plan::Filter { input: Box::new(plan), condition }
            }
            _ => return Err(refuse("an outer join with UNNEST must be LEFT JOIN … ON TRUE")),
        }
        left.kinds.extend(right.kinds);
        (left.plan, left.sources) = (Some(plan), scope.sources);
        Ok(left)
    }
}
