//! Constructors, subscripts and functions of arrays and maps.

use sqlparser::ast::{AccessExpr, Expr, Subscript};

use crate::error::SqlError;
use crate::expression::flink::collection as functions;
use crate::expression::{Expression, Function, number};
use crate::plan::bind::Binder;
use crate::plan::literal::{boolean_literal, long, text_literal};
use crate::plan::operation::{ArgumentKind, argument, boolean, convert, no_common_type};
use crate::plan::row::field;
use crate::types::{STRING, Type};

const TYPE_PARTS_MAX: usize = 1_000;

impl Binder<'_> {
    /// `value[1].name['key']`
    pub(super) fn access(
        &mut self,
        root: &Expr,
        steps: &[AccessExpr],
    ) -> Result<Expression, SqlError> {
        let name = |step: &AccessExpr| match step {
            AccessExpr::Dot(Expr::Identifier(name)) => Some(name.clone()),
            _ => None,
        };
        // The first names can be those of a source and of members.
        let (mut value, steps) = match root {
            Expr::Identifier(first) => {
                let path: Vec<_> =
                    [first.clone()].into_iter().chain(steps.iter().map_while(name)).collect();
                (self.scope.resolve(&path)?, &steps[path.len() - 1..])
            }
            _ => (self.bind(root)?, steps),
        };
        for step in steps {
            value = match step {
                _ if let Some(name) = name(step) => field(value, &name.value)?,
                AccessExpr::Subscript(Subscript::Index { index }) => {
                    item(value, self.bind(index)?)?
                }
                other => return Err(SqlError::new(format!("{other} is not supported"))),
            };
        }
        Ok(value)
    }
}

fn item(value: Expression, index: Expression) -> Result<Expression, SqlError> {
    match value.kind.clone() {
        Type::Array(element) => Ok(Expression::call(
            &functions::ITEM,
            vec![value, argument(index, ArgumentKind::Whole)?],
            *element,
        )),
        Type::Map(entry) => {
            let key = common([&entry[0], &index.kind])?;
            let map = convert(value, &Type::Map(Box::new([key.clone(), entry[1].clone()])));
            Ok(Expression::call(
                &functions::MAP_ITEM,
                vec![map, convert(index, &key)],
                entry[1].clone(),
            ))
        }
        kind => Err(SqlError::new(format!("[…] needs an array or a map, not {kind}"))),
    }
}

/// The type of a part for values of these types.
fn common<'a>(kinds: impl IntoIterator<Item = &'a Type>) -> Result<Type, SqlError> {
    let kind = kinds.into_iter().try_fold(Type::Null, |kind, other| {
        kind.common(other).ok_or_else(|| no_common_type(&kind, other))
    })?;
    // `ROW(x, x)` in each of some subqueries would double the size each time.
    if TYPE_PARTS_MAX < size(&kind) {
        return Err(SqlError::new(format!("a nested type has more than {TYPE_PARTS_MAX} parts")));
    }
    Ok(if kind.is_text() { STRING } else { kind })
}

fn size(kind: &Type) -> usize {
    1 + kind.parts().into_iter().flatten().map(size).sum::<usize>()
}

fn array_of(element: Type) -> Type {
    Type::Array(Box::new(element))
}

/// A call whose arguments are converted to their common type, which is also that of the result.
fn of_alike(function: &'static Function, values: &[Expression]) -> Result<Expression, SqlError> {
    let kind = common(values.iter().map(|it| &it.kind))?;
    Ok(Expression::call(
        function,
        values.iter().map(|it| convert(it.clone(), &kind)).collect(),
        kind,
    ))
}

/// Calls a function of arrays or maps. Returns `None` if there is none with this name for these arguments.
pub(super) fn collection_function(
    name: &str,
    values: &[Expression],
) -> Result<Option<Expression>, SqlError> {
    let call = |function, kind| Expression::call(function, values.to_vec(), kind);
    let text = |value: &Expression| argument(value.clone(), ArgumentKind::Text);
    Ok(Some(match (name, values) {
        ("ARRAY", [_, ..]) => {
            let elements = of_alike(&functions::CONSTRUCT, values)?;
            Expression { kind: array_of(elements.kind), ..elements }
        }
        ("ROW", [_, ..]) => {
            let field =
                |(at, it): (usize, &Expression)| Ok((format!("EXPR${at}"), common([&it.kind])?));
            call(
                &functions::CONSTRUCT,
                Type::Row(values.iter().enumerate().map(field).collect::<Result<_, SqlError>>()?),
            )
        }
        ("MAP", [_, _, ..]) if values.len().is_multiple_of(2) => {
            let kind = |first| common(values.iter().skip(first).step_by(2).map(|it| &it.kind));
            let entry = [kind(0)?, kind(1)?];
            let parts =
                values.iter().zip(entry.iter().cycle()).map(|(it, kind)| convert(it.clone(), kind));
            Expression::call(&functions::MAP, parts.collect(), Type::Map(Box::new(entry)))
        }
        ("SPLIT", [value, separator]) => Expression::call(
            &functions::SPLIT,
            vec![text(value)?, text(separator)?],
            array_of(STRING),
        ),
        ("STR_TO_MAP", [_] | [_, _, _]) => {
            let values = values.iter().map(text).chain([",", "="].map(|it| Ok(text_literal(it))));
            Expression::call(
                &functions::STR_TO_MAP,
                values.take(3).collect::<Result<_, SqlError>>()?,
                Type::Map(Box::new([STRING; 2])),
            )
        }
        (_, [Expression { kind: Type::Array(element), .. }, ..]) => {
            return array_function(name, values, element);
        }
        (_, [Expression { kind: Type::Map(entry), .. }, rest @ ..]) => match (name, rest) {
            ("CARDINALITY", []) => {
                let parts = call(&functions::COUNT_PARTS, Type::BigInt);
                Expression::call(&number::DIVIDE, vec![parts, long(2)], Type::Integer)
            }
            ("MAP_KEYS", []) => call(&functions::MAP_KEYS, array_of(entry[0].clone())),
            ("MAP_VALUES", []) => call(&functions::MAP_VALUES, array_of(entry[1].clone())),
            ("MAP_ENTRIES", []) => {
                let fields = ["key", "value"].map(str::to_owned).into_iter().zip((**entry).clone());
                call(&functions::MAP_ENTRIES, array_of(Type::Row(fields.collect())))
            }
            ("MAP_UNION", _) => of_alike(&functions::MAP_UNION, values)?,
            _ => return Ok(None),
        },
        _ => return Ok(None),
    }))
}

