//! Reads and changes the parts of values.

use std::rc::Rc;

use jaq_core::box_iter::{BoxIter, box_once};
use jaq_core::path::Opt;
use jaq_core::val::Range;
use jaq_core::{Exn, ValT};
use jaq_json::Num;

use super::super::errors::{cannot_index, cannot_iterate};
use super::super::meter;
use super::{
    Allocation, Arr, Error, ITEM_BYTES, NUMBER_BYTES_MAX, Obj, Str, Value, ValueR, ValueX, float,
    text,
};

impl ValT for Value {
    fn from_num(digits: &str) -> ValueR {
        let integer = (digits.len() <= NUMBER_BYTES_MAX).then(|| Num::from_str_radix(digits, 10));
        let float = || Num::Float(digits.parse().unwrap_or(f64::INFINITY));
        Ok(Value::number(integer.flatten().unwrap_or_else(float)))
    }

    fn from_map<I: IntoIterator<Item = (Value, Value)>>(fields: I) -> ValueR {
        let check = |(name, value): (Value, Value)| {
            if name.as_text().is_none() {
                let name = name.described();
                return Err(Error::str(format_args!("Cannot use {name} as object key")));
            }
            Ok((name, value))
        };
        fields.into_iter().map(check).collect()
    }

    fn key_values(self) -> BoxIter<'static, Result<(Value, Value), Error>> {
        meter::work(16);
        match self {
            Value::Arr(array) => {
                let items = items(array).enumerate();
                Box::new(items.map(|(index, item)| Ok((Value::from(index), item))))
            }
            Value::Obj(object) => Box::new(fields(object).map(Ok)),
            it => box_once(Err(cannot_iterate(&it))),
        }
    }

    fn values(self) -> Box<dyn Iterator<Item = ValueR>> {
        meter::work(16);
        match self {
            Value::Arr(array) => Box::new(items(array).map(Ok)),
            Value::Obj(object) => Box::new(fields(object).map(|(_, value)| Ok(value))),
            it => box_once(Err(cannot_iterate(&it))),
        }
    }

    fn index(self, index: &Value) -> ValueR {
        meter::work(16);
        match (&self, index) {
            (Value::Null, Value::Null | Value::Str(_) | Value::Num(_)) => Ok(Value::Null),
            (Value::Obj(object), Value::Str(_)) => {
                Ok(object.fields.get(index).cloned().unwrap_or_default())
            }
            (Value::Arr(array), Value::Num(number)) => {
                let at = Position::new(number).and_then(|at| at.within(array.items.len()));
                Ok(at.map(|at| array.items[at].clone()).unwrap_or_default())
            }
            (Value::Arr(_), Value::Arr(_)) => {
                Ok(self.indices(index)?.into_iter().map(Value::from).collect())
            }
            (Value::Null | Value::Str(_) | Value::Arr(_), Value::Obj(range)) => {
                self.range(named_range(range))
            }
            _ => Err(cannot_index(&self, index)),
        }
    }

    fn range(self, range: Range<&Value>) -> ValueR {
        meter::work(16);
        match self {
            Value::Null => Ok(Value::Null),
            Value::Str(string) => {
                let (start, end) = string_range(&string, &range)?;
                Ok(Value::string(&string.bytes[start..end], string.is_text))
            }
            Value::Arr(array) => {
                let (start, end) = bounds(&range, array.items.len())?;
                Ok(array.items[start..end].iter().map(Value::share).collect())
            }
            it => Err(cannot_index(&it, &Value::from_iter([(Value::text("start"), Value::Null)]))),
        }
    }

    // The parser translates assignments to `change_paths`, so the interpreter never calls the next three methods.

    fn map_values<'a, I: Iterator<Item = ValueX<'a>>>(
        self,
        _: Opt,
        _: impl Fn(Value) -> I,
    ) -> ValueX<'a> {
        Err(Exn::from(Error::str("cannot be updated in place")))
    }

    fn map_index<'a, I: Iterator<Item = ValueX<'a>>>(
        self,
        _: &Value,
        _: Opt,
        _: impl Fn(Value) -> I,
    ) -> ValueX<'a> {
        Err(Exn::from(Error::str("cannot be updated in place")))
    }

    fn map_range<'a, I: Iterator<Item = ValueX<'a>>>(
        self,
        _: Range<&Value>,
        _: Opt,
        _: impl Fn(Value) -> I,
    ) -> ValueX<'a> {
        Err(Exn::from(Error::str("cannot be updated in place")))
    }

    fn as_bool(&self) -> bool {
        !matches!(self, Value::Null | Value::Bool(false))
    }

    fn into_string(self) -> Value {
        match self {
            Value::Str(string) if string.is_text => Value::Str(string),
            Value::Str(string) => Value::string(&string.bytes, true),
            it => text::to_json(&it),
        }
    }
}

