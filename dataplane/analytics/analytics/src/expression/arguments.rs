//! The arguments of a function.

use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;

use arrow_array::cast::AsArray;
use arrow_array::types::{Decimal128Type, Float64Type, Int64Type};
use arrow_array::{
    Array, ArrayAccessor, ArrayRef, BooleanArray, Datum, Decimal128Array, Float64Array, Int64Array,
    LargeBinaryArray, LargeStringArray,
};
use fancy_regex::Regex;

use super::{Fault, Value, check_size};
use crate::rows::{Scalar, array, scalar};
use crate::types::Type;

pub(crate) struct Arguments<'a> {
    pub(crate) values: &'a [Value],
    /// The number of results to return.
    pub(crate) rows: usize,
    /// The type of the result.
    pub(crate) kind: &'a Type,
}

/// An argument: an array, or a constant for all rows.
#[derive(Clone, Copy)]
pub(crate) struct Argument<A> {
    array: A,
    is_constant: bool,
}

impl<A: ArrayAccessor> Argument<A> {
    pub(crate) fn get(&self, row: usize) -> Option<A::Item> {
        let row = if self.is_constant { 0 } else { row };
        self.array.is_valid(row).then(|| self.array.value(row))
    }
}

impl<'a> Arguments<'a> {
    fn get<A>(&self, at: usize, as_array: impl FnOnce(&'a dyn Array) -> A) -> Argument<A> {
        let (array, is_constant) = self.values[at].get();
        Argument { array: as_array(array), is_constant }
    }

    pub(crate) fn longs(&self, at: usize) -> Argument<&'a Int64Array> {
        self.get(at, |array| array.as_primitive::<Int64Type>())
    }

    pub(crate) fn doubles(&self, at: usize) -> Argument<&'a Float64Array> {
        self.get(at, |array| array.as_primitive::<Float64Type>())
    }

    pub(crate) fn decimals(&self, at: usize) -> Argument<&'a Decimal128Array> {
        self.get(at, |array| array.as_primitive::<Decimal128Type>())
    }

    pub(crate) fn texts(&self, at: usize) -> Argument<&'a LargeStringArray> {
        self.get(at, |array| array.as_string::<i64>())
    }

    pub(crate) fn bytes(&self, at: usize) -> Argument<&'a LargeBinaryArray> {
        self.get(at, |array| array.as_binary::<i64>())
    }

    pub(crate) fn booleans(&self, at: usize) -> Argument<&'a BooleanArray> {
        self.get(at, |array| array.as_boolean())
    }

    /// The array of an argument. For a constant, it has one value.
    pub(crate) fn array(&self, at: usize) -> &'a dyn Array {
        self.values[at].get().0
    }

    /// Collects the results of a function that is called for each row.
    pub(crate) fn collect<A, T>(
        &self,
        mut function: impl FnMut(usize) -> Result<Option<T>, Fault>,
    ) -> Result<ArrayRef, Fault>
    where
        A: Array + FromIterator<Option<T>> + 'static,
    {
        // With an iterator, Arrow's builder would be compiled again for each function.
        let mut results = Vec::with_capacity(self.rows);
        for row in 0..self.rows {
            results.push(function(row)?);
        }
        Ok(Arc::new(A::from_iter(results)))
    }

    pub(crate) fn collect_longs(
        &self,
        function: impl FnMut(usize) -> Result<Option<i64>, Fault>,
    ) -> Result<ArrayRef, Fault> {
        self.collect::<Int64Array, _>(function)
    }

    pub(crate) fn collect_booleans(
        &self,
        function: impl FnMut(usize) -> Result<Option<bool>, Fault>,
    ) -> Result<ArrayRef, Fault> {
        self.collect::<BooleanArray, _>(function)
    }

    pub(crate) fn collect_bytes(
        &self,
        function: impl FnMut(usize) -> Result<Option<Vec<u8>>, Fault>,
    ) -> Result<ArrayRef, Fault> {
        self.collect::<LargeBinaryArray, _>(function)
    }

    /// Collects the results of a function of single values, which can have any types.
    pub(crate) fn collect_scalars(
        &self,
        function: impl Fn(&[Scalar]) -> Result<Scalar, Fault>,
    ) -> Result<ArrayRef, Fault> {
        let (mut results, mut bytes) = (Vec::with_capacity(self.rows), 0);
        for row in 0..self.rows {
            let value = |value: &Value| {
                let (array, is_constant) = value.get();
                scalar(array, if is_constant { 0 } else { row })
            };
            let result = function(&self.values.iter().map(value).collect::<Vec<Scalar>>())?;
            bytes += result.heap_bytes();
            check_size(bytes, self.rows)?;
            results.push(result);
        }
        Ok(array(self.kind, results))
    }

    /// As [`collect`](Self::collect) for floating-point numbers. NaN and infinity are errors.
    pub(crate) fn collect_finite(
        &self,
        mut function: impl FnMut(usize) -> Result<Option<f64>, Fault>,
    ) -> Result<ArrayRef, Fault> {
        self.collect::<Float64Array, _>(|row| match function(row)? {
            Some(result) if !result.is_finite() => {
                Err(Fault::new("the function has no result for this number"))
            }
            result => Ok(result),
        })
    }

    /// As [`collect`](Self::collect) for texts, which can be much longer than the arguments.
    pub(crate) fn collect_texts(
        &self,
        mut function: impl FnMut(usize) -> Result<Option<String>, Fault>,
    ) -> Result<ArrayRef, Fault> {
        let mut bytes = 0;
        self.collect::<LargeStringArray, _>(|row| {
            let text = function(row)?;
            bytes += text.as_ref().map_or(0, String::len);
            check_size(bytes, self.rows).map(|()| text)
        })
    }
}

