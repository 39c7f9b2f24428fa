//! Functions that only Flink SQL has, or that have other rules there.
//!
//! The tests compare them with the recorded answers of Apache Flink, in `cases/flink`.

pub(crate) mod calendar;
pub(crate) mod cast;
pub(crate) mod collection;
pub(crate) mod encoding;
pub(crate) mod json;
pub(crate) mod json_path;
pub(crate) mod number;
pub(crate) mod regex;
pub(crate) mod text;
pub(crate) mod time;
pub(crate) mod url;

/// Defines functions that are NULL if an argument is. Each argument has the method of `Arguments` that reads it.
macro_rules! strict_functions {
    ($($(#[$comment:meta])* $constant:ident($($argument:ident: $kind:ident),*) -> $collect:ident $body:expr;)*) => {$(
        $(#[$comment])*
        pub(crate) static $constant: $crate::expression::Function = $crate::expression::Function {
            name: stringify!($constant),
            run: |arguments| {
                let mut positions = 0..;
                $(let $argument = arguments.$kind(positions.next().unwrap_or(0));)*
                arguments.$collect(|row| {
                    $(let Some($argument) = $argument.get(row) else { return Ok(None) };)*
                    Ok($body)
                })
            },
        };
    )*};
}

use strict_functions;
