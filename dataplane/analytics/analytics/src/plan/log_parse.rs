//! Functions that split lines of logs into columns. All become a regular expression with a group for each column.

use super::ParseTypeError;
use crate::error::SqlError;
use crate::expression::arguments::without_quotes;
use crate::rows::Scalar;
use crate::types::Type;

/// The type of columns without one.
const TEXT: Type = Type::Varchar(1_024);

/// The formats of `W3C_LOG_PARSE` that have a name.
const LOG_FORMATS: [(&str, &str); 5] = [
    ("COMMON", r#"%h %l %u %t "%r" %>s %b"#),
    ("COMMON WITH VHOST", r#"%v %h %l %u %t "%r" %>s %b"#),
    ("NCSA EXTENDED", r#"%h %l %u %t "%r" %>s %b "%{Referer}i" "%{User-agent}i""#),
    ("REFERER", "%{Referer}i -> %U"),
    ("AGENT", "%{User-agent}i"),
];

/// The regular expression that finds the columns of a line.
pub(super) struct LogPattern {
    pub(super) regex: String,
    pub(super) columns: Vec<(String, Type)>,
}

/// Returns `None` if the function does not parse logs.
pub(super) fn pattern(
    function: &str,
    arguments: &[&Scalar],
) -> Result<Option<LogPattern>, SqlError> {
    let usage =
        |usage: &str| Err(SqlError::new(format!("the arguments of {function} are {usage}")));
    let (regex, columns) = match (function, arguments) {
        ("REGEX_LOG_PARSE", [Scalar::Text(regex)]) => {
            let compiled = fancy_regex::Regex::new(&without_quotes(regex));
            let compiled = compiled
                .map_err(|error| SqlError::new(format!("invalid regular expression: {error}")))?;
            if compiled.captures_len() == 1 {
                return Err(SqlError::new("the regular expression has no groups")
                    .hint("Each group in parentheses becomes a column"));
            }
            (regex.clone(), numbered(compiled.captures_len() - 1))
        }
        ("REGEX_LOG_PARSE", _) => return usage("a text, and a regular expression in quotes"),
        ("VARIABLE_COLUMN_LOG_PARSE", [columns, Scalar::Text(delimiter)])
            if !delimiter.is_empty() =>
        {
            let names = match columns {
                Scalar::Long(count @ 1..=1_000) => numbered(usize::try_from(*count).unwrap_or(1)),
                Scalar::Text(text) => match text.trim().parse() {
                    Ok(count @ 1..=1_000) => numbered(count),
                    Ok(_) => return usage("a text, 1 to 1000 columns, and a delimiter"),
                    Err(_) => {
                        columns_of(text).into_iter().map(definition).collect::<Result<_, _>>()?
                    }
                },
                _ => return usage("a text, the columns, and a delimiter"),
            };
            let delimiter = fancy_regex::escape(delimiter);
            let column = format!("((?:(?!{delimiter}).)*)");
            (vec![column; names.len()].join(&delimiter), names)
        }
        ("VARIABLE_COLUMN_LOG_PARSE", _) => return usage("a text, the columns, and a delimiter"),
        ("FIXED_COLUMN_LOG_PARSE", [Scalar::Text(columns)]) => {
            let mut regex = "(?s)".to_owned();
            let mut names = Vec::new();
            for column in columns_of(columns) {
                let words: Vec<&str> = column.split_whitespace().collect();
                let number = |word: &str| {
                    let at = words.iter().position(|known| known.eq_ignore_ascii_case(word))?;
                    words.get(at + 1)?.parse::<u32>().ok()
                };
                let Some(start) = number("START") else {
                    return usage(
                        "a text, and columns such as 'CODE TYPE VARCHAR(3) START 0 FOR 3'",
                    );
                };
                let length = number("FOR").map(|length| length.to_string()).unwrap_or_default();
                // Columns can overlap, so that each begins at the start of the text.
                regex.push_str(&format!("(?=(?:.{{{start}}}(.{{0,{length}}}))?)"));
                names.push(definition(column)?);
            }
            (regex + ".*", names)
        }
        ("FIXED_COLUMN_LOG_PARSE", _) => return usage("a text, and the columns in quotes"),
        ("W3C_LOG_PARSE", [Scalar::Text(format)]) => {
            let named = LOG_FORMATS.iter().find(|(name, _)| name.eq_ignore_ascii_case(format));
            let regex = format_regex(named.map_or(format.as_str(), |(_, format)| format));
            if !regex.contains('(') {
                return Err(SqlError::new(format!("the log format {format} is not supported")));
            }
            let count = regex.matches("(").count() - regex.matches("(?:").count();
            (regex, numbered(count))
        }
        ("W3C_LOG_PARSE", _) => return usage("a text, and a format in quotes"),
        // The line has a full date by then.
        ("SYS_LOG_PARSE", []) => {
            let columns =
                vec![("COLUMN1".to_owned(), Type::Timestamp), ("COLUMN2".to_owned(), TEXT)];
            (r"(?s)(\S+ \d\d:\d\d:\d\d) (.*)".to_owned(), columns)
        }
        ("SYS_LOG_PARSE", _) => return usage("only a text"),
        _ => return Ok(None),
    };
    Ok(Some(LogPattern { regex, columns }))
}

fn numbered(count: usize) -> Vec<(String, Type)> {
    (1..=count).map(|number| (format!("COLUMN{number}"), TEXT)).collect()
}

/// Splits a list of columns at its commas, except those in parentheses.
fn columns_of(list: &str) -> Vec<&str> {
    let mut depth = 0_i32;
    let split = |character: char| {
        depth += i32::from(character == '(') - i32::from(character == ')');
        character == ',' && depth == 0
    };
    list.split(split).collect()
}

/// The name and the type in `NAME TYPE VARCHAR(16) START 0 FOR 16`.
fn definition(column: &str) -> Result<(String, Type), SqlError> {
    let words: Vec<&str> = column.split_whitespace().collect();
    let place = |wanted: &str| words.iter().position(|word| word.eq_ignore_ascii_case(wanted));
    let name = words.first().copied().unwrap_or_default().to_uppercase();
    let Some(start) = place("TYPE") else { return Ok((name, TEXT)) };
    let end = place("START").unwrap_or(words.len());
    let kind = words.get(start + 1..end).unwrap_or_default().join(" ");
    let kind = kind
        .parse()
        .map_err(|error: ParseTypeError| SqlError::new(format!("column {name}: {error}")))?;
    Ok((name, kind))
}

/// Converts a format of Apache's logs. Each `%` and the letter after it become a group.
fn format_regex(format: &str) -> String {
    let mut regex = String::new();
    let mut rest = format;
    while let Some((before, after)) = rest.split_once('%') {
        regex.push_str(&escape(before));
        let after = after.trim_start_matches(['>', '<']);
        let after =
            after.strip_prefix('{').and_then(|it| it.split_once('}')).map_or(after, |it| it.1);
        let mut letters = after.chars();
        regex.push_str(match letters.next() {
            Some('t') => r"\[([^\]]*)\]",
            _ if before.is_empty() && regex.is_empty() && letters.as_str().is_empty() => "(.*)",
            _ if before.ends_with('"') => r#"((?:\\.|[^"])*)"#,
            _ => r"(\S*)",
        });
        rest = letters.as_str();
    }
    regex + &escape(rest)
}

/// Parentheses of the text must not count as groups.
fn escape(text: &str) -> String {
    fancy_regex::escape(text).replace("\\(", r"\x28").replace("\\)", r"\x29")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_split() {
        let check = |function: &str, arguments: &[Scalar], line: &str, want: &[&str]| {
            let arguments: Vec<&Scalar> = arguments.iter().collect();
            let LogPattern { regex, columns: names } =
                pattern(function, &arguments).unwrap().unwrap();
            let regex = fancy_regex::Regex::new(&format!("^(?:{regex})$")).unwrap();
            let found = regex.captures(line).unwrap().unwrap();
            let found = found.iter().skip(1).map(|group| group.map_or("", |group| group.as_str()));
            let found: Vec<String> =
                found.zip(names).map(|(text, name)| format!("{}={text}", name.0)).collect();
            assert_eq!(found, want);
        };
        let text = |text: &str| Scalar::Text(text.to_owned());
        check(
            "VARIABLE_COLUMN_LOG_PARSE",
            &[text("A TYPE VARCHAR(4), b TYPE VARCHAR(4)"), text("||")],
            "x|y||z",
            &["A=x|y", "B=z"],
        );
        check(
            "VARIABLE_COLUMN_LOG_PARSE",
            &[Scalar::Long(2), text(".")],
            "a.",
            &["COLUMN1=a", "COLUMN2="],
        );
        check(
            "FIXED_COLUMN_LOG_PARSE",
            &[text(
                "A TYPE VARCHAR(4) START 1 FOR 2, B TYPE VARCHAR(4) START 2, C TYPE VARCHAR(4) START 9",
            )],
            "abcd",
            &["A=bc", "B=cd", "C="],
        );
        check(
            "W3C_LOG_PARSE",
            &[text("COMMON")],
            r#"10.0.0.1 - ann [06/May/2024:10:00:00 +0000] "GET /a b HTTP/1.1" 200 12"#,
            &[
                "COLUMN1=10.0.0.1",
                "COLUMN2=-",
                "COLUMN3=ann",
                "COLUMN4=06/May/2024:10:00:00 +0000",
                "COLUMN5=GET /a b HTTP/1.1",
                "COLUMN6=200",
                "COLUMN7=12",
            ],
        );
        let format = [text(r#""%r" %b"#)];
        check("W3C_LOG_PARSE", &format, r#""GET /\"a" 1"#, &[r#"COLUMN1=GET /\"a"#, "COLUMN2=1"]);
        check("W3C_LOG_PARSE", &format, r#""GET /\" 1"#, &[r"COLUMN1=GET /\", "COLUMN2=1"]);
    }
}
