//! Functions that the library implements only for its own values, or without limits.

use std::cell::Cell;
use std::cmp::Ordering::{Equal, Greater, Less};

use jaq_core::native::{self, bome, unary, v};
use jaq_core::{Bind, Cv, DataT, Exn, ValT as _, ValX, ValXs};
use jaq_json::Num;
use jaq_std::ValT as _;
use model::UnixMillis;

use super::errors::{about, about_both, cannot_index};
use super::pattern::{self, Wanted};
use super::value::{Error, STRING_BYTES_MAX, Value, ValueR, change_paths, remove_paths, text};
use super::{Function, Language, formats, meter, parse, strings, time};

/// The functions of the library that are replaced.
const REPLACED: [&str; 27] = [
    "ascii_downcase",
    "ascii_upcase",
    "debug_empty",
    "decode_base64",
    "encode_uri",
    "endswith",
    "env",
    "explode",
    "halt",
    "key_values",
    "keys_unsorted",
    "localtime",
    "ltrimstr",
    "matches",
    "now",
    "path_value",
    "range",
    "reverse",
    "rtrimstr",
    "split_",
    "split_matches",
    "startswith",
    "stderr_empty",
    "strflocaltime",
    "strptime",
    "todateiso8601",
    "utf8bytelength",
];
/// Functions of the library that get other names. `language.jq` calls them after it has checked their input.
const GUARDED: [(&str, &str); 12] = [
    ("error_empty", "unguarded_error"),
    ("fromdateiso8601", "unguarded_fromdateiso8601"),
    ("gmtime", "unguarded_gmtime"),
    ("group_by", "unguarded_group_by"),
    ("implode", "unguarded_implode"),
    ("jn", "unguarded_jn"),
    ("limit", "unguarded_limit"),
    ("mktime", "unguarded_mktime"),
    ("sort", "unguarded_sort"),
    ("sort_by", "unguarded_sort_by"),
    ("strftime", "unguarded_strftime"),
    ("yn", "unguarded_yn"),
];
/// The prefix of these names.
pub(super) const UNGUARDED: &str = "unguarded_";

thread_local! {
    static NOW: Cell<UnixMillis> = const { Cell::new(UnixMillis(0)) };
}

/// Sets the result of `now`.
pub(super) fn set_now(time: UnixMillis) {
    NOW.set(time);
}

/// Returns all native functions.
pub(super) fn all() -> impl Iterator<Item = native::Fun<Language>> {
    let guarded = |name| GUARDED.iter().find(|it| it.0 == name).map_or(name, |it| it.1);
    let library = jaq_core::funs().chain(jaq_std::funs());
    library
        .filter(|(name, ..)| !REPLACED.contains(name))
        .map(move |(name, arguments, function)| (guarded(name), arguments, function))
        .chain(own())
}

fn own() -> impl Iterator<Item = native::Fun<Language>> {
    let functions: [Function; 26] = [
        ("null", v(0), |_| bome(Ok(Value::Null))),
        ("true", v(0), |_| bome(Ok(Value::from(true)))),
        ("false", v(0), |_| bome(Ok(Value::from(false)))),
        ("type", v(0), |cv| bome(Ok(Value::text(cv.1.type_name())))),
        ("now", v(0), |_| bome(Ok(now()))),
        ("unguarded_nan", v(0), |_| bome(Ok(Value::from(f64::NAN)))),
        ("unguarded_problem", v(1), |cv| unary(cv, |it, problem| Err(problem_with(&it, &problem)))),
        ("fromjson", v(0), |cv| bome(from_json(&cv.1))),
        ("tojson", v(0), |cv| bome(Ok(text::to_json(&cv.1)))),
        ("tobytes", v(0), |cv| bome(to_bytes(&cv.1))),
        ("length", v(0), |cv| bome(length(&cv.1))),
        ("keys_unsorted", v(0), |cv| bome(keys(cv.1))),
        ("contains", v(1), |cv| unary(cv, |it, part| contained(&it, &part))),
        ("has", v(1), |cv| unary(cv, |it, key| has(&it, &key))),
        ("indices", v(1), |cv| unary(cv, |it, of| indices(&it, &of))),
        ("bsearch", v(1), |cv| unary(cv, |it, of| search(it, &of))),
        ("strptime", v(1), |cv| unary(cv, |it, format| parse_time(&it, &format))),
        ("unguarded_uri", v(0), |cv| bome(formats::uri(&cv.1))),
        ("unguarded_base64d", v(0), |cv| bome(formats::from_base64(&cv.1))),
        ("range", v(3), |mut cv| {
            let by = cv.0.pop_var();
            let to = cv.0.pop_var();
            let from = cv.0.pop_var();
            range(from, to, by)
        }),
        ("delpaths", v(1), |cv| unary(cv, |it, paths| remove_paths(it, &paths))),
        ("unguarded_change", [Bind::Var(()), Bind::Fun(())].into(), change),
        ("unguarded_add_each", v(1), add_each),
        ("unguarded_matches", v(2), |cv| bome(pattern::run(cv, Wanted::Matches))),
        ("unguarded_test", v(2), |cv| bome(pattern::run(cv, Wanted::Any))),
        ("unguarded_split", v(2), |cv| bome(pattern::run(cv, Wanted::AllText))),
    ];
    functions.into_iter().chain(strings::all()).map(native::run::<Language>)
}

