//! Finds what is invisible or easy to overlook in YAML that was copied from a page. The parser's errors do not name it.

use serde_yaml::Value;

use super::document::Fault;

const NO_BREAK_SPACES: [char; 3] = ['\u{a0}', '\u{2007}', '\u{202f}'];
const NO_BREAK: &str =
    "the line has a no-break space, which YAML takes for text; replace it with a space";

/// The likely cause of an error in this line.
pub(super) fn cause(yaml: &str, error_line: usize) -> Option<Fault> {
    (1..).zip(yaml.lines()).find_map(|(line, text)| {
        let indentation = &text[..text.len() - text.trim_start().len()];
        let what = if text.starts_with("```") {
            "this is the fence of a Markdown code block; remove the line"
        } else if line == error_line && indentation.contains('\t') {
            "the line is indented with a tab, which YAML does not allow; indent with spaces"
        } else if line <= error_line && has_misplaced_space(text) {
            NO_BREAK
        } else {
            return None;
        };
        Some(Fault { line, what: what.to_owned() })
    })
}

/// True if a no-break space stands where YAML needs a space: in the indentation, or after a dash or a key.
fn has_misplaced_space(line: &str) -> bool {
    let rest = line.trim_start_matches([' ', '-']);
    let after_key = rest.split_once(':').filter(|(key, _)| !key.contains([' ', '#']));
    rest.starts_with(NO_BREAK_SPACES)
        || after_key.is_some_and(|(_, value)| value.starts_with(NO_BREAK_SPACES))
}

/// Finds a key that begins with a no-break space. The field is then at another level, where it can be ignored.
pub(super) fn misplaced_key(yaml: &str, value: &Value) -> Option<Fault> {
    match value {
        Value::Sequence(items) => items.iter().find_map(|item| misplaced_key(yaml, item)),
        Value::Mapping(fields) => fields.iter().find_map(|(key, value)| {
            let Some(key) = key.as_str().filter(|key| key.starts_with(NO_BREAK_SPACES)) else {
                return misplaced_key(yaml, value);
            };
            let line = yaml.lines().position(|line| line.contains(key)).unwrap_or(0) + 1;
            Some(Fault { line, what: NO_BREAK.to_owned() })
        }),
        _ => None,
    }
}
