//! Regular expressions with the syntax and the flags of Oniguruma, which jq uses.
//!
//! Compiled expressions are cached. The size of an expression, the number of its groups and the time of a search
//! are limited.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Instant;

use fancy_regex::{Captures, Regex, RegexBuilder};
use jaq_core::Cv;

use super::errors::about;
use super::value::{Error, Value, ValueR};
use super::{Language, meter};

const COMPILED_BYTES_MAX: usize = 1 << 20;
const GROUPS_MAX: usize = 64;
/// The number of steps that are counted for compiling an expression.
const COMPILE_STEPS: usize = 1_024;
/// The maximum number of cached expressions.
const CACHED_MAX: usize = 8;
/// The maximum number of times that one search goes back to try another way. Simple expressions never do.
const BACKTRACKS_MAX: usize = 1_000_000;

thread_local! {
    static CACHE: RefCell<Vec<Rc<Pattern>>> = const { RefCell::new(Vec::new()) };
}

struct Pattern {
    text: String,
    flags: String,
    regex: Regex,
    is_global: bool,
}

/// What a function returns of the matches.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    /// Whether there is one.
    Any,
    Matches,
    /// The texts between them. If the expression has named groups, these alternate with the texts.
    AllText,
}

/// Applies an expression with flags, which are bound in this order.
pub(super) fn run(mut cv: Cv<'_, Language>, wanted: Wanted) -> ValueR {
    let flags = cv.0.pop_var();
    let pattern = cv.0.pop_var();
    let not_matched = |value: &Value| about(value, "cannot be matched, as it is not a string");
    let input = cv.1.as_text().ok_or_else(|| not_matched(&cv.1))?;
    let pattern = pattern.as_text().ok_or_else(|| not_matched(&pattern))?;
    let flags = match &flags {
        Value::Null => &[],
        flags => flags.as_text().ok_or_else(|| about(flags, "is not a string"))?,
    };
    let pattern = cached(&String::from_utf8_lossy(pattern), &String::from_utf8_lossy(flags))?;
    let text = &*String::from_utf8_lossy(input);

    let has_names = pattern.regex.capture_names().any(|name| name.is_some());
    let mut out = Vec::new();
    let mut written = 0;
    let mut chars = Chars { text, at: 0, count: 0 };
    let mut start = 0;
    while let Some(found) = search(&pattern.regex, text, start)? {
        let Some(whole) = found.get(0) else { break };
        if wanted == Wanted::Any {
            return Ok(Value::from(true));
        }
        if wanted == Wanted::AllText {
            out.push(Value::text(&text[written..whole.start()]));
            out.extend(has_names.then(|| named_groups(&pattern.regex, &found)));
            written = whole.end();
        } else {
            out.push(describe(&pattern.regex, &found, &mut chars));
        }
        start = whole.end();
        if whole.range().is_empty() {
            start += text[start..].chars().next().map_or(1, char::len_utf8);
        }
        if !pattern.is_global || text.len() <= start {
            break;
        }
    }
    if wanted == Wanted::AllText {
        out.push(Value::text(&text[written..]));
    }
    Ok(if wanted == Wanted::Any { Value::from(false) } else { out.into_iter().collect() })
}

fn search<'t>(regex: &Regex, text: &'t str, at: usize) -> Result<Option<Captures<'t, str>>, Error> {
    meter::work(meter::STEP);
    let started = Instant::now();
    let found = regex.captures_from_pos(text, at);
    meter::time(started.elapsed());
    let whole = found.as_ref().ok().and_then(|found| found.as_ref()?.get(0));
    meter::read(whole.map_or(text.len(), |whole| whole.end()).saturating_sub(at));
    found.map_err(|error| Error::str(format_args!("regular expression: {error}")))
}

/// An object with the text of each named group. An empty match has no groups.
fn named_groups(regex: &Regex, found: &Captures<'_, str>) -> Value {
    let has_groups = found.get(0).is_some_and(|whole| !whole.range().is_empty());
    let groups = regex.capture_names().zip(found.iter()).filter(|_| has_groups);
    let named = groups.filter_map(|(name, group)| {
        Some((Value::text(name?), group.map_or(Value::Null, |it| Value::text(it.as_str()))))
    });
    named.collect()
}