/// Changes the values at the paths in the first argument with the second argument.
fn change(mut cv: Cv<'_, Language>) -> ValXs<'_, <Language as DataT>::V<'_>> {
    let ((change, context), paths) = (cv.0.pop_fun(), cv.0.pop_var());
    let changed = change_paths(cv.1, &paths, |before| {
        change.run((context.clone(), before)).next().transpose()
    });
    Box::new(std::iter::once(changed))
}

/// Adds each item of the argument to the input. The last addition can change the input in place.
fn add_each(mut cv: Cv<'_, Language>) -> ValXs<'_, <Language as DataT>::V<'_>> {
    let items = Vec::from_iter(cv.0.pop_var().values());
    let sums = std::iter::repeat_n(cv.1, items.len()).zip(items);
    Box::new(sums.map(|(input, item)| Ok((input + item?)?)))
}

fn problem_with(value: &Value, problem: &Value) -> Error {
    about(value, String::from_utf8_lossy(problem.as_text().unwrap_or_default()))
}

/// Returns the time when the record arrived, so that a repeated run has the same result.
#[expect(clippy::cast_precision_loss, reason = "exact for the next 280,000 years")]
fn now() -> Value {
    Value::from(NOW.get().0 as f64 / 1_000.0)
}

fn parse_time(value: &Value, format: &Value) -> ValueR {
    let (Some(text), Some(format)) = (value.as_text(), format.as_text()) else {
        return Err(Error::str("strptime/1 requires string inputs and arguments"));
    };
    time::parse(&String::from_utf8_lossy(text), &String::from_utf8_lossy(format))
}

fn keys(value: Value) -> ValueR {
    if !matches!(value, Value::Arr(_) | Value::Obj(_)) {
        return Err(about(&value, "has no keys"));
    }
    value.key_values().map(|it| it.map(|(key, _)| key)).collect()
}

fn has(value: &Value, key: &Value) -> ValueR {
    match (value, key) {
        (Value::Obj(object), Value::Str(_)) => Ok(object.field(key).is_some().into()),
        (Value::Arr(array), Value::Num(_)) => {
            let len = Value::from(array.items().len());
            Ok((*key < len && Value::from(0_usize) <= *key).into())
        }
        (value, key) => {
            let (value, key) = (value.type_name(), key.type_name());
            Err(Error::str(format_args!("Cannot check whether {value} has a {key} key")))
        }
    }
}

fn indices(value: &Value, of: &Value) -> ValueR {
    match value {
        Value::Null => Ok(Value::Null),
        value => Ok(value.indices(of)?.into_iter().map(Value::from).collect()),
    }
}

fn from_json(value: &Value) -> ValueR {
    let text = value.try_as_utf8_bytes()?;
    meter::read(text.len() * 4);
    parse(text).map(Value::take).map_err(Error::str)
}

fn to_bytes(value: &Value) -> ValueR {
    fn put(value: &Value, out: &mut Vec<u8>) -> Result<(), Error> {
        meter::work(4);
        match value {
            Value::Num(number) if let Some(Ok(byte)) = number.as_isize().map(u8::try_from) => {
                out.push(byte);
            }
            Value::Str(string) => {
                if STRING_BYTES_MAX - out.len() < string.bytes().len() {
                    meter::stop("the program makes a string that is too long");
                }
                meter::copy(string.bytes().len());
                out.extend_from_slice(string.bytes());
            }
            Value::Arr(array) => array.items().iter().try_for_each(|item| put(item, out))?,
            it => return Err(Error::str(format_args!("cannot convert {it} to bytes"))),
        }
        Ok(())
    }
    let mut out = Vec::new();
    put(value, &mut out)?;
    Ok(Value::string(&out, false))
}