impl jaq_std::ValT for Value {
    fn into_seq<S: FromIterator<Value>>(self) -> Result<S, Value> {
        match self {
            Value::Arr(array) => {
                meter::work(array.items.len());
                // The memory of the new list is counted only during the conversion. The list exists for a short
                // time.
                let _allocation = Allocation::new(array.items.len() * ITEM_BYTES);
                Ok(items(array).collect())
            }
            it => Err(it),
        }
    }

    fn is_int(&self) -> bool {
        matches!(self, Value::Num(Num::Int(_) | Num::BigInt(_)))
    }

    fn as_isize(&self) -> Option<isize> {
        match self {
            Value::Num(number) => number.as_isize(),
            _ => None,
        }
    }

    fn as_f64(&self) -> Option<f64> {
        match self {
            Value::Num(number) => Some(float(number)),
            _ => None,
        }
    }

    fn is_utf8_str(&self) -> bool {
        matches!(self, Value::Str(string) if string.is_text)
    }

    fn as_bytes(&self) -> Option<&[u8]> {
        match self {
            Value::Str(string) => {
                // The caller reads the whole string.
                meter::read(string.bytes.len());
                Some(&string.bytes)
            }
            _ => None,
        }
    }

    /// Copies the part. A slice would keep the whole string in memory.
    fn as_sub_str(&self, part: &[u8]) -> Value {
        Value::string(part, jaq_std::ValT::is_utf8_str(self))
    }

    fn from_utf8_bytes(bytes: impl AsRef<[u8]> + Send + 'static) -> Value {
        Value::string(bytes.as_ref(), true)
    }
}

/// Changes the values at `paths`, one after the other. Values for which `change` returns `None` are removed at the
/// end, so that the other paths stay valid.
pub(in super::super) fn change_paths<'a>(
    mut value: Value,
    paths: &Value,
    mut change: impl FnMut(Value) -> Result<Option<Value>, Exn<'a, Value>>,
) -> ValueX<'a> {
    let mut removed = Vec::new();
    for path in path_list(paths)? {
        let changed = change_path(value, path.items(), &mut |before| {
            let after = change(before)?;
            if after.is_none() {
                removed.push(path);
            }
            Ok(after)
        });
        value = changed?.unwrap_or_default();
    }
    Ok(remove(value, removed)?)
}

/// Removes the values at `paths`.
pub(in super::super) fn remove_paths(value: Value, paths: &Value) -> ValueR {
    remove(value, path_list(paths)?)
}

fn path_list<'a>(paths: &'a Value) -> Result<Vec<&'a Arr>, Error> {
    let Value::Arr(paths) = paths else {
        return Err(Error::str("Paths must be specified as an array"));
    };
    let path = |path: &'a Value| match path {
        Value::Arr(path) => Ok(&**path),
        _ => Err(Error::str("Path must be specified as an array")),
    };
    paths.items.iter().map(path).collect()
}

type Change<'c, 'a> = &'c mut dyn FnMut(Value) -> Result<Option<Value>, Exn<'a, Value>>;

