//! Finds the meaning of expressions: their columns, types and functions.

use sqlparser::ast::{
    BinaryOperator, CaseWhen, CastKind, Expr, InTarget, Spanned, TrimWhereField, WindowSpec,
};
use sqlparser::tokenizer::Span;

use super::literal::{interval, literal, text_literal, typed_literal, unit_of};
use super::operation::{
    ArgumentKind, argument, balanced, binary, boolean, both, cast, checked_size, choice,
    comparison, either, extract, in_list, is_time, joined, longer, negate_if, not, operand,
    prefer_float, round, unary,
};
use super::scope::Scope;
use super::{Catalog, type_of};
use crate::aggregate::AggregateCall;
use crate::error::SqlError;
use crate::expression::convert::can_cast;
use crate::expression::{Expression, Function, Node, compare, datetime, number, text};
use crate::operator::number::Numbering;
use crate::operator::over::{Frame, WindowCall};
use crate::operator::pattern::CaptureFunction;
use crate::rows::Scalar;
use crate::sql::dialect::{IN_UNIT, SUBSTRING_SIMILAR};
use crate::sql::{Dialect, Name};
use crate::types::{Type, Unit};

/// The parts of a query for functions over windows.
#[derive(Default)]
pub(super) struct FlinkWindows {
    /// The event time by which `OVER` orders rows.
    pub(super) time: Option<Expression>,
    /// `ROW_NUMBER` in any order, and the end of its window if it has one.
    pub(super) numbering: Option<(Numbering, Option<Expression>)>,
    /// The position of the columns that an old window function in GROUP BY adds.
    pub(super) group_window: Option<usize>,
    pub(super) group_keys: GroupKeys,
    /// Within `MATCH_RECOGNIZE`: the calls of `FIRST` and `LAST`, which take the place of window functions.
    pub(super) navigations: Option<Vec<CaptureFunction>>,
}

/// The keys of GROUP BY.
#[derive(Default)]
pub(super) struct GroupKeys {
    pub(super) keys: Vec<Expression>,
    /// The positions of the keys of each grouping set, if there are several.
    pub(super) sets: Vec<Vec<usize>>,
    /// The position of the column with the number of a set.
    pub(super) set_column: usize,
}

/// Binds the expressions of one SELECT, and collects their calls of aggregate and window functions.
pub(super) struct Binder<'a> {
    pub(super) catalog: &'a Catalog,
    pub(super) scope: &'a Scope,
    /// The named windows of the SELECT.
    pub(super) named_windows: &'a [(Name, WindowSpec)],
    pub(super) aggregates: Vec<AggregateCall>,
    pub(super) frames: Vec<Frame>,
    pub(super) windows: Vec<WindowCall>,
    /// The windows of Flink SQL.
    pub(super) flink: FlinkWindows,
    /// The number of levels above the current expression.
    depth: usize,
}

/// The deepest nesting of an expression, where each operator in a row is a level.
const DEPTH_MAX: usize = 100;

