//! Finds the functions that calls name.

use arrow_array::{ArrayRef, Datum};
use date_pattern::SimpleDateFormat;
use sqlparser::ast::{
    DuplicateTreatment, Expr, FunctionArg, FunctionArgExpr, FunctionArguments, NullTreatment,
};

use super::bind::Binder;
use super::literal::text_literal;
use super::operation::{
    ArgumentKind, argument, balanced, check_has_order, checked_size, choice, comparison, convert,
    either, is_null, no_common_type,
};
use super::warnings::order_of_times;
use super::{UserFunction, log_parse};
use crate::aggregate::{Aggregate, AggregateCall};
use crate::error::{SqlError, count};
use crate::expression::arguments::without_quotes;
use crate::expression::cast::Conversion;
use crate::expression::{Expression, Fault, Function, Node, compare, datetime, number, text};
use crate::operator::over::WindowFunction;
use crate::rows::Scalar;
use crate::sql::Dialect;
use crate::time::time_of_day;
use crate::types::{DECIMAL_PRECISION, STRING, TEXT_LENGTH_MAX, Type};

/// Returns its argument, whose type is another one in the same form.
pub(super) static SAME: Function = Function { name: "SAME", run: same };
/// Returns its argument, and declares that it never decreases.
pub(super) static MONOTONIC: Function = Function { name: "MONOTONIC", run: same };

fn same(arguments: &crate::expression::arguments::Arguments<'_>) -> Result<ArrayRef, Fault> {
    let (array, _) = arguments.values[0].get();
    Ok(arrow_array::make_array(array.to_data()))
}

/// The type of a function's result.
enum ResultType {
    /// That of the first argument.
    Same,
    Kind(Type),
}

/// Functions of other databases and other forms, and what to write instead.
const COUNTERPARTS: &[(&str, &str)] = &[
    ("CONCAT", "a || b"),
    ("CURRENT_DATE", "CURRENT_DATE, without parentheses"),
    ("CURRENT_ROW_TIMESTAMP", "CURRENT_ROW_TIMESTAMP, without parentheses"),
    ("CURRENT_TIME", "CURRENT_TIME, without parentheses"),
    ("CURRENT_TIMESTAMP", "CURRENT_TIMESTAMP, without parentheses"),
    ("FAST_REGEX_LOG_PARSE", "REGEX_LOG_PARSE(text, regex)"),
    ("IF", "CASE WHEN condition THEN a ELSE b END"),
    ("IFNULL", "COALESCE(a, b)"),
    ("LENGTH", "CHAR_LENGTH(text)"),
    ("LOCALTIMESTAMP", "LOCALTIMESTAMP, without parentheses"),
    ("NOW", "CURRENT_TIMESTAMP"),
    ("NVL", "COALESCE(a, b)"),
    ("OVERLAY", "OVERLAY(text PLACING new FROM start)"),
    ("POSITION", "POSITION(part IN text)"),
    ("REPLACE", "REGEX_REPLACE(text, regex, new, 1, 0)"),
    ("ROUND", "CAST(number AS INTEGER)"),
    ("ROWTIME_TO_TIMESTAMP", "ROWTIME, which is a TIMESTAMP"),
    ("TO_CHAR", "TIMESTAMP_TO_CHAR(pattern, time)"),
    ("TUMBLE", "STEP(ROWTIME BY INTERVAL '60' SECOND) in GROUP BY"),
];