fn length(value: &Value) -> ValueR {
    match value {
        Value::Null => Ok(Value::from(0_usize)),
        Value::Bool(_) => Err(about(value, "has no length")),
        Value::Num(number) => Ok(Value::Num(number_length(number))),
        Value::Str(string) if string.is_text() => {
            meter::read(string.bytes().len());
            Ok(Value::from(text::char_starts(string.bytes()).count()))
        }
        Value::Str(string) => Ok(Value::from(string.bytes().len())),
        Value::Arr(array) => Ok(Value::from(array.items().len())),
        Value::Obj(object) => Ok(Value::from(object.fields().count())),
    }
}

fn number_length(number: &Num) -> Num {
    match number {
        Num::Dec(digits) => number_length(&Num::from_dec_str(digits)),
        Num::Float(number) => Num::Float(number.abs()),
        number if number < &Num::Int(0) => -number.clone(),
        number => number.clone(),
    }
}

fn contained(value: &Value, part: &Value) -> ValueR {
    if value.type_name() != part.type_name() {
        return Err(about_both(value, part, "cannot have their containment checked"));
    }
    Ok(contains(value, part).into())
}

/// True when `value` contains `part`: a string as a substring, an array or an object with all of its items or
/// fields.
fn contains(value: &Value, part: &Value) -> bool {
    meter::work(2);
    match (value, part) {
        (Value::Str(it), Value::Str(part)) if it.is_text() == part.is_text() => {
            meter::read(it.bytes().len() + part.bytes().len());
            memchr::memmem::find(it.bytes(), part.bytes()).is_some()
        }
        (Value::Arr(it), Value::Arr(part)) => {
            part.items().iter().all(|part| it.items().iter().any(|it| contains(it, part)))
        }
        (Value::Obj(it), Value::Obj(part)) => part
            .fields()
            .all(|(name, part)| it.field(name).is_some_and(|value| contains(value, part))),
        (it, part) => it == part,
    }
}

impl Value {
    /// Returns the positions of `of`, which is a substring, a part of an array, or an item of an array.
    pub(super) fn indices(&self, of: &Value) -> Result<Vec<usize>, Error> {
        match (self, of) {
            (Value::Str(it), Value::Str(of)) if it.is_text() == of.is_text() => {
                let (it, of, is_text) = (it.bytes(), of.bytes(), it.is_text());
                if of.is_empty() {
                    return Ok(Vec::new());
                }
                meter::read(it.len());
                let is_here = |at: usize| {
                    meter::copy(of.len());
                    it[at..].starts_with(of)
                };
                if is_text {
                    let starts = text::char_starts(it).enumerate();
                    return Ok(starts.filter(|(_, at)| is_here(*at)).map(|(n, _)| n).collect());
                }
                Ok((0..it.len()).filter(|at| is_here(*at)).collect())
            }
            (Value::Arr(it), Value::Arr(of)) => {
                let of = of.items();
                if of.is_empty() {
                    return Ok(Vec::new());
                }
                let windows = it.items().windows(of.len()).enumerate();
                Ok(windows.filter(|(_, it)| *it == of).map(|(index, _)| index).collect())
            }
            (Value::Arr(it), of) => {
                let items = it.items().iter().enumerate();
                Ok(items.filter(|(_, it)| *it == of).map(|(index, _)| index).collect())
            }
            (it, of) => Err(cannot_index(it, of)),
        }
    }
}

/// Returns the position of `of` in a sorted array. A negative number contains the position where it would be
/// inserted.
fn search(value: Value, of: &Value) -> ValueR {
    let Value::Arr(array) = value else {
        return Err(Error::typ(value, "array"));
    };
    Ok(match array.items().binary_search(of) {
        Ok(at) => Value::from(at),
        Err(at) => (Value::from(-1_isize) - Value::from(at))?,
    })
}

/// Returns the values from `from` to `to`, without `to` itself, in steps of `by`.
fn range<'a>(from: Value, to: Value, by: Value) -> ValXs<'a, Value> {
    if [&from, &to, &by].into_iter().any(|it| !matches!(it, Value::Num(_))) {
        return bome(Err(Error::str("Range bounds must be numeric")));
    }
    let direction = by.cmp(&Value::from(0_isize));
    let mut next = Some(Ok(from));
    Box::new(std::iter::from_fn(move || -> Option<ValX<'a, Value>> {
        meter::work(meter::STEP);
        meter::generate();
        let here: Value = match next.take()? {
            Ok(here) => here,
            Err(error) => return Some(Err(Exn::from(error))),
        };
        let more = match direction {
            Greater => here < to,
            Less => to < here,
            Equal => false,
        };
        if !more {
            return None;
        }
        next = Some(here.clone() + by.clone());
        Some(Ok(here))
    }))
}