/// Changes the value at `path`, and creates the arrays and objects that lead to it. Returns `None` if there is
/// nothing at `path`, and `change` returns nothing.
fn change_path<'a>(
    value: Value,
    path: &[Value],
    change: Change<'_, 'a>,
) -> Result<Option<Value>, Exn<'a, Value>> {
    let Some((key, rest)) = path.split_first() else {
        return change(value);
    };
    meter::work(16);
    let is_null = matches!(value, Value::Null);
    match (value, key) {
        (value @ (Value::Null | Value::Obj(_)), Value::Str(_)) => {
            let mut object = match value {
                Value::Obj(object) => object,
                _ => Rc::new(Obj::new()),
            };
            let inside = Rc::make_mut(&mut object);
            let before = inside.fields.get_mut(key).map(std::mem::take).unwrap_or_default();
            match change_path(before, rest, change)? {
                Some(after) => inside.insert(key.share(), after),
                None if is_null => return Ok(None),
                None => {}
            }
            Ok(Some(Value::Obj(object)))
        }
        (value @ (Value::Null | Value::Arr(_)), Value::Num(number)) => {
            let mut array = match value {
                Value::Arr(array) => array,
                _ => Rc::new(Arr::new()),
            };
            let inside = Rc::make_mut(&mut array);
            let len = inside.items.len();
            let at = Position::floor(number).after_start(len);
            let at = at.ok_or_else(|| Error::str("Out of bounds negative array index"))?;
            let before = inside.items.get_mut(at).map(std::mem::take).unwrap_or_default();
            match change_path(before, rest, change)? {
                Some(after) => {
                    while inside.items.len() <= at {
                        inside.push(Value::Null);
                    }
                    inside.nest(&after);
                    inside.items[at] = after;
                }
                None if is_null => return Ok(None),
                None => {}
            }
            Ok(Some(Value::Arr(array)))
        }
        (value @ (Value::Null | Value::Arr(_)), Value::Obj(range)) => {
            let array = match value {
                Value::Arr(array) => array,
                _ => Rc::new(Arr::new()),
            };
            let (start, end) = bounds(&named_range(range), array.items.len())?;
            let part = array.items[start..end].iter().map(Value::share).collect();
            let part = match change_path(part, rest, change)? {
                Some(Value::Arr(part)) => part,
                Some(_) => {
                    let message = "A slice of an array can only be assigned another array";
                    return Err(Exn::from(Error::str(message)));
                }
                None => return Ok((!is_null).then_some(Value::Arr(array))),
            };
            let (before, behind) = (array.items[..start].iter(), array.items[end..].iter());
            Ok(Some(before.chain(&part.items).chain(behind).map(Value::share).collect()))
        }
        (value, Value::Obj(_)) => {
            let value = value.type_name();
            let message = format_args!("Cannot update field at object index of {value}");
            Err(Exn::from(Error::str(message)))
        }
        (value, key) => Err(Exn::from(cannot_index(&value, key))),
    }
}

/// Removes several paths. All positions are those before the removal.
fn remove(value: Value, mut paths: Vec<&Arr>) -> ValueR {
    if paths.is_empty() {
        return Ok(value);
    }
    paths.sort_by(|x, y| x.items.cmp(&y.items));
    let paths: Vec<&[Value]> = paths.into_iter().map(Arr::items).collect();
    remove_sorted(value, &paths)
}

fn remove_sorted(mut value: Value, paths: &[&[Value]]) -> ValueR {
    // An empty path is the first one.
    if paths.first().is_some_and(|path| path.is_empty()) {
        return Ok(Value::Null);
    }
    let mut removed = Vec::new();
    for same in paths.chunk_by(|x, y| x[0] == y[0]) {
        let key = &same[0][0];
        if same[0].len() == 1 {
            removed.push(key);
            continue;
        }
        if matches!(value.share().index(key)?, Value::Null) {
            continue;
        }
        let rest: Vec<&[Value]> = same.iter().map(|path| &path[1..]).collect();
        let mut change = |inner| Ok(Some(remove_sorted(inner, &rest)?));
        let changed = change_path(value, std::slice::from_ref(key), &mut change);
        let changed =
            changed.map_err(|error| error.get_err().unwrap_or_else(|_| Error::str("break")))?;
        value = changed.unwrap_or_default();
    }
    remove_keys(value, &removed)
}

/// Removes fields, or items and ranges of items.
fn remove_keys(value: Value, keys: &[&Value]) -> ValueR {
    if keys.is_empty() {
        return Ok(value);
    }
    match value {
        Value::Null => Ok(Value::Null),
        Value::Obj(mut object) if keys.iter().all(|key| key.as_text().is_some()) => {
            let inside = Rc::make_mut(&mut object);
            meter::work(inside.fields.len() * keys.len());
            for key in keys {
                // The other fields keep their order.
                inside.fields.shift_remove(*key);
            }
            Ok(Value::Obj(object))
        }
        Value::Arr(mut array) => {
            let len = array.items.len();
            let mut is_kept = vec![true; len];
            for key in keys {
                let (start, end) = match key {
                    Value::Num(number) => match Position::floor(number).within(len) {
                        Some(at) => (at, at + 1),
                        None => continue,
                    },
                    Value::Obj(range) => bounds(&named_range(range), len)?,
                    key => {
                        let key = key.type_name();
                        let message = format_args!("Cannot delete field at {key} index of array");
                        return Err(Error::str(message));
                    }
                };
                is_kept[start..end].fill(false);
            }
            meter::work(len);
            let mut is_kept = is_kept.into_iter();
            Rc::make_mut(&mut array).items.retain(|_| is_kept.next().unwrap_or(true));
            Ok(Value::Arr(array))
        }
        value => {
            let key = keys.first().map_or("null", |key| key.type_name());
            let value = value.type_name();
            Err(Error::str(format_args!("Cannot delete field at {key} index of {value}")))
        }
    }
}