type Entry = (&'static str, &'static [ArgumentKind], &'static Function, ResultType);

const TEXT: Type = Type::Varchar(TEXT_LENGTH_MAX);

const FUNCTIONS: &[Entry] = &[
    ("ABS", &[ArgumentKind::Number], &number::ABS, ResultType::Same),
    ("MOD", &[ArgumentKind::Whole, ArgumentKind::Whole], &number::MOD, ResultType::Same),
    (
        "POWER",
        &[ArgumentKind::Double, ArgumentKind::Double],
        &number::POWER,
        ResultType::Kind(Type::Double),
    ),
    ("SQRT", &[ArgumentKind::Double], &number::SQRT, ResultType::Kind(Type::Double)),
    ("EXP", &[ArgumentKind::Double], &number::EXP, ResultType::Kind(Type::Double)),
    ("LN", &[ArgumentKind::Double], &number::LN, ResultType::Kind(Type::Double)),
    ("LOG10", &[ArgumentKind::Double], &number::LOG10, ResultType::Kind(Type::Double)),
    ("UPPER", &[ArgumentKind::Text], &text::UPPER, ResultType::Same),
    ("LOWER", &[ArgumentKind::Text], &text::LOWER, ResultType::Same),
    ("INITCAP", &[ArgumentKind::Text], &text::INITCAP, ResultType::Same),
    ("CHAR_LENGTH", &[ArgumentKind::Text], &text::CHAR_LENGTH, ResultType::Kind(Type::Integer)),
    (
        "CHARACTER_LENGTH",
        &[ArgumentKind::Text],
        &text::CHAR_LENGTH,
        ResultType::Kind(Type::Integer),
    ),
    (
        "REGEX_REPLACE",
        &[
            ArgumentKind::Text,
            ArgumentKind::Text,
            ArgumentKind::Text,
            ArgumentKind::Whole,
            ArgumentKind::Whole,
        ],
        &text::REGEX_REPLACE,
        ResultType::Kind(TEXT),
    ),
    (
        "CHAR_TO_TIMESTAMP",
        &[ArgumentKind::Text, ArgumentKind::Text],
        &datetime::READ,
        ResultType::Kind(Type::Timestamp),
    ),
    (
        "TIMESTAMP_TO_CHAR",
        &[ArgumentKind::Text, ArgumentKind::Time],
        &datetime::WRITE,
        ResultType::Kind(TEXT),
    ),
    (
        "DATE_TO_CHAR",
        &[ArgumentKind::Text, ArgumentKind::Time],
        &datetime::WRITE_DATE,
        ResultType::Kind(TEXT),
    ),
    (
        "TIME_TO_CHAR",
        &[ArgumentKind::Text, ArgumentKind::Time],
        &datetime::WRITE_DATE,
        ResultType::Kind(TEXT),
    ),
    ("TO_TIMESTAMP", &[ArgumentKind::Whole], &SAME, ResultType::Kind(Type::Timestamp)),
    ("UNIX_TIMESTAMP", &[ArgumentKind::Time], &SAME, ResultType::Kind(Type::BigInt)),
    ("MONOTONIC", &[ArgumentKind::Anything], &MONOTONIC, ResultType::Same),
];

impl Binder<'_> {
    pub(super) fn call(
        &mut self,
        function: &sqlparser::ast::Function,
    ) -> Result<Expression, SqlError> {
        if !function.within_group.is_empty() {
            return Err(SqlError::new(format!("{} cannot have WITHIN GROUP", function.name)));
        }
        if self.catalog.dialect == Dialect::Flink {
            return self.flink_call(function);
        }
        let name = match function.name.0.as_slice() {
            [part] => part.as_ident().map(|part| Dialect::Kinesis.name(part).text),
            _ => None,
        };
        let name =
            name.ok_or_else(|| SqlError::new(format!("there is no function {}", function.name)))?;
        let (arguments, is_distinct) = match &function.args {
            FunctionArguments::None => return self.constant(&name),
            FunctionArguments::Subquery(_) => {
                return Err(SqlError::new(format!("{name} cannot have a query as its argument")));
            }
            FunctionArguments::List(list) => {
                if let Some(clause) = list.clauses.first() {
                    return Err(SqlError::new(format!("{name} cannot have {clause}")));
                }
                let is_distinct = list.duplicate_treatment == Some(DuplicateTreatment::Distinct);
                (list.args.as_slice(), is_distinct)
            }
        };
        let ignores_nulls = function.null_treatment == Some(NullTreatment::IgnoreNulls);
        let (aggregate, values) = match arguments {
            [FunctionArg::Unnamed(FunctionArgExpr::Wildcard)] if name == "COUNT" => {
                (Some(Aggregate::CountAll), Vec::new())
            }
            _ => {
                let values = arguments.iter().map(|argument| match argument {
                    FunctionArg::Unnamed(FunctionArgExpr::Expr(value)) => Ok(value),
                    other => Err(SqlError::new(format!("{name} cannot have the argument {other}"))),
                });
                (aggregate(&name), values.collect::<Result<Vec<&Expr>, SqlError>>()?)
            }
        };
        if let (true, Some(function @ (Aggregate::Sum | Aggregate::Average)), Some(window)) =
            (is_distinct, aggregate, &function.over)
        {
            let call = self.aggregate(&name, function, &values, ignores_nulls)?;
            return self.over(WindowFunction::Distinct(call.clone()), call.kind, window);
        }
        let is_single_query = self.catalog.dialect == Dialect::Interactive;
        if let (
            true,
            Some(function @ (Aggregate::Count | Aggregate::Sum | Aggregate::Average)),
            None,
        ) = (is_distinct && is_single_query, aggregate, &function.over)
        {
            let call = self.aggregate(&name, function, &values, ignores_nulls)?;
            return Ok(self.aggregated(AggregateCall { is_distinct, ..call }));
        }
        if is_distinct {
            return Err(SqlError::new(format!("{name}(DISTINCT …) is not supported"))
                .hint("Select the distinct values in a subquery, and count them"));
        }
        if let Some(aggregate) = aggregate {
            let call = self.aggregate(&name, aggregate, &values, ignores_nulls)?;
            return match &function.over {
                Some(window) => {
                    self.over(WindowFunction::Aggregate(call.clone()), call.kind, window)
                }
                None => Ok(self.aggregated(call)),
            };
        }
        if is_single_query && name == "ROUND" && function.over.is_none() {
            return self.flink_function(&name, &values);
        }
        if let ("TSDIFF", [first, second]) = (name.as_str(), values.as_slice()) {
            order_of_times(first, second).into_iter().for_each(|it| self.catalog.warn(it));
        }
        let is_window_function = ["LAG", "NTH_VALUE", "EXP_AVG"].contains(&name.as_str());
        let values = values.into_iter().map(|value| match is_window_function {
            true => self.only(value, &name),
            false => self.bind(value),
        });
        let values = values.collect::<Result<Vec<Expression>, SqlError>>()?;
        match (name.as_str(), &function.over) {
            ("LAG" | "NTH_VALUE", Some(window)) => {
                self.position(&name, values, ignores_nulls, window)
            }
            ("EXP_AVG", Some(window)) => self.exponential_average(&values, window),
            ("LAG" | "NTH_VALUE" | "EXP_AVG", None) => {
                Err(SqlError::new(format!("{name} needs a window")).hint("Add an OVER clause"))
            }
            (_, Some(_)) => Err(match self.scalar(&name, values) {
                Ok(_) => SqlError::new(format!("{name} cannot have a window")),
                Err(error) => error,
            }),
            (_, None) => self.scalar(&name, values),
        }
    }

    /// The result of an aggregate function for a group.
    pub(super) fn aggregated(&mut self, call: AggregateCall) -> Expression {
        let at = self.aggregates.iter().position(|known| *known == call);
        let kind = call.kind.clone();
        let at = at.unwrap_or_else(|| {
            self.aggregates.push(call);
            self.aggregates.len() - 1
        });
        Expression { node: Node::Aggregate(at), kind }
    }

    /// Functions without parentheses.
    fn constant(&self, name: &str) -> Result<Expression, SqlError> {
        let now = self.catalog.now;
        let time = time_of_day(now);
        let (kind, value) = match name {
            "CURRENT_TIMESTAMP" | "LOCALTIMESTAMP" => (Type::Timestamp, now),
            "CURRENT_DATE" => (Type::Date, now - time),
            "CURRENT_TIME" | "LOCALTIME" => (Type::Time, time),
            _ => return Err(SqlError::new(format!("there is no function {name}"))),
        };
        Ok(Expression::literal(kind, Scalar::Long(value)))
    }

    pub(super) fn aggregate(
        &mut self,
        name: &str,
        function: Aggregate,
        values: &[&Expr],
        ignores_nulls: bool,
    ) -> Result<AggregateCall, SqlError> {
        let argument = match values {
            [] if function == Aggregate::CountAll => Expression::literal(Type::Null, Scalar::Null),
            [value] => self.only(value, name)?,
            _ => return Err(SqlError::new(format!("{name} takes one argument"))),
        };
        // The mean must not depend on whether the records so far had fractions.
        let keeps_fraction = self.catalog.dialect == Dialect::Interactive
            && function == Aggregate::Average
            && argument.kind.integer_bits().is_some();
        let argument = if keeps_fraction { convert(argument, &Type::Double) } else { argument };
        if matches!(argument.kind, Type::Record(_)) && function != Aggregate::Count {
            return Err(SqlError::new(format!("{name} needs a value, not a record"))
                .hint("Name a field of the record, such as r.COLUMN1"));
        }
        let needs = |fits: bool, what: &str| match fits || argument.kind == Type::Null {
            true => Ok(()),
            false => Err(SqlError::new(format!("{name} needs {what}, not {}", argument.kind))),
        };
        let kind = match function {
            Aggregate::CountAll | Aggregate::Count => Type::BigInt,
            Aggregate::Sum => {
                needs(argument.kind.is_number(), "numbers")?;
                match &argument.kind {
                    // Enough for ten billion rows, and quotients keep their digits.
                    Type::Decimal { precision, scale } => {
                        let precision = (precision + 10).min(DECIMAL_PRECISION);
                        Type::Decimal { precision, scale: *scale }
                    }
                    Type::Real | Type::Double => Type::Double,
                    _ => Type::BigInt,
                }
            }
            Aggregate::Average => {
                needs(argument.kind.is_number(), "numbers")?;
                match &argument.kind {
                    Type::Decimal { precision, scale } => {
                        let new = (*scale).max(6);
                        let precision = (precision - scale + new).min(DECIMAL_PRECISION);
                        Type::Decimal { precision, scale: new }
                    }
                    kind => kind.clone(),
                }
            }
            Aggregate::Variance { .. } | Aggregate::Deviation { .. } => {
                needs(argument.kind.is_number(), "numbers")?;
                Type::Double
            }
            Aggregate::Min | Aggregate::Max if matches!(name, "ANY" | "EVERY") => {
                needs(argument.kind == Type::Boolean, "conditions")?;
                Type::Boolean
            }
            Aggregate::Min | Aggregate::Max => {
                check_has_order(&argument.kind).map(|()| argument.kind.clone())?
            }
            Aggregate::Collect if argument.kind.is_text() => Type::Array(Box::new(STRING)),
            Aggregate::Collect => Type::Array(Box::new(argument.kind.clone())),
            _ => argument.kind.clone(),
        };
        let argument = match function {
            Aggregate::Variance { .. } | Aggregate::Deviation { .. } => {
                convert(argument, &Type::Double)
            }
            _ => argument,
        };
        Ok(AggregateCall { function, argument, ignores_nulls, is_distinct: false, kind })
    }

    pub(super) fn scalar(
        &self,
        name: &str,
        values: Vec<Expression>,
    ) -> Result<Expression, SqlError> {
        let kinds: Vec<Type> = values.iter().map(|value| value.kind.clone()).collect();
        let own = self.catalog.functions.iter().filter(|function| function.name == name);
        // A text of any length fits a parameter for texts.
        let fits = |(parameter, kind): (&Type, &Type)| {
            parameter == kind || *kind == Type::Null || parameter.is_text() && kind.is_text()
        };
        let fits_all = |function: &&UserFunction| {
            function.parameters.len() == kinds.len()
                && function.parameters.iter().zip(&kinds).all(fits)
        };
        if let Some(function) = own.clone().find(fits_all) {
            return checked_size(inlined(function, values));
        }
        if let Some(function) = own.into_iter().next() {
            let list = |kinds: &[Type]| {
                kinds.iter().map(Type::to_string).collect::<Vec<String>>().join(", ")
            };
            return Err(SqlError::new(format!(
                "{name} needs ({}), not ({})",
                list(&function.parameters),
                list(&kinds)
            ))
            .hint("The arguments of user-defined functions are not converted: use CAST"));
        }
        match (name, values.as_slice()) {
            ("COALESCE", [first, ..]) => {
                let mut kind = first.kind.clone();
                for value in &values {
                    let common = kind.common(&value.kind);
                    kind = common.ok_or_else(|| no_common_type(&kind, &value.kind))?;
                }
                let values = values.into_iter().map(|value| convert(value, &kind)).collect();
                return Ok(Expression { node: Node::Coalesce(values), kind });
            }
            ("NULLIF", [value, other]) => {
                let is_equal = comparison(&compare::EQUAL, value.clone(), other.clone())?;
                let null = Expression::literal(value.kind.clone(), Scalar::Null);
                return checked_size(choice(vec![(is_equal, null)], value.clone())?);
            }
            ("TSDIFF", [_, _]) => {
                let values = values.into_iter().map(|value| argument(value, ArgumentKind::Millis));
                let mut values = values.collect::<Result<Vec<Expression>, SqlError>>()?;
                values.reverse();
                return Ok(Expression::call(&number::SUBTRACT, values, Type::BigInt));
            }
            ("CHAR_TO_DATE" | "CHAR_TO_TIME", [_, _]) => {
                let read = self.scalar("CHAR_TO_TIMESTAMP", values)?;
                let kind = if name == "CHAR_TO_DATE" { Type::Date } else { Type::Time };
                return Ok(convert(read, &kind));
            }
            (_, [line, arguments @ ..]) if name.ends_with("_LOG_PARSE") => {
                let constant = |value: &Expression| match &value.node {
                    Node::Literal(value) => Ok(value.clone()),
                    _ => Err(SqlError::new(format!("{name} needs constants after the text"))),
                };
                let constants =
                    arguments.iter().map(constant).collect::<Result<Vec<Scalar>, _>>()?;
                let constants: Vec<&Scalar> = constants.iter().collect();
                if let Some(pattern) = log_parse::pattern(name, &constants)? {
                    let mut line = argument(line.clone(), ArgumentKind::Text)?;
                    if name == "SYS_LOG_PARSE" {
                        let (values, kind) =
                            (vec![line, Expression::rowtime()], Type::Varchar(TEXT_LENGTH_MAX));
                        line = Expression::call(
                            &crate::expression::system_log::WITH_FULL_DATE,
                            values,
                            kind,
                        );
                    }
                    let values = vec![line, text_literal(&pattern.regex)];
                    return Ok(Expression::call(
                        &text::REGEX_LOG_PARSE,
                        values,
                        Type::Record(pattern.columns),
                    ));
                }
            }
            _ => {}
        }
        let entry = FUNCTIONS.iter().find(|(known, ..)| *known == name);
        let Some((_, wants, function, gives)) = entry else {
            let error = SqlError::new(format!("there is no function {name}"));
            let counterpart = COUNTERPARTS.iter().find(|(known, _)| *known == name);
            return Err(match counterpart {
                Some((_, counterpart)) => error.hint(format!("Write {counterpart}")),
                None => error,
            });
        };
        if wants.len() != values.len() {
            return Err(SqlError::new(format!(
                "{name} takes {}, not {}",
                count(wants.len(), "argument"),
                values.len()
            )));
        }
        let values = values.into_iter().zip(*wants).map(|(value, want)| {
            argument(value, *want).map_err(|error| SqlError::new(format!("{name}: {error}")))
        });
        let values = values.collect::<Result<Vec<Expression>, SqlError>>()?;
        check_patterns(name, &values)?;
        let kind = match gives {
            ResultType::Same => values[0].kind.clone(),
            ResultType::Kind(kind) => kind.clone(),
        };
        Ok(Expression::call(function, values, kind))
    }
}

