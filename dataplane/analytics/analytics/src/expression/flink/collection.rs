//! Functions of arrays, maps and rows. The planner gives their elements one type.

use std::collections::HashSet;

use super::regex::JavaPatterns;
use crate::expression::text::limited;
use crate::expression::{Fault, Function};
use crate::nested::{append, decode, encode, encode_map, order, parts};
use crate::rows::Scalar::{self, Boolean, Bytes, Long, Null, Text};
use crate::rows::scalar;
use crate::types::Type;

/// Defines functions of single values. The result is NULL if the arguments do not match the pattern.
macro_rules! scalar_functions {
    ($($(#[$comment:meta])* $constant:ident($arguments:pat) => $body:expr;)*) => {$(
        $(#[$comment])*
        pub(crate) static $constant: Function = Function {
            name: stringify!($constant),
            run: |arguments| {
                arguments.collect_scalars(|values| match values {
                    $arguments => Ok($body),
                    #[allow(unreachable_patterns, reason = "some functions take any values")]
                    _ => Ok(Scalar::Null),
                })
            },
        };
    )*};
}

scalar_functions! {
    /// An array or a row.
    CONSTRUCT(values) => encode(values);
    /// A row that is NULL if all its fields are.
    ROW_OF_MEMBERS(values) => if values.iter().all(|it| *it == Null) { Null } else { encode(values) };
    MAP(values) => encode_map(values);
    /// An element or a field, from 1.
    ITEM([Bytes(array), Long(at @ 1..)]) => usize::try_from(at - 1).ok().and_then(|at| decode(array).nth(at)).unwrap_or(Null);
    MAP_ITEM([Bytes(map), key]) => entries(map).find(|[known, _]| known == key && *key != Null).map_or(Null, |[_, value]| value);
    /// The number of parts.
    COUNT_PARTS([Bytes(value)]) => Long(decode(value).count() as i64);
    ELEMENT([Bytes(array)]) => match &decode(array).take(2).collect::<Vec<Scalar>>()[..] {
        [] => Null,
        [only] => only.clone(),
        _ => return Err(Fault::new("ELEMENT needs an array with at most one element")),
    };
    ARRAY_CONTAINS([Bytes(array), wanted]) => Boolean(decode(array).any(|it| it == *wanted));
    ARRAY_POSITION([Bytes(array), wanted]) => match wanted {
        Null => Null,
        _ => Long(decode(array).position(|it| it == *wanted).map_or(0, |at| at as i64 + 1)),
    };
    ARRAY_REMOVE([Bytes(array), unwanted]) => collect(decode(array).filter(|it| it != unwanted));
    ARRAY_APPEND([Bytes(array), value]) => collect(decode(array).chain([value.clone()]));
    ARRAY_PREPEND([Bytes(array), value]) => collect([value.clone()].into_iter().chain(decode(array)));
    ARRAY_REVERSE([Bytes(array)]) => encode(decode(array).collect::<Vec<Scalar>>().iter().rev());
    ARRAY_DISTINCT([Bytes(array)]) => distinct(decode(array));
    ARRAY_UNION([Bytes(one), Bytes(other)]) => distinct(decode(one).chain(decode(other)));
    ARRAY_INTERSECT([Bytes(one), Bytes(other)]) => chosen_by_presence(one, other, true);
    ARRAY_EXCEPT([Bytes(one), Bytes(other)]) => chosen_by_presence(one, other, false);
    ARRAY_CONCAT(arrays) => joined(arrays).map_or(Null, |all| encode(&all));
    /// Positions below 0 count from the end, and both ends are included.
    ARRAY_SLICE([Bytes(array), Long(start), Long(end)]) => {
        let count = decode(array).count() as i64;
        let [start, end] = [*start, *end].map(|at| if at < 0 { at + count + 1 } else { at }.max(1));
        collect(decode(array).zip(1..).filter(|(_, at)| (start..=end).contains(at)).map(|it| it.0))
    };
    ARRAY_SORT([Bytes(array), Boolean(is_ascending), Boolean(nulls_first)]) => {
        let (nulls, mut values): (Vec<Scalar>, Vec<Scalar>) = sorted(array).into_iter().partition(|it| *it == Null);
        if !is_ascending {
            values.reverse();
        }
        encode(&if *nulls_first { [nulls, values] } else { [values, nulls] }.concat())
    };
    ARRAY_MIN([Bytes(array)]) => decode(array).filter(|it| *it != Null).min_by(order).unwrap_or(Null);
    ARRAY_MAX([Bytes(array)]) => decode(array).max_by(order).unwrap_or(Null);
    /// A third argument stands for NULL, which is otherwise skipped.
    ARRAY_JOIN([Bytes(array), Text(separator), replacement @ ..]) => {
        if replacement == [Null] {
            return Ok(Null);
        }
        let mut out = String::new();
        let values = decode(array).map(|it| if it == Null { replacement.first().cloned().unwrap_or(Null) } else { it });
        for (at, text) in values.filter_map(|it| if let Text(text) = it { Some(text) } else { None }).enumerate() {
            out = limited(out + if at == 0 { "" } else { separator } + &text)?;
        }
        Text(out)
    };
    SPLIT([Text(text), Text(separator)]) => match separator.as_str() {
        "" => collect(text.chars().map(|it| Text(it.into()))),
        _ if text.is_empty() => encode([]),
        _ => collect(text.split(separator).map(|it| Text(it.into()))),
    };
    /// The multiset of an array, which is empty for NULL.
    COUNT_ELEMENTS([array]) => {
        let mut values = parts(array).unwrap_or_default();
        values.sort_by(order);
        collect(values.chunk_by(Scalar::eq).flat_map(|same| [same[0].clone(), Long(same.len() as i64)]))
    };
    MAP_KEYS([Bytes(map)]) => collect(entries(map).map(|[key, _]| key));
    MAP_VALUES([Bytes(map)]) => collect(entries(map).map(|[_, value]| value));
    MAP_ENTRIES([Bytes(map)]) => collect(entries(map).map(|entry| encode(&entry)));
    MAP_UNION(maps) => joined(maps).map_or(Null, |all| encode_map(&all));
    MAP_FROM_ARRAYS([Bytes(keys), Bytes(values)]) => {
        if decode(keys).count() != decode(values).count() {
            return Err(Fault::new("MAP_FROM_ARRAYS needs as many values as keys"));
        }
        encode_map(&decode(keys).zip(decode(values)).flat_map(<[Scalar; 2]>::from).collect::<Vec<Scalar>>())
    };
    /// Both separators are regular expressions.
    STR_TO_MAP([Text(text), Text(between_entries), Text(before_value)]) => {
        let mut patterns = [(); 2].map(|()| JavaPatterns::default());
        let mut entries = patterns[0].get(between_entries, text)?.split(text).collect::<Result<Vec<&str>, _>>()?;
        while entries.pop_if(|it| it.is_empty()).is_some() {}
        let mut all = Vec::new();
        for entry in entries {
            all.extend(match patterns[1].get(before_value, entry)?.find(entry)? {
                Some(found) => [Text(entry[..found.start()].into()), Text(entry[found.end()..].into())],
                None => [Text(entry.into()), Null],
            });
        }
        encode_map(&all)
    };
}

fn collect(values: impl Iterator<Item = Scalar>) -> Scalar {
    Bytes(values.fold(Vec::new(), |bytes, value| append(bytes, &value)))
}

fn entries(map: &[u8]) -> impl Iterator<Item = [Scalar; 2]> {
    let mut parts = decode(map);
    std::iter::from_fn(move || Some([parts.next()?, parts.next()?]))
}

fn sorted(array: &[u8]) -> Vec<Scalar> {
    let mut values: Vec<Scalar> = decode(array).collect();
    values.sort_by(order);
    values
}

/// The first of equal values.
fn distinct(values: impl Iterator<Item = Scalar>) -> Scalar {
    let mut seen = HashSet::new();
    collect(values.filter(|it| seen.insert(append(Vec::new(), it))))
}

/// The different elements of an array that another one has, or lacks.
fn chosen_by_presence(array: &[u8], other: &[u8], is_present: bool) -> Scalar {
    let others = sorted(other);
    distinct(
        decode(array)
            .filter(|it| others.binary_search_by(|known| order(known, it)).is_ok() == is_present),
    )
}

/// The parts of all values. `None` if a value is NULL.
fn joined(values: &[Scalar]) -> Option<Vec<Scalar>> {
    Some(values.iter().map(parts).collect::<Option<Vec<_>>>()?.concat())
}

/// `(value, flags)`: fails for NULL in a part whose flag is `1`. The first flag is for the value, and those of each part follow.
pub(crate) static REQUIRE_PARTS: Function = Function {
    name: "REQUIRE_PARTS",
    run: |arguments| {
        let flags = arguments.texts(1).get(0).unwrap_or_default().as_bytes();
        let values = arguments.array(0);
        match (0..values.len()).all(|row| has_parts(&scalar(values, row), arguments.kind, flags)) {
            true => Ok(values.slice(0, values.len())),
            false => Err(Fault::new("a result has NULL where the type of its column has NOT NULL")),
        }
    },
};

fn has_parts(value: &Scalar, kind: &Type, flags: &[u8]) -> bool {
    fn flag_count(kind: &Type) -> usize {
        1 + kind.parts().into_iter().flatten().map(flag_count).sum::<usize>()
    }
    let (Scalar::Bytes(bytes), Some(kinds)) = (value, kind.parts()) else {
        return *value != Scalar::Null || flags[0] == b'0';
    };
    let parts = kinds.into_iter().scan(1, |start, kind| {
        Some((kind, &flags[std::mem::replace(start, *start + flag_count(kind))..]))
    });
    let mut parts = decode(bytes).zip(parts.cycle());
    parts.all(|(part, (kind, flags))| has_parts(&part, kind, flags))
}