/// The number of compiled regular expressions that a thread keeps.
const COMPILED_MAX: usize = 100;

thread_local! {
    /// Most regular expressions are constants, and compiling one takes longer than a small batch of rows.
    static COMPILED: RefCell<HashMap<String, Rc<Regex>>> = RefCell::default();
}

/// Compiles regular expressions, and keeps the last one.
#[derive(Default)]
pub(crate) struct Patterns(Option<(String, Rc<Regex>)>);

impl Patterns {
    pub(crate) fn get(&mut self, pattern: &str) -> Result<&Regex, Fault> {
        let is_known = self.0.as_ref().is_some_and(|(known, _)| known == pattern);
        if !is_known {
            self.0 = Some((pattern.to_owned(), compiled(pattern)?));
        }
        Ok(self.0.as_ref().map(|(_, compiled)| compiled).expect("it was just set"))
    }
}

pub(super) fn compiled(pattern: &str) -> Result<Rc<Regex>, Fault> {
    COMPILED.with_borrow_mut(|known| {
        if let Some(regex) = known.get(pattern) {
            return Ok(Rc::clone(regex));
        }
        let regex = Regex::new(&without_quotes(pattern))
            .map_err(|error| Fault::new(format!("invalid regular expression: {error}")))?;
        if COMPILED_MAX <= known.len() {
            known.clear();
        }
        let regex = Rc::new(regex);
        known.insert(pattern.to_owned(), Rc::clone(&regex));
        Ok(regex)
    })
}

/// Replaces `\\Q…\\E`, which is text, by text in the syntax of the library.
pub(crate) fn without_quotes(pattern: &str) -> String {
    let mut out = String::new();
    let mut rest = pattern;
    while let Some(start) = rest.find('\\') {
        let (before, escape) = rest.split_at(start);
        out.push_str(before);
        if let Some(after) = escape.strip_prefix(r"\Q") {
            let (quoted, after) = after.split_once(r"\E").unwrap_or((after, ""));
            out.push_str(&fancy_regex::escape(quoted));
            rest = after;
        } else {
            // The next character belongs to the backslash, and can be one itself.
            let end = escape.char_indices().nth(2).map_or(escape.len(), |(end, _)| end);
            out.push_str(&escape[..end]);
            rest = &escape[end..];
        }
    }
    out + rest
}

impl From<fancy_regex::Error> for Fault {
    fn from(error: fancy_regex::Error) -> Fault {
        Fault::new(format!("the regular expression failed: {error}"))
    }
}