/// Describes a match as jq does. An empty match has no groups.
fn describe(regex: &Regex, found: &Captures<'_, str>, chars: &mut Chars<'_>) -> Value {
    let fields = |offset: Value, string: &str| {
        let length = string.chars().count();
        [("offset", offset), ("length", Value::from(length)), ("string", Value::text(string))]
    };
    let object = |fields: [(&str, Value); 3], last: (&str, Value)| {
        fields.into_iter().chain([last]).map(|(name, it)| (Value::text(name), it)).collect()
    };
    let Some(whole) = found.get(0) else { return Value::Null };
    chars.move_to(whole.start());
    let groups = found.iter().zip(regex.capture_names()).skip(1);
    let captures = groups.map(|(group, name)| {
        let name = ("name", name.map_or(Value::Null, Value::text));
        match group {
            Some(group) => {
                // A group in a lookaround can be outside of the match.
                let offset = Value::from(chars.position(group.start()));
                object(fields(offset, group.as_str()), name)
            }
            None => object(
                [
                    ("offset", Value::from(-1_isize)),
                    ("string", Value::Null),
                    ("length", Value::from(0_usize)),
                ],
                name,
            ),
        }
    });
    let captures = if whole.range().is_empty() {
        Value::from_iter([] as [Value; 0])
    } else {
        captures.collect()
    };
    object(fields(Value::from(chars.count), whole.as_str()), ("captures", captures))
}

/// Counts the characters up to increasing positions.
struct Chars<'a> {
    text: &'a str,
    at: usize,
    count: usize,
}

impl Chars<'_> {
    fn move_to(&mut self, at: usize) {
        self.count = self.position(at);
        self.at = at;
    }

    /// Returns the number of characters before `at`.
    fn position(&self, at: usize) -> usize {
        meter::read(at.abs_diff(self.at));
        match self.text.get(self.at..at) {
            Some(text) => self.count + text.chars().count(),
            None => self.count - self.text[at..self.at].chars().count(),
        }
    }
}

fn cached(text: &str, flags: &str) -> Result<Rc<Pattern>, Error> {
    let is_it = |it: &Rc<Pattern>| it.text == text && it.flags == flags;
    if let Some(pattern) = CACHE.with_borrow(|cache| cache.iter().find(|it| is_it(it)).cloned()) {
        return Ok(pattern);
    }
    meter::work(meter::STEP * COMPILE_STEPS + text.len() * 64);
    let pattern = Rc::new(compile(text, flags)?);
    CACHE.with_borrow_mut(|cache| {
        if cache.len() == CACHED_MAX {
            cache.remove(0);
        }
        cache.push(Rc::clone(&pattern));
    });
    Ok(pattern)
}

fn compile(text: &str, flags: &str) -> Result<Pattern, Error> {
    let mut builder = RegexBuilder::new(text);
    builder
        .oniguruma_mode(true)
        .backtrack_limit(BACKTRACKS_MAX)
        .delegate_size_limit(COMPILED_BYTES_MAX)
        .delegate_dfa_size_limit(COMPILED_BYTES_MAX)
        .max_prog_size(COMPILED_BYTES_MAX / 64);
    let mut is_global = false;
    for flag in flags.chars() {
        match flag {
            'g' => is_global = true,
            'n' => drop(builder.find_not_empty(true)),
            'i' => drop(builder.case_insensitive(true)),
            'l' => drop(builder.leftmost_longest(true)),
            'x' => drop(builder.ignore_whitespace(true)),
            // `^` and `$` match only at the start and the end anyway.
            's' => {}
            'p' => drop(builder.dot_matches_new_line(true)),
            _ => return Err(Error::str(format_args!("{flags} is not a valid modifier string"))),
        }
    }
    let invalid =
        |error| Error::str(format_args!("The regular expression is invalid or too large: {error}"));
    let regex = builder.build().map_err(invalid)?;
    if GROUPS_MAX < regex.captures_len() {
        let message = format_args!("invalid regex: it has more than {GROUPS_MAX} groups");
        return Err(Error::str(message));
    }
    Ok(Pattern { text: text.to_owned(), flags: flags.to_owned(), regex, is_global })
}
