//! Plans `TABLE(function(CURSOR(query), …))`.

use sqlparser::ast::Expr;

use super::bind::{Binder, start};
use super::operation::convert;
use super::scope::{Scope, ScopeColumn};
use super::select::Planned;
use super::{Catalog, Plan};
use crate::error::SqlError;
use crate::expression::{Expression, Node};
use crate::operator::forest::{Explanation, ForestSettings};
use crate::operator::hotspots::HotspotSettings;
use crate::operator::items::ItemsResult;
use crate::operator::rank::Ranking;
use crate::relation::Column;
use crate::rows::Scalar;
use crate::sql::{Dialect, Name};
use crate::types::{TEXT_LENGTH_MAX, Type};

/// The most numbers of a row that `RANDOM_CUT_FOREST` uses, as on AWS.
const POINT_NUMBERS_MAX: usize = 30;

/// The largest number of numbers in the samples of a forest, about 200 MB.
const FOREST_NUMBERS_MAX: usize = 50_000_000;

impl Catalog {
    pub(super) fn table_function(
        &self,
        name: &Name,
        cursor: Planned,
        arguments: &[Expr],
    ) -> Result<(Plan, Vec<ScopeColumn>), SqlError> {
        let scope = Scope { dialect: self.dialect, sources: Vec::new() };
        let mut binder = Binder::new(self, &scope, &[]);
        let values = arguments.iter().map(|argument| match binder.bind(argument)?.node {
            Node::Literal(value) => Ok(value),
            _ => Err(SqlError::new(format!("{} needs constants", name.text)).at(start(argument))),
        });
        let values = values.collect::<Result<Vec<Scalar>, SqlError>>()?;
        match name.text.as_str() {
            "RANDOM_CUT_FOREST" | "RANDOM_CUT_FOREST_WITH_EXPLANATION" => {
                forest(name, cursor, &values)
            }
            "HOTSPOTS" => {
                let radius = arguments.get(1).map(|radius| binder.bind(radius)).transpose()?;
                let radius = radius.filter(|radius| radius.kind.is_number());
                hotspots(name, cursor, &values, radius.and_then(|radius| convert(radius, &Type::Double).constant()))
            }
            "GROUP_RANK" => rank(name, cursor, &values),
            "COUNT_DISTINCT_ITEMS_TUMBLING" | "TOP_K_ITEMS_TUMBLING" => items(name, cursor, &values),
            _ => Err(SqlError::new(format!("there is no table function {}", name.text))
                .at(name.span)
                .hint("The table functions are RANDOM_CUT_FOREST, RANDOM_CUT_FOREST_WITH_EXPLANATION, HOTSPOTS, TOP_K_ITEMS_TUMBLING, COUNT_DISTINCT_ITEMS_TUMBLING and GROUP_RANK")),
        }
    }
}

fn forest(
    name: &Name,
    cursor: Planned,
    values: &[Scalar],
) -> Result<(Plan, Vec<ScopeColumn>), SqlError> {
    let limits = [
        ("number of trees", 100, 1..=1_000),
        ("sample size", 256, 10..=1_000),
        ("decay", 100_000, 1..=i64::MAX),
        ("shingle size", 1, 1..=30),
    ];
    let is_explained = name.text == "RANDOM_CUT_FOREST_WITH_EXPLANATION";
    let (values, has_direction) = match values {
        [values @ .., Scalar::Boolean(has_direction)] if is_explained && values.len() == 4 => {
            (values, *has_direction)
        }
        values => (values, false),
    };
    if limits.len() < values.len() {
        let message = format!("{} has too many arguments", name.text);
        return Err(SqlError::new(message).at(name.span));
    }
    let setting =
        |(at, (what, default, range)): (usize, (&str, i64, std::ops::RangeInclusive<i64>))| {
            let number = match values.get(at) {
                None => default,
                Some(Scalar::Long(number)) if range.contains(number) => *number,
                Some(_) => {
                    let message = format!(
                        "{}: the {what} must be a number from {} to {}",
                        name.text,
                        range.start(),
                        range.end()
                    );
                    return Err(SqlError::new(message).at(name.span));
                }
            };
            Ok(usize::try_from(number).unwrap_or(usize::MAX))
        };
    let settings =
        limits.into_iter().enumerate().map(setting).collect::<Result<Vec<usize>, _>>()?;
    let (point, names) = point(name, &cursor)?;
    let [trees, sample, decay, shingle] = settings[..] else {
        unreachable!("there are four settings")
    };
    // The samples of the trees share their points.
    let numbers = [trees, sample, shingle, point.len()].into_iter().product::<usize>();
    if FOREST_NUMBERS_MAX < numbers {
        let message = format!("{} would keep {numbers} numbers in memory", name.text);
        return Err(SqlError::new(message).at(name.span).hint(format!(
            "At most {FOREST_NUMBERS_MAX} are allowed: trees × sample size × shingle size × columns"
        )));
    }
    let explanation = is_explained.then_some(Explanation { names, has_direction });
    let settings = ForestSettings { point, trees, sample, decay, shingle, explanation };
    let mut columns = cursor.columns;
    columns.push(own_column("ANOMALY_SCORE", Type::Double));
    if is_explained {
        columns.push(own_column("ANOMALY_EXPLANATION", Type::Varchar(TEXT_LENGTH_MAX)));
    }
    Ok((Plan::Forest { input: Box::new(cursor.plan), settings }, columns))
}

