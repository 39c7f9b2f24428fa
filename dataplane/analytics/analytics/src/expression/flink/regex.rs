//! Functions of regular expressions in the syntax of Java.

use std::rc::Rc;

use arrow_array::BooleanArray;
use fancy_regex::Regex;

use crate::expression::arguments::{compiled, without_quotes};
use crate::expression::text::{BYTES_MAX, limited};
use crate::expression::{Fault, Function};

/// In Java, `.` does not match these, and `$` also matches before one at the end.
const LINE_ENDS: &str = "\n\r\u{85}\u{2028}\u{2029}";
const POSIX_CLASSES: [&str; 13] = [
    "Alnum", "Alpha", "ASCII", "Blank", "Cntrl", "Digit", "Graph", "Lower", "Print", "Punct",
    "Space", "Upper", "XDigit",
];

/// True if a part of the text matches.
pub(crate) static REGEXP: Function = Function {
    name: "REGEXP",
    run: |arguments| {
        let (texts, patterns) = (arguments.texts(0), arguments.texts(1));
        let mut compiled = JavaPatterns::default();
        arguments.collect::<BooleanArray, _>(|row| {
            let Some((text, pattern)) = texts.get(row).zip(patterns.get(row)) else {
                return Ok(None);
            };
            Ok(Some(!pattern.is_empty() && compiled.get(pattern, text)?.is_match(text)?))
        })
    },
};

/// `REGEXP_EXTRACT(text, regex, group)`: the group of the first match, or NULL.
pub(crate) static REGEXP_EXTRACT: Function = Function {
    name: "REGEXP_EXTRACT",
    run: |arguments| {
        let (texts, patterns) = (arguments.texts(0), arguments.texts(1));
        let groups = (2 < arguments.values.len()).then(|| arguments.longs(2));
        let mut compiled = JavaPatterns::default();
        arguments.collect_texts(|row| {
            let Some((text, pattern)) = texts.get(row).zip(patterns.get(row)) else {
                return Ok(None);
            };
            let group = groups.map_or(Some(0), |groups| groups.get(row));
            let Some(group) = group.and_then(|group| usize::try_from(group).ok()) else {
                return Ok(None);
            };
            let found = compiled.get(pattern, text)?.captures(text)?;
            Ok(found.and_then(|found| Some(found.get(group)?.as_str().to_owned())))
        })
    },
};

/// `REGEXP_REPLACE(text, regex, new)`: the new text stands as it is, also with `$1`.
pub(crate) static REGEXP_REPLACE: Function = Function {
    name: "REGEXP_REPLACE",
    run: |arguments| {
        let (texts, patterns, news) = (arguments.texts(0), arguments.texts(1), arguments.texts(2));
        let mut compiled = JavaPatterns::default();
        arguments.collect_texts(|row| match (texts.get(row), patterns.get(row), news.get(row)) {
            (Some(text), Some(pattern), Some(new)) => {
                replace_all(text, compiled.get(pattern, text)?, new).map(Some)
            }
            _ => Ok(None),
        })
    },
};

/// Unlike the library, Java also replaces an empty match directly after another one.
fn replace_all(text: &str, regex: &Regex, new: &str) -> Result<String, Fault> {
    let (mut out, mut copied, mut next) = (String::new(), 0, 0);
    while next <= text.len()
        && out.len() <= BYTES_MAX
        && let Some(found) = regex.find_from_pos(text, next)?
    {
        out.extend([&text[copied..found.start()], new]);
        copied = found.end();
        let skipped = text[copied..].chars().next().map_or(1, char::len_utf8);
        next = copied + if found.range().is_empty() { skipped } else { 0 };
    }
    limited(out + &text[copied..])
}

/// Compiles regular expressions, and keeps the last one.
#[derive(Default)]
pub(crate) struct JavaPatterns(Option<(String, bool, Rc<Regex>)>);

impl JavaPatterns {
    /// The expression to search in this text.
    pub(crate) fn get(&mut self, pattern: &str, text: &str) -> Result<&Regex, Fault> {
        let ends_line = text.ends_with(|it| LINE_ENDS.contains(it));
        self.0.take_if(|known| (&*known.0, known.1) != (pattern, ends_line));
        let (.., regex) = match &mut self.0 {
            Some(known) => known,
            none => {
                let regex = compiled(&translated(&without_quotes(pattern), ends_line))?;
                none.insert((pattern.to_owned(), ends_line, regex))
            }
        };
        Ok(regex)
    }
}

/// The same expression in the syntax of the library. Looking ahead for `$` is slow, and needed only if the text ends a line.
fn translated(pattern: &str, ends_line: bool) -> String {
    let has_flag = |flag| {
        let groups = pattern.split("(?").skip(1);
        groups
            .flat_map(|rest| rest.chars().take_while(char::is_ascii_alphabetic))
            .any(|it| it == flag)
    };
    let (mut out, mut rest, mut sets) = (String::new(), pattern, 0);
    while let Some(character) = rest.chars().next() {
        rest = &rest[character.len_utf8()..];
        match character {
            '\\' => out.push_str(&take_escape(&mut rest)),
            '[' | ']' => {
                sets = if character == '[' { sets + 1 } else { 0.max(sets - 1) };
                out.push(character);
            }
            // `[[:alpha:]]` is a set of five characters, as `[[::alpha::]]` is for the library.
            ':' if 0 < sets => out.push_str("::"),
            '.' if sets == 0 && !has_flag('s') => out.extend(["[^", LINE_ENDS, "]"]),
            '$' if sets == 0 && ends_line && !has_flag('m') => {
                out.extend([r"(?=(?:\r\n|[", LINE_ENDS, r"])?\z)"]);
            }
            _ => out.push(character),
        }
    }
    out
}

/// Translates what follows a backslash. The classes of Java have only characters of ASCII.
fn take_escape(rest: &mut &str) -> String {
    let Some(letter) = rest.chars().next() else { return "\\".to_owned() };
    *rest = &rest[letter.len_utf8()..];
    let set = |members: &str| {
        format!("[{}{members}]", if letter.is_ascii_uppercase() { "^" } else { "" })
    };
    let braced = rest.strip_prefix('{').and_then(|name| name.split_once('}'));
    match letter {
        'd' | 'D' => set("0-9"),
        'w' | 'W' => set("0-9A-Za-z_"),
        's' | 'S' => set(r"\x20\t-\r"),
        'h' | 'H' => set(r"\t\p{Zs}"),
        'v' | 'V' => set(r"\n-\r\x85\x{2028}\x{2029}"),
        'p' | 'P'
            if let Some((name, after)) = braced.filter(|it| POSIX_CLASSES.contains(&it.0)) =>
        {
            *rest = after;
            set(&format!("[:{}:]", name.to_lowercase()))
        }
        // The library would read `\<` as the start of a word.
        '<' | '>' => letter.to_string(),
        _ => format!("\\{letter}"),
    }
}
