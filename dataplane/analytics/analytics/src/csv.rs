//! Divides CSV into rows and fields.

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CsvSyntax {
    pub(crate) column_delimiter: String,
    pub(crate) row_delimiter: String,
    /// Between two of these, a field can have delimiters, and two quotes for one.
    pub(crate) quote: Option<char>,
    /// Makes the next character text.
    pub(crate) escape: Option<char>,
    /// Lines that begin with `#` are skipped, and so are the blanks at the start of a line.
    pub(crate) has_comments: bool,
    /// A quote counts only at the very start of a field, and must be closed.
    pub(crate) is_strict: bool,
}

/// The fields of a row, or why it cannot be read.
pub(crate) type Fields = Result<Vec<String>, String>;

/// The text behind a field.
enum After<'a> {
    Column(&'a str),
    /// The field was the last one of its row.
    Row(&'a str),
}

impl CsvSyntax {
    pub(crate) fn new(column_delimiter: &str, row_delimiter: &str) -> CsvSyntax {
        CsvSyntax {
            column_delimiter: column_delimiter.to_owned(),
            row_delimiter: row_delimiter.to_owned(),
            quote: Some('"'),
            escape: None,
            has_comments: false,
            is_strict: false,
        }
    }

    pub(crate) fn is_whole_lines(&self) -> bool {
        self.column_delimiter == self.row_delimiter
    }

    /// A query reads whole lines with their quotes.
    pub(crate) fn for_query(self) -> CsvSyntax {
        CsvSyntax { quote: self.quote.filter(|_| !self.is_whole_lines()), ..self }
    }

    /// The rows of a text, each with at most `fields_max` fields.
    pub(crate) fn rows(&self, text: &str, fields_max: usize) -> impl Iterator<Item = Fields> {
        let mut rest = text;
        std::iter::from_fn(move || {
            rest = Some(self.next_row(rest)).filter(|rest| !rest.is_empty())?;
            let mut fields = Vec::new();
            // The length of the text from the end of the row on.
            let mut behind = usize::MAX;
            loop {
                let Some((field, after)) = self.field(rest, &mut behind) else {
                    rest = "";
                    return Some(Err("a quote is not closed".to_owned()));
                };
                if fields.len() < fields_max {
                    fields.push(field);
                }
                match after {
                    After::Column(after) => rest = after,
                    After::Row(after) => {
                        rest = after;
                        return Some(Ok(fields));
                    }
                }
            }
        })
    }

    /// Skips empty lines and comments.
    fn next_row<'a>(&self, mut rest: &'a str) -> &'a str {
        loop {
            rest = rest.trim_start_matches(&*self.row_delimiter);
            match rest.chars().next().filter(|_| self.has_comments) {
                Some(' ') => rest = &rest[1..],
                Some('#') => rest = rest.split_once(&*self.row_delimiter).map_or("", |it| it.1),
                _ => return rest,
            }
        }
    }

    /// Reads a field. `behind` is the length of the text from the end of the row on, and is larger than that of `text` if the
    /// end is not known yet. Returns `None` if the syntax is strict, and the last quote is missing.
    fn field<'a>(&self, text: &'a str, behind: &mut usize) -> Option<(String, After<'a>)> {
        let start = if self.is_strict { text } else { text.trim_start_matches(' ') };
        let opened = self.quote.and_then(|quote| Some((quote, start.strip_prefix(quote)?)));
        let quoted = opened.and_then(|(quote, inner)| self.quoted(inner, quote));
        if self.is_strict && opened.is_some() && quoted.is_none() {
            return None;
        }
        let has_quotes = quoted.is_some();
        let (mut field, mut rest) = quoted.unwrap_or((String::new(), text));
        loop {
            if rest.len() < *behind {
                *behind = rest.find(&self.row_delimiter).map_or(0, |end| rest.len() - end);
            }
            let end_of_row = rest.len() - *behind;
            let (before, escaped) = self.split_at_escape(&rest[..end_of_row]);
            let end = before.find(&self.column_delimiter);
            if end.is_none() && escaped {
                field.push_str(before);
                rest = take_escaped(&rest[before.len()..], &mut field);
                continue;
            }
            let mut part = &rest[..end.unwrap_or(end_of_row)];
            if end.is_none() && self.row_delimiter == "\n" {
                // Lines of Windows programs.
                part = part.strip_suffix('\r').unwrap_or(part);
            }
            // Blanks behind the quotes do not belong to the field.
            if !has_quotes || !part.trim().is_empty() {
                field.push_str(part);
            }
            let after = match end {
                Some(end) => After::Column(&rest[end + self.column_delimiter.len()..]),
                None => After::Row(rest.get(end_of_row + self.row_delimiter.len()..).unwrap_or("")),
            };
            return Some((field, after));
        }
    }

    /// The text up to an escape character in its first field, and whether there is one.
    fn split_at_escape<'a>(&self, text: &'a str) -> (&'a str, bool) {
        let ends_search = |it| Some(it) == self.escape || self.column_delimiter.starts_with(it);
        let found = self
            .escape
            .and_then(|escape| text.find(ends_search).filter(|at| text[*at..].starts_with(escape)));
        found.map_or((text, false), |at| (&text[..at], true))
    }

    /// Reads up to the last quote. Returns the content, and the text behind it.
    fn quoted<'a>(&self, mut rest: &'a str, quote: char) -> Option<(String, &'a str)> {
        let mut field = String::new();
        loop {
            let (part, special) =
                rest.split_at(rest.find(|it| it == quote || Some(it) == self.escape)?);
            field.push_str(part);
            rest = match special.strip_prefix(quote) {
                Some(after) if !after.starts_with(quote) => return Some((field, after)),
                _ => take_escaped(special, &mut field),
            };
        }
    }
}

/// Adds the second character of a text to a field, and returns the rest.
fn take_escaped<'a>(text: &'a str, field: &mut String) -> &'a str {
    let mut characters = text.chars();
    field.extend(characters.nth(1).map(|character| match character {
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        '0' => '\0',
        other => other,
    }));
    characters.as_str()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_can_have_quotes() {
        let rows = |text: &str| -> Vec<Vec<String>> {
            CsvSyntax::new(",", "\n").rows(text, 3).map(Result::unwrap).collect()
        };
        assert_eq!(rows("a,b,c\n\nd,,\n"), [["a", "b", "c"], ["d", "", ""]]);
        assert_eq!(rows("\"a,\"\"b\"\"\n\" , \"c\" ,d e,f"), [["a,\"b\"\n", "c", "d e"]]);
        assert_eq!(rows("\"a,b\nc"), [vec!["\"a", "b"], vec!["c"]]);
    }
}