/// The numbers that make the point of a row, and their names.
fn point(name: &Name, cursor: &Planned) -> Result<(Vec<Expression>, Vec<String>), SqlError> {
    let is_used = |kind: &Type| kind.is_number() && !matches!(kind, Type::Decimal { .. });
    let numbers = cursor.columns.iter().enumerate().filter(|(_, it)| is_used(&it.column.kind));
    let numbers = numbers.take(POINT_NUMBERS_MAX).map(|(at, it)| {
        let number = Expression::column(at, it.column.kind.clone());
        (convert(number, &Type::Double), it.column.name.clone())
    });
    let (point, names): (Vec<Expression>, Vec<String>) = numbers.unzip();
    if point.is_empty() {
        return Err(SqlError::new(format!("{} needs at least one column with numbers", name.text))
            .at(name.span)
            .hint("DECIMAL columns are ignored: CAST them to DOUBLE"));
    }
    Ok((point, names))
}

/// `HOTSPOTS(CURSOR(…), rows, radius, points)`. `radius` is the second argument as a double.
fn hotspots(
    name: &Name,
    cursor: Planned,
    values: &[Scalar],
    radius: Option<Scalar>,
) -> Result<(Plan, Vec<ScopeColumn>), SqlError> {
    let settings = match (values, radius) {
        (
            [Scalar::Long(window @ 100..=1_000), _, Scalar::Long(points_min)],
            Some(Scalar::Double(radius)),
        ) if 0.0 < radius && (2..=*window).contains(points_min) => {
            let (window, points_min) = (*window as usize, *points_min as usize);
            HotspotSettings { point: point(name, &cursor)?.0, window, radius, points_min }
        }
        _ => {
            let message = "the arguments of HOTSPOTS are CURSOR(…), 100 to 1000 rows, a radius above 0, and the smallest \
                           number of points, from 2 to the number of rows";
            return Err(SqlError::new(message).at(name.span));
        }
    };
    let mut columns = cursor.columns;
    columns.push(own_column("HOTSPOTS_RESULT", Type::Varchar(TEXT_LENGTH_MAX)));
    Ok((Plan::Hotspots { input: Box::new(cursor.plan), settings }, columns))
}

fn items(
    name: &Name,
    cursor: Planned,
    values: &[Scalar],
) -> Result<(Plan, Vec<ScopeColumn>), SqlError> {
    let is_top = name.text == "TOP_K_ITEMS_TUMBLING";
    let usage = || {
        let arguments =
            if is_top { "'column', number of items, seconds" } else { "'column', seconds" };
        SqlError::new(format!("the arguments of {} are CURSOR(…), {arguments}", name.text))
            .at(name.span)
    };
    let (column, result, seconds) = match values {
        [Scalar::Text(column), Scalar::Long(count @ 1..=100_000), Scalar::Long(seconds)]
            if is_top =>
        {
            (column, ItemsResult::Top(usize::try_from(*count).unwrap_or(1)), *seconds)
        }
        [Scalar::Text(column), Scalar::Long(seconds)] if !is_top => {
            (column, ItemsResult::DistinctCount, *seconds)
        }
        _ => return Err(usage()),
    };
    if !(1..=3_600).contains(&seconds) {
        return Err(usage().hint("The window must be 1 to 3600 seconds long"));
    }
    let at = position(&cursor, column, name)?;
    let kind = cursor.columns[at].column.kind.clone();
    let item = Expression::column(at, kind.clone());
    let columns = match result {
        ItemsResult::DistinctCount => vec![own_column("NUMBER_OF_DISTINCT_ITEMS", Type::BigInt)],
        ItemsResult::Top(_) => {
            vec![own_column("ITEM", kind), own_column("ITEM_COUNT", Type::BigInt)]
        }
    };
    let plan = Plan::Items { input: Box::new(cursor.plan), item, length: seconds * 1_000, result };
    Ok((plan, columns))
}

/// `GROUP_RANK(CURSOR(…), 'column', 'rank column', 'asc' | 'desc', 'asc' | 'desc', idle milliseconds, rows)`
fn rank(
    name: &Name,
    cursor: Planned,
    values: &[Scalar],
) -> Result<(Plan, Vec<ScopeColumn>), SqlError> {
    let usage = || {
        SqlError::new("the arguments of GROUP_RANK are CURSOR(…), 'column', 'rank column', 'asc' or 'desc' for the ranks, 'asc' or 'desc' for the output, milliseconds, number of rows")
            .at(name.span)
    };
    let [
        Scalar::Text(column),
        Scalar::Text(rank_column),
        Scalar::Text(order),
        Scalar::Text(output_order),
        Scalar::Long(0..),
        Scalar::Long(rows_max @ 0..),
    ] = values
    else {
        return Err(usage());
    };
    let descending = |order: &str| match order.to_ascii_lowercase().as_str() {
        "asc" => Ok(false),
        "desc" => Ok(true),
        _ => Err(usage()),
    };
    let at = position(&cursor, column, name)?;
    let ranking = Ranking {
        value: Expression::column(at, cursor.columns[at].column.kind.clone()),
        is_descending: descending(order)?,
        output_descending: descending(output_order)?,
        rows_max: usize::try_from(*rows_max).ok().filter(|rows_max| 0 < *rows_max),
    };
    let mut columns = cursor.columns;
    columns.push(own_column(rank_column, Type::Integer));
    Ok((Plan::Rank { input: Box::new(cursor.plan), ranking }, columns))
}

/// Finds the column whose name is an argument.
fn position(cursor: &Planned, column: &str, function: &Name) -> Result<usize, SqlError> {
    let at = cursor.columns.iter().position(|it| it.column.name == column);
    at.ok_or_else(|| {
        let error = SqlError::new(format!("CURSOR has no column {column}")).at(function.span);
        let names = cursor.columns.iter().map(|it| it.column.name.as_str());
        super::scope::hint_of_case(error, column, names, Dialect::Kinesis)
    })
}

fn own_column(name: &str, kind: Type) -> ScopeColumn {
    Column::new(name, kind).into()
}