fn array_function(
    name: &str,
    values: &[Expression],
    element: &Type,
) -> Result<Option<Expression>, SqlError> {
    let array = &values[0];
    let call = |function, kind: &Type| Expression::call(function, values.to_vec(), kind.clone());
    let with_options = |function, options: Vec<Expression>, kind: &Type| {
        Expression::call(function, [vec![array.clone()], options].concat(), kind.clone())
    };
    let all_of = |kind| {
        values[1..]
            .iter()
            .map(|it| argument(it.clone(), kind))
            .collect::<Result<Vec<_>, SqlError>>()
    };
    // The result is an array unless `kind` says otherwise.
    let with_element = |function, kind: Option<Type>| {
        let element = common([element, &values[1].kind])?;
        let values = vec![
            convert(array.clone(), &array_of(element.clone())),
            convert(values[1].clone(), &element),
        ];
        Ok::<_, SqlError>(Expression::call(
            function,
            values,
            kind.unwrap_or_else(|| array_of(element)),
        ))
    };
    Ok(Some(match (name, &values[1..]) {
        ("CARDINALITY", []) => call(&functions::COUNT_PARTS, &Type::Integer),
        ("ELEMENT", []) => call(&functions::ELEMENT, element),
        ("ARRAY_MIN", []) if !element.is_nested() => call(&functions::ARRAY_MIN, element),
        ("ARRAY_MAX", []) if !element.is_nested() => call(&functions::ARRAY_MAX, element),
        ("ARRAY_DISTINCT", []) => call(&functions::ARRAY_DISTINCT, &array.kind),
        ("ARRAY_REVERSE", []) => call(&functions::ARRAY_REVERSE, &array.kind),
        ("ARRAY_CONTAINS", [_]) => with_element(&functions::ARRAY_CONTAINS, Some(Type::Boolean))?,
        ("ARRAY_POSITION", [_]) => with_element(&functions::ARRAY_POSITION, Some(Type::Integer))?,
        ("ARRAY_REMOVE", [_]) => with_element(&functions::ARRAY_REMOVE, None)?,
        ("ARRAY_APPEND", [_]) => with_element(&functions::ARRAY_APPEND, None)?,
        ("ARRAY_PREPEND", [_]) => with_element(&functions::ARRAY_PREPEND, None)?,
        ("ARRAY_UNION", [_]) => of_alike(&functions::ARRAY_UNION, values)?,
        ("ARRAY_INTERSECT", [_]) => of_alike(&functions::ARRAY_INTERSECT, values)?,
        ("ARRAY_EXCEPT", [_]) => of_alike(&functions::ARRAY_EXCEPT, values)?,
        ("ARRAY_CONCAT", _) => of_alike(&functions::ARRAY_CONCAT, values)?,
        ("ARRAY_SLICE", [_] | [_, _]) => {
            let mut limits = all_of(ArgumentKind::Whole)?;
            limits.resize(2, long(-1));
            with_options(&functions::ARRAY_SLICE, limits, &array.kind)
        }
        ("ARRAY_SORT", options @ ([] | [_] | [_, _])) if !element.is_nested() => {
            let is_ascending = options
                .first()
                .map_or(Ok(boolean_literal(true)), |it| boolean(it.clone(), name))?;
            let nulls_first =
                options.get(1).map_or(Ok(is_ascending.clone()), |it| boolean(it.clone(), name))?;
            with_options(&functions::ARRAY_SORT, vec![is_ascending, nulls_first], &array.kind)
        }
        ("ARRAY_JOIN", [_] | [_, _]) if element.is_text() => {
            with_options(&functions::ARRAY_JOIN, all_of(ArgumentKind::Text)?, &STRING)
        }
        ("MAP_FROM_ARRAYS", [Expression { kind: Type::Array(value), .. }]) => call(
            &functions::MAP_FROM_ARRAYS,
            &Type::Map(Box::new([element.clone(), (**value).clone()])),
        ),
        _ => return Ok(None),
    }))
}
