//! Arithmetic operators.

use std::collections::BTreeSet;
use std::ops::{Add, Div, Mul, Neg, Rem, Sub};
use std::rc::Rc;

use jaq_json::Num;

use super::super::errors::{about, about_both};
use super::super::meter;
use super::{Obj, STRING_BYTES_MAX, Str, Value, ValueR, float, text};

impl Add for Value {
    type Output = ValueR;

    fn add(self, other: Value) -> ValueR {
        match (self, other) {
            (Value::Null, it) | (it, Value::Null) => Ok(it),
            (Value::Num(x), Value::Num(y)) => Ok(Value::number(x + y)),
            (Value::Str(mut x), Value::Str(y)) if x.is_text == y.is_text => {
                Rc::make_mut(&mut x).push(&y.bytes);
                Ok(Value::Str(x))
            }
            (Value::Arr(mut x), Value::Arr(y)) => {
                let array = Rc::make_mut(&mut x);
                y.items.iter().for_each(|item| array.push(item.share()));
                Ok(Value::Arr(x))
            }
            (Value::Obj(mut x), Value::Obj(y)) => {
                let object = Rc::make_mut(&mut x);
                let fields = y.fields.iter();
                fields.for_each(|(name, value)| object.insert(name.share(), value.share()));
                Ok(Value::Obj(x))
            }
            (x, y) => Err(about_both(&x, &y, "cannot be added")),
        }
    }
}

impl Sub for Value {
    type Output = ValueR;

    fn sub(self, other: Value) -> ValueR {
        match (self, other) {
            (Value::Num(x), Value::Num(y)) => Ok(Value::number(x - y)),
            (Value::Arr(mut x), Value::Arr(y)) => {
                let out: BTreeSet<_> = y.items.iter().collect();
                Rc::make_mut(&mut x).items.retain(|item| !out.contains(item));
                Ok(Value::Arr(x))
            }
            (x, y) => Err(about_both(&x, &y, "cannot be subtracted")),
        }
    }
}

impl Mul for Value {
    type Output = ValueR;

    fn mul(self, other: Value) -> ValueR {
        match (self, other) {
            (Value::Num(x), Value::Num(y)) => Ok(Value::number(x * y)),
            (Value::Str(string), Value::Num(times)) | (Value::Num(times), Value::Str(string)) => {
                Ok(repeat(&string, &times))
            }
            (Value::Obj(mut x), Value::Obj(y)) => {
                merge(&mut x, &y);
                Ok(Value::Obj(x))
            }
            (x, y) => Err(about_both(&x, &y, "cannot be multiplied")),
        }
    }
}

/// Repeats a string. Zero or fewer repetitions result in null, and a fraction below one in the string itself.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "limited below")]
fn repeat(string: &Str, times: &Num) -> Value {
    let times = float(times);
    if times <= 0.0 {
        return Value::Null;
    }
    let mut out = Str::new(string.is_text);
    // A number that does not fit exceeds the limit anyway, except for the empty string.
    let times = (times as usize).max(1);
    if !string.bytes.is_empty() {
        let len = string.bytes.len().saturating_mul(times).min(STRING_BYTES_MAX + 1);
        out.reserve(len);
        meter::copy(len);
        out.bytes.extend_from_slice(&string.bytes);
        while out.bytes.len() < len {
            let more = out.bytes.len().min(len - out.bytes.len());
            out.bytes.extend_from_within(..more);
        }
    }
    Value::Str(Rc::new(out))
}

/// Merges `from` into `into`, recursively for objects.
fn merge(into: &mut Rc<Obj>, from: &Obj) {
    let into = Rc::make_mut(into);
    // The result is nested as deeply as the deeper one of both objects.
    into.depth = into.depth.max(from.depth);
    for (name, value) in &from.fields {
        match (into.fields.get_mut(name), value) {
            (Some(Value::Obj(into)), Value::Obj(from)) => merge(into, from),
            _ => into.insert(name.share(), value.share()),
        }
    }
}

impl Div for Value {
    type Output = ValueR;

    fn div(self, other: Value) -> ValueR {
        match (self, other) {
            (x @ Value::Num(_), y) if y == Value::from(0_isize) => {
                Err(about_both(&x, &y, "cannot be divided because the divisor is zero"))
            }
            (Value::Num(x), Value::Num(y)) => Ok(Value::number(x / y)),
            (Value::Str(x), Value::Str(y)) if x.is_text == y.is_text => {
                Ok(split(&x, &y.bytes).collect())
            }
            (x, y) => Err(about_both(&x, &y, "cannot be divided")),
        }
    }
}

/// Splits a string at separators. With an empty separator, each character is a part.
fn split<'a>(string: &'a Str, separator: &'a [u8]) -> Box<dyn Iterator<Item = Value> + 'a> {
    let bytes = &*string.bytes;
    meter::read(bytes.len());
    let piece = |piece| Value::string(piece, string.is_text);
    if bytes.is_empty() {
        return Box::new(std::iter::empty());
    }
    if separator.is_empty() {
        let ends = text::char_starts(bytes).skip(1).chain([bytes.len()]);
        return Box::new(
            text::char_starts(bytes).zip(ends).map(move |it| piece(&bytes[it.0..it.1])),
        );
    }
    let mut start = 0;
    let ends = memchr::memmem::find_iter(bytes, separator).map(Some).chain([None]);
    Box::new(ends.map(move |end| {
        let next = end.map_or(bytes.len(), |end| end + separator.len());
        piece(&bytes[std::mem::replace(&mut start, next)..end.unwrap_or(bytes.len())])
    }))
}

impl Rem for Value {
    type Output = ValueR;

    /// Calculates with the whole parts of both numbers.
    fn rem(self, other: Value) -> ValueR {
        let (Value::Num(x), Value::Num(y)) = (&self, &other) else {
            return Err(about_both(&self, &other, "cannot be divided (remainder)"));
        };
        let whole = |number: &Num| match number {
            Num::Int(_) | Num::BigInt(_) => number.clone(),
            number => Num::from_dec_str(&format!("{:.0}", float(number).trunc())),
        };
        let (x, y) = (whole(x), whole(y));
        if y == Num::Int(0) {
            let problem = "cannot be divided (remainder) because the divisor is zero";
            return Err(about_both(&self, &other, problem));
        }
        Ok(Value::number(x % y))
    }
}

impl Neg for Value {
    type Output = ValueR;

    fn neg(self) -> ValueR {
        match self {
            Value::Num(number) => Ok(Value::number(-number)),
            it => Err(about(&it, "cannot be negated")),
        }
    }
}
