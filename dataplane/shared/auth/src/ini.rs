//! The lines of AWS's shared credentials file and configuration file.

/// A line that is neither empty nor a comment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IniLine<'a> {
    Section(&'a str),
    Setting {
        /// The number of white space characters before the name.
        indent: usize,
        name: &'a str,
        value: &'a str,
    },
    /// The fence of a Markdown code block.
    Fence,
    Invalid,
}

/// Returns the lines with their numbers, which count from 1.
pub fn ini_lines(text: &str) -> impl Iterator<Item = (usize, IniLine<'_>)> {
    // Editors on Windows begin a file with a byte order mark.
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    let lines = text.lines().flat_map(|line| line.split('\r'));
    (1..).zip(lines).filter_map(|(number, line)| Some((number, parse(line)?)))
}

fn parse(line: &str) -> Option<IniLine<'_>> {
    let content = line.trim();
    if content.is_empty() || is_comment(content) {
        return None;
    }
    if content.starts_with("```") {
        return Some(IniLine::Fence);
    }
    let parsed = match content.strip_prefix('[') {
        Some(header) => header
            .rsplit_once(']')
            .filter(|(_, rest)| rest.is_empty() || is_comment(rest.trim_start()))
            .map(|(name, _)| IniLine::Section(name.trim())),
        None => content.split_once(['=', ':']).map(|(name, value)| IniLine::Setting {
            indent: line.chars().take_while(|it| it.is_whitespace()).count(),
            name: name.trim(),
            value: value.trim(),
        }),
    };
    Some(parsed.unwrap_or(IniLine::Invalid))
}

fn is_comment(text: &str) -> bool {
    text.starts_with(['#', ';'])
}