/// Returns the items without creating a second list.
fn items(array: Rc<Arr>) -> Box<dyn Iterator<Item = Value>> {
    match Rc::try_unwrap(array) {
        Ok(Arr { items, allocation, .. }) => {
            let mut items = items.into_iter();
            Box::new(std::iter::from_fn(move || {
                let _ = &allocation;
                meter::generate();
                items.next()
            }))
        }
        Err(shared) => {
            let mut at = 0..;
            Box::new(std::iter::from_fn(move || {
                meter::generate();
                shared.items.get(at.next()?).map(Value::share)
            }))
        }
    }
}

/// Returns the fields without creating a second list.
fn fields(object: Rc<Obj>) -> Box<dyn Iterator<Item = (Value, Value)>> {
    match Rc::try_unwrap(object) {
        Ok(Obj { fields, allocation, .. }) => {
            let mut fields = fields.into_iter();
            Box::new(std::iter::from_fn(move || {
                let _ = &allocation;
                meter::generate();
                fields.next()
            }))
        }
        Err(shared) => {
            let mut at = 0..;
            Box::new(std::iter::from_fn(move || {
                meter::generate();
                let (name, value) = shared.fields.get_index(at.next()?)?;
                Some((name.share(), value.share()))
            }))
        }
    }
}

/// A position that is counted from the start or from the end.
#[derive(Clone, Copy)]
enum Position {
    Start(usize),
    End(usize),
}

impl Position {
    /// Returns `None` if the number has a fraction.
    fn new(number: &Num) -> Option<Position> {
        let is_whole = number.as_isize().is_some() || float(number).fract() == 0.0;
        is_whole.then(|| Position::floor(number))
    }

    #[expect(clippy::cast_possible_truncation, reason = "a position beyond the end is the end")]
    fn floor(number: &Num) -> Position {
        let number = number.as_isize().unwrap_or_else(|| float(number).floor() as isize);
        let far = number.unsigned_abs();
        if number < 0 { Position::End(far) } else { Position::Start(far) }
    }

    #[expect(clippy::cast_possible_truncation, reason = "a position beyond the end is the end")]
    fn ceil(number: &Num) -> Position {
        match number.as_isize() {
            Some(_) => Position::floor(number),
            None => Position::floor(&Num::Int(float(number).ceil() as isize)),
        }
    }

    /// Returns the index, which can be behind the end but not before the start.
    fn after_start(self, len: usize) -> Option<usize> {
        match self {
            Position::Start(at) => Some(at),
            Position::End(at) => len.checked_sub(at),
        }
    }

    /// Returns the index if it is less than `len`.
    fn within(self, len: usize) -> Option<usize> {
        self.after_start(len).filter(|at| *at < len)
    }

    /// Returns the index, limited to `len`.
    fn cut(self, len: usize) -> usize {
        self.after_start(len).unwrap_or(0).min(len)
    }
}

/// Returns the bounds of `range` in a list with `len` items. The end is not before the start.
fn bounds(range: &Range<&Value>, len: usize) -> Result<(usize, usize), Error> {
    let bound = |value: Option<&Value>, none: usize, round: fn(&Num) -> Position| match value {
        None | Some(Value::Null) => Ok(none),
        Some(Value::Num(number)) => Ok(round(number).cut(len)),
        Some(_) => Err(Error::str("Start and end indices of an array slice must be numbers")),
    };
    let start = bound(range.start, 0, Position::floor)?;
    Ok((start, bound(range.end, len, Position::ceil)?.max(start)))
}

/// Returns the bounds in bytes. In texts, a range counts characters.
fn string_range(string: &Str, range: &Range<&Value>) -> Result<(usize, usize), Error> {
    let bytes = &*string.bytes;
    if !string.is_text {
        return bounds(range, bytes.len());
    }
    meter::read(bytes.len());
    let (start, end) = bounds(range, text::char_starts(bytes).count())?;
    let mut starts = text::char_starts(bytes);
    let first = starts.nth(start).unwrap_or(bytes.len());
    if start == end {
        return Ok((first, first));
    }
    Ok((first, starts.nth(end - start - 1).unwrap_or(bytes.len())))
}

/// Reads a range from an object.
fn named_range(object: &Obj) -> Range<&Value> {
    object.fields.get(&Value::text("start"))..object.fields.get(&Value::text("end"))
}