/// Refuses constant patterns with an error, which would otherwise be found for each row.
fn check_patterns(name: &str, values: &[Expression]) -> Result<(), SqlError> {
    let constant = |at: usize| match &values.get(at)?.node {
        Node::Literal(Scalar::Text(text)) => Some(text),
        _ => None,
    };
    if name == "REGEX_REPLACE"
        && let Some(pattern) = constant(1)
    {
        let compiled = fancy_regex::Regex::new(&without_quotes(pattern));
        compiled.map_err(|error| SqlError::new(format!("invalid regular expression: {error}")))?;
    }
    if (name.ends_with("_TO_CHAR") || name == "CHAR_TO_TIMESTAMP")
        && let Some(pattern) = constant(0)
    {
        SimpleDateFormat::parse(pattern).map_err(|letter| {
            SqlError::new(format!("the letter {letter} has no meaning in the pattern '{pattern}'"))
                .hint(format!(
                    "The letters with a meaning are {}. Text is in two single quotes",
                    SimpleDateFormat::LETTERS
                ))
        })?;
    }
    Ok(())
}

/// The body of a function of the application, with the arguments in the place of the parameters.
fn inlined(function: &UserFunction, values: Vec<Expression>) -> Expression {
    let value = |(value, kind): (Expression, &Type)| match value.kind == *kind {
        true => value,
        // A text that is too long for its parameter is cut.
        false => {
            let node = Node::Convert(Box::new(value), Conversion::Assign);
            Expression { node, kind: kind.clone() }
        }
    };
    let values: Vec<Expression> = values.into_iter().zip(&function.parameters).map(value).collect();
    let result = function.body.rewrite(&mut |part| match part.node {
        Node::Column(at) => Some(values[at].clone()),
        _ => None,
    });
    if !function.is_strict || values.is_empty() {
        return result;
    }
    let has_null = balanced(values.into_iter().map(is_null).collect(), &either);
    let kind = result.kind.clone();
    let null = Expression::literal(kind.clone(), Scalar::Null);
    Expression { node: Node::Case(vec![(has_null, null)], Box::new(result)), kind }
}

fn aggregate(name: &str) -> Option<Aggregate> {
    Some(match name {
        "COUNT" => Aggregate::Count,
        "SUM" => Aggregate::Sum,
        "AVG" => Aggregate::Average,
        "MIN" | "EVERY" => Aggregate::Min,
        "MAX" | "ANY" => Aggregate::Max,
        "FIRST_VALUE" => Aggregate::First,
        "LAST_VALUE" => Aggregate::Last,
        "VAR_SAMP" => Aggregate::Variance { is_sample: true },
        "VAR_POP" => Aggregate::Variance { is_sample: false },
        "STDDEV_SAMP" | "STDDEV" | "STD_DEV" => Aggregate::Deviation { is_sample: true },
        "STDDEV_POP" => Aggregate::Deviation { is_sample: false },
        _ => return None,
    })
}