impl<'a> Binder<'a> {
    pub(super) fn new(
        catalog: &'a Catalog,
        scope: &'a Scope,
        named_windows: &'a [(Name, WindowSpec)],
    ) -> Binder<'a> {
        let (aggregates, frames, windows) = (Vec::new(), Vec::new(), Vec::new());
        let flink = FlinkWindows::default();
        Binder { catalog, scope, named_windows, aggregates, frames, windows, flink, depth: 0 }
    }

    /// Binds an expression that cannot have aggregate and window functions, because of its place.
    pub(super) fn only(&mut self, code: &Expr, place: &str) -> Result<Expression, SqlError> {
        let bound = self.bind(code)?;
        if bound.any(&mut |node| matches!(node, Node::Aggregate(_) | Node::Window(_))) {
            let message = format!("{place} cannot have aggregate or window functions");
            return Err(SqlError::new(message)
                .at(start(code))
                .hint("Calculate them in a subquery: SELECT … FROM (SELECT …) WHERE …"));
        }
        Ok(bound)
    }

    /// Binds a condition, which is a boolean.
    pub(super) fn condition(&mut self, code: &Expr, place: &str) -> Result<Expression, SqlError> {
        let bound = self.only(code, place)?;
        boolean(bound, place).map_err(|error| error.at(start(code)))
    }

    pub(super) fn bind(&mut self, code: &Expr) -> Result<Expression, SqlError> {
        let bound = self.deeper(1, |binder| binder.bind_here(code));
        let bound = bound.map_err(|error| error.at(start(code)))?;
        let mut exact = self.catalog.single.exact.borrow_mut();
        exact.add(&bound);
        if 0 < self.depth {
            exact.add_operand(&bound.kind);
        }
        Ok(bound)
    }

    /// Runs `bind` this number of levels deeper.
    fn deeper<T>(
        &mut self,
        levels: usize,
        bind: impl FnOnce(&mut Self) -> Result<T, SqlError>,
    ) -> Result<T, SqlError> {
        if DEPTH_MAX < self.depth + levels {
            let message = format!("the expression is nested deeper than {DEPTH_MAX} levels");
            return Err(SqlError::new(message).hint("Calculate parts of it in a subquery"));
        }
        self.depth += levels;
        let bound = bind(self);
        self.depth -= levels;
        bound
    }

    fn bind_here(&mut self, code: &Expr) -> Result<Expression, SqlError> {
        if self.catalog.dialect == Dialect::Flink
            && let Some(bound) = self.flink_expression(code)?
        {
            return Ok(bound);
        }
        match code {
            Expr::Identifier(name)
                if name.quote_style.is_none()
                    && name.value.eq_ignore_ascii_case("CURRENT_ROW_TIMESTAMP") =>
            {
                Ok(Expression { node: Node::OutputTime, kind: Type::Timestamp })
            }
            Expr::Identifier(name)
                if name.quote_style.is_none() && name.value.eq_ignore_ascii_case("UNKNOWN") =>
            {
                Ok(Expression::literal(Type::Boolean, Scalar::Null))
            }
            Expr::Identifier(name) => self.resolve(std::slice::from_ref(name)),
            Expr::CompoundIdentifier(path) => self.resolve(path),
            Expr::Nested(inner) => self.bind(inner),
            Expr::Value(value) => literal(&value.value),
            Expr::TypedString(typed) => typed_literal(typed),
            Expr::Interval(written) => interval(written),
            Expr::UnaryOp { op, expr } => {
                let value = self.bind(expr)?;
                unary(op, value)
            }
            Expr::BinaryOp { left, op: BinaryOperator::Custom(name), right } if name == IN_UNIT => {
                self.difference(left, right)
            }
            Expr::BinaryOp { .. } => self.chain(code),
            Expr::IsNull(value) => Ok(self.test(value, &compare::IS_NULL)?),
            Expr::IsNotNull(value) => Ok(not(self.test(value, &compare::IS_NULL)?)),
            Expr::IsTrue(value) => self.test_boolean(value, &compare::IS_TRUE),
            Expr::IsNotTrue(value) => self.test_boolean(value, &compare::IS_TRUE).map(not),
            Expr::IsFalse(value) => self.test_boolean(value, &compare::IS_FALSE),
            Expr::IsNotFalse(value) => self.test_boolean(value, &compare::IS_FALSE).map(not),
            Expr::IsUnknown(value) => self.test_boolean(value, &compare::IS_NULL),
            Expr::IsNotUnknown(value) => self.test_boolean(value, &compare::IS_NULL).map(not),
            Expr::IsDistinctFrom(left, right) => {
                let (left, right) = (self.bind(left)?, self.bind(right)?);
                comparison(&compare::DISTINCT, left, right)
            }
            Expr::IsNotDistinctFrom(left, right) => {
                let (left, right) = (self.bind(left)?, self.bind(right)?);
                comparison(&compare::NOT_DISTINCT, left, right)
            }
            Expr::Between { expr, negated, low, high } => {
                let value = self.bind(expr)?;
                let [low, high] =
                    [self.bind(low)?, self.bind(high)?].map(|it| self.compared_with(&value, it));
                let above = comparison(&compare::GREATER_OR_EQUAL, value.clone(), low)?;
                let below = comparison(&compare::LESS_OR_EQUAL, value, high)?;
                checked_size(negate_if(*negated, both(above, below)))
            }
            Expr::In { expr, target: InTarget::List(items), negated, .. } => {
                let value = self.bind(expr)?;
                let items = items
                    .iter()
                    .map(|item| self.bind(item).map(|it| self.compared_with(&value, it)));
                let items = items.collect::<Result<Vec<Expression>, SqlError>>()?;
                checked_size(negate_if(*negated, in_list(value, items)?))
            }
            Expr::Like { negated, any: false, expr, pattern, escape_char } => {
                let like = self.pattern(&compare::LIKE, expr, pattern, escape_char.as_deref())?;
                Ok(negate_if(*negated, like))
            }
            Expr::SimilarTo { negated, expr, pattern, escape_char } => {
                let escape = escape_char.as_deref();
                Ok(negate_if(*negated, self.pattern(&compare::SIMILAR, expr, pattern, escape)?))
            }
            Expr::Case { operand, conditions, else_result, .. } => {
                self.case(operand.as_deref(), conditions, else_result.as_deref())
            }
            Expr::Cast { kind: CastKind::Cast, expr, data_type, .. } => {
                let (value, to) = (self.bind(expr)?, type_of(data_type)?);
                if !can_cast(&value.kind, &to) {
                    let message = format!("a value of type {} cannot become {to}", value.kind);
                    return Err(SqlError::new(message));
                }
                Ok(cast(value, &to))
            }
            Expr::Extract { field, expr, .. } => {
                let (unit, value) = (unit_of(field)?, self.bind(expr)?);
                extract(unit, value)
            }
            Expr::Floor { expr, field } => {
                let value = self.bind(expr)?;
                round(value, field, &number::FLOOR, &datetime::FLOOR)
            }
            Expr::Ceil { expr, field } => {
                let value = self.bind(expr)?;
                round(value, field, &number::CEIL, &datetime::CEIL)
            }
            Expr::Position { expr, r#in } => {
                let arguments = vec![self.text(expr)?, self.text(r#in)?];
                Ok(Expression::call(&text::POSITION, arguments, Type::Integer))
            }
            Expr::Substring { expr, .. } if let Some(parts) = similar_parts(expr) => {
                let values = parts.map(|part| self.text(part));
                let values = values.into_iter().collect::<Result<Vec<Expression>, SqlError>>()?;
                let kind = Type::Varchar(values[0].kind.text_length());
                Ok(Expression::call(&text::SUBSTRING_SIMILAR, values, kind))
            }
            Expr::Substring { expr, substring_from, substring_for, special, .. } => {
                self.substring(expr, substring_from.as_deref(), substring_for.as_deref(), *special)
            }
            Expr::Trim { trim_where, trim_what, expr, .. } => {
                let function = match trim_where {
                    Some(TrimWhereField::Leading) => &text::TRIM_LEADING,
                    Some(TrimWhereField::Trailing) => &text::TRIM_TRAILING,
                    Some(TrimWhereField::Both) | None => &text::TRIM,
                };
                let value = self.text(expr)?;
                let kind = Type::Varchar(value.kind.text_length());
                let removed = match trim_what {
                    Some(removed) => self.text(removed)?,
                    None => text_literal(" "),
                };
                Ok(Expression::call(function, vec![value, removed], kind))
            }
            Expr::Overlay { expr, overlay_what, overlay_from, overlay_for } => {
                let (value, new) = (self.text(expr)?, self.text(overlay_what)?);
                let start = self.whole(overlay_from)?;
                let count = match overlay_for {
                    Some(count) => self.whole(count)?,
                    None => Expression::call(&text::CHAR_LENGTH, vec![new.clone()], Type::BigInt),
                };
                let kind = Type::Varchar(longer(&value.kind, &new.kind));
                Ok(Expression::call(&text::OVERLAY, vec![value, new, start, count], kind))
            }
            Expr::Function(function) => self.call(function),
            Expr::Subquery(_) | Expr::Exists { .. } | Expr::In { .. } => {
                let hint = match self.catalog.dialect {
                    Dialect::Flink => {
                        "Join the streams, or make IN or EXISTS a part of WHERE, with AND between the parts"
                    }
                    _ => "Join the streams instead",
                };
                Err(SqlError::new("queries within expressions are not supported").hint(hint))
            }
            other => Err(SqlError::new(format!("{other} is not supported"))),
        }
    }

    pub(super) fn text(&mut self, code: &Expr) -> Result<Expression, SqlError> {
        let value = self.bind(code)?;
        argument(value, ArgumentKind::Text).map_err(|error| error.at(start(code)))
    }

    pub(super) fn whole(&mut self, code: &Expr) -> Result<Expression, SqlError> {
        let value = self.bind(code)?;
        argument(value, ArgumentKind::Whole).map_err(|error| error.at(start(code)))
    }

    fn test(&mut self, code: &Expr, function: &'static Function) -> Result<Expression, SqlError> {
        Ok(Expression::call(function, vec![self.bind(code)?], Type::Boolean))
    }

    fn test_boolean(
        &mut self,
        code: &Expr,
        function: &'static Function,
    ) -> Result<Expression, SqlError> {
        let value = boolean(self.bind(code)?, "this test")?;
        Ok(Expression::call(function, vec![value], Type::Boolean))
    }

    fn pattern(
        &mut self,
        function: &'static Function,
        value: &Expr,
        pattern: &Expr,
        escape: Option<&Expr>,
    ) -> Result<Expression, SqlError> {
        let escape = escape.map_or_else(|| Ok(text_literal("")), |escape| self.text(escape))?;
        let arguments = vec![self.text(value)?, self.text(pattern)?, escape];
        Ok(Expression::call(function, arguments, Type::Boolean))
    }

    /// Binds operators in a row, such as `a + b + c`. The library nests them to the left, once for each operator.
    fn chain(&mut self, code: &Expr) -> Result<Expression, SqlError> {
        let mut links = Vec::new();
        let mut first = code;
        while let Expr::BinaryOp { left, op, right } = first
            && !matches!(op, BinaryOperator::Custom(name) if name == IN_UNIT)
            && (links.is_empty() || *op != BinaryOperator::Overlaps)
        {
            links.push((op, &**right));
            first = left;
        }
        links.reverse();
        // Operators whose order does not matter need few levels.
        let is_free = |operator: &BinaryOperator| {
            matches!(
                operator,
                BinaryOperator::And | BinaryOperator::Or | BinaryOperator::StringConcat
            )
        };
        let runs: Vec<&[(&BinaryOperator, &Expr)]> =
            links.chunk_by(|one, other| one.0 == other.0 && is_free(one.0)).collect();
        self.deeper(runs.len(), |binder| {
            let mut value = binder.bind(first)?;
            for run in runs {
                let (operator, right) = run[0];
                if let Some(moved) = binder.moved_by_months(&value, operator, right) {
                    value = moved?;
                    continue;
                }
                if !is_free(operator) {
                    let other = binder.bind(right)?;
                    value = binder.compared_with(&other, value);
                    let other = binder.compared_with(&value, other);
                    let result = match binder.catalog.dialect {
                        Dialect::Flink => binder.flink_operator(operator, value, other),
                        Dialect::Kinesis | Dialect::Interactive => binary(operator, value, other)
                            .inspect(|value| binder.catalog.single.exact.borrow_mut().add(value)),
                    };
                    value = result.map_err(|error| error.at(start(right)))?;
                    continue;
                }
                let rest = run.iter().map(|(_, right)| binder.bind(right));
                let parts = std::iter::once(Ok(value)).chain(rest);
                let parts = parts.map(|part| operand(operator, part?));
                let parts = parts.collect::<Result<Vec<Expression>, SqlError>>()?;
                value = match operator {
                    BinaryOperator::And => balanced(parts, &both),
                    BinaryOperator::Or => balanced(parts, &either),
                    _ => balanced(parts, &joined),
                };
            }
            Ok(value)
        })
    }

    /// `(a - b) SECOND`: the time between two times.
    fn difference(&mut self, left: &Expr, units: &Expr) -> Result<Expression, SqlError> {
        let units: &[Expr] = if let Expr::Tuple(units) = units { units } else { &[] };
        let units = units.iter().map(|unit| match unit.to_string().as_str() {
            "DAY" => Unit::Day,
            "HOUR" => Unit::Hour,
            "MINUTE" => Unit::Minute,
            _ => Unit::Second,
        });
        let units: Vec<Unit> = units.collect();
        let mut inner = left;
        while let Expr::Nested(nested) = inner {
            inner = nested;
        }
        let Expr::BinaryOp { left, op: BinaryOperator::Minus, right } = inner else {
            return Err(SqlError::new("a unit can only follow the difference of two times")
                .hint("Write (a - b) SECOND"));
        };
        let (left, right) = (self.bind(left)?, self.bind(right)?);
        if !is_time(&left.kind) || left.kind != right.kind {
            let message = format!(
                "cannot calculate a time difference between {} and {}",
                left.kind, right.kind
            );
            return Err(SqlError::new(message));
        }
        Ok(Expression::call(
            &number::SUBTRACT,
            vec![left, right],
            Type::Interval {
                first: units.first().copied().unwrap_or(Unit::Second),
                last: units.last().copied().unwrap_or(Unit::Second),
            },
        ))
    }

    fn case(
        &mut self,
        operand: Option<&Expr>,
        conditions: &[CaseWhen],
        otherwise: Option<&Expr>,
    ) -> Result<Expression, SqlError> {
        let operand = operand.map(|operand| self.bind(operand)).transpose()?;
        let mut branches = Vec::with_capacity(conditions.len());
        for CaseWhen { condition, result } in conditions {
            let condition = match &operand {
                Some(operand) if let Expr::Tuple(values) = condition => {
                    let values = values.iter().map(|value| self.bind(value));
                    in_list(operand.clone(), values.collect::<Result<_, SqlError>>()?)?
                }
                Some(operand) => {
                    comparison(&compare::EQUAL, operand.clone(), self.bind(condition)?)?
                }
                None => boolean(self.bind(condition)?, "WHEN")?,
            };
            branches.push((condition, self.bind(result)?));
        }
        let mut otherwise = match otherwise {
            Some(otherwise) => self.bind(otherwise)?,
            None => Expression::literal(Type::Null, Scalar::Null),
        };
        if self.scope.dialect == Dialect::Flink {
            let results = branches.iter_mut().map(|(_, result)| result);
            prefer_float(results.chain([&mut otherwise]).collect());
        }
        checked_size(choice(branches, otherwise)?)
    }

    fn substring(
        &mut self,
        value: &Expr,
        from: Option<&Expr>,
        count: Option<&Expr>,
        has_commas: bool,
    ) -> Result<Expression, SqlError> {
        let value = self.bind(value)?;
        let is_binary = matches!(value.kind, Type::Binary(_));
        let (value, kind) = match is_binary {
            true => (value.clone(), value.kind),
            false => {
                let value = argument(value, ArgumentKind::Text)?;
                (value.clone(), Type::Varchar(value.kind.text_length()))
            }
        };
        let from = from.ok_or_else(|| SqlError::new("SUBSTRING needs a start"))?;
        let start = self.bind(from)?;
        if start.kind.is_text() {
            return Ok(Expression::call(&text::SUBSTRING_REGEX, vec![value, start], kind));
        }
        let start = argument(start, ArgumentKind::Whole)?;
        let count = match count {
            Some(count) => self.whole(count)?,
            None => Expression::literal(Type::BigInt, Scalar::Long(i64::MAX)),
        };
        let function = match (is_binary, has_commas) {
            (true, _) => &text::SUBSTRING_BYTES,
            (false, true) => &text::SUBSTRING_COMMA,
            (false, false) => &text::SUBSTRING,
        };
        Ok(Expression::call(function, vec![value, start, count], kind))
    }
}

/// The text, the pattern and the escape character of `SUBSTRING(text SIMILAR pattern ESCAPE character)`.
fn similar_parts(code: &Expr) -> Option<[&Expr; 3]> {
    match code {
        Expr::BinaryOp { left, op: BinaryOperator::Custom(name), right }
            if name == SUBSTRING_SIMILAR =>
        {
            match &**right {
                Expr::Tuple(parts) => Some([left, parts.first()?, parts.get(1)?]),
                _ => None,
            }
        }
        _ => None,
    }
}

/// The place where an expression begins. The library looks at all of its parts for that, which takes long in a long chain.
pub(super) fn start(code: &Expr) -> Span {
    let mut first = code;
    loop {
        first = match first {
            Expr::BinaryOp { left, .. } => left,
            Expr::IsNull(value)
            | Expr::IsNotNull(value)
            | Expr::Nested(value)
            | Expr::Between { expr: value, .. }
            | Expr::In { expr: value, .. }
            | Expr::Like { expr: value, .. }
            | Expr::Cast { expr: value, .. }
            | Expr::UnaryOp { expr: value, .. } => value,
            Expr::Function(function) => {
                let name = function.name.0.first().and_then(|part| part.as_ident());
                return name.map_or_else(Span::empty, |name| name.span);
            }
            Expr::Case { case_token, .. } => return case_token.0.span,
            Expr::Subquery(_) | Expr::Exists { .. } | Expr::Tuple(_) => return Span::empty(),
            other => return other.span(),
        }
    }
}
