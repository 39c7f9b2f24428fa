//! Errors as text, for logs, conditions and documents.

use std::error::Error;
use std::io;

/// The longest text that is copied from another program.
pub const TEXT_CHARS_MAX: usize = 1_024;

/// Returns the text, or its beginning followed by dots if it is too long.
pub fn shorten(text: &str) -> String {
    match text.char_indices().nth(TEXT_CHARS_MAX) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text.to_owned(),
    }
}

/// Formats an error and its causes in one line. Each text appears once, because many libraries repeat the text
/// of a cause in their own.
pub fn one_line(error: &(dyn Error + 'static)) -> String {
    let mut texts = Vec::<String>::new();
    for cause in causes(error) {
        // The innermost cause of a failed request is the only useful one: "Connection refused".
        let request = cause.downcast_ref::<reqwest::Error>();
        let text = match request.and_then(|request| causes(request).last()) {
            Some(innermost) => innermost.to_string(),
            None => cause.to_string(),
        };
        let repeated = cause.to_string();
        if let Some(last) = texts.last_mut()
            && let Some(own) = last.strip_suffix(repeated.as_str())
        {
            *last = own.trim_end_matches([' ', ':', '-']).to_owned();
        }
        texts.push(text);
        if request.is_some() {
            break;
        }
    }
    texts.retain(|text| !text.is_empty());
    without_signatures(&texts.join(": "))
}

/// The URLs of Azure contain the shared access signature, which is a secret.
fn without_signatures(text: &str) -> String {
    let mut parts = text.split("sig=");
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| {
        let is_secret = text.ends_with(['?', '&']);
        let end = if is_secret { part.find(['&', ' ', ')']).unwrap_or(part.len()) } else { 0 };
        format!("{text}sig={}", &part[end..])
    })
}

/// Iterates over an error and its causes. `source` of an I/O error skips the error that it wraps.
pub fn causes<'a>(
    error: &'a (dyn Error + 'static),
) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |error| {
        let error: &'a (dyn Error + 'static) = *error;
        let wrapped = error.downcast_ref::<io::Error>().and_then(io::Error::get_ref);
        match wrapped {
            Some(wrapped) => Some(wrapped as &(dyn Error + 'static)),
            None => error.source(),
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shared_access_signature_is_left_out() {
        let error =
            io::Error::other("GET http://a/b?sv=1&sig=a%2Bb&sp=r in 2 s, or ?sig=c: nosig=1");
        assert_eq!(one_line(&error), "GET http://a/b?sv=1&sig=&sp=r in 2 s, or ?sig= nosig=1");
    }

    #[derive(Debug, thiserror::Error)]
    #[error("{text}")]
    struct Layer {
        text: &'static str,
        source: Option<Box<Layer>>,
    }

    fn check(texts: &[&'static str], want: &str) {
        let layer = |source, text: &&'static str| Some(Box::new(Layer { text, source }));
        let error = texts.iter().rev().fold(None, layer).unwrap();
        assert_eq!(one_line(&*error), want);
    }

    #[test]
    fn causes_are_printed_once() {
        check(&["a", "b", "c"], "a: b: c");
        check(&["a: b: c", "b: c", "c"], "a: b: c");
        check(
            &["bucket x", "PUT in 3ms  - HTTP: no", "HTTP: no", "HTTP: no", "no"],
            "bucket x: PUT in 3ms: HTTP: no",
        );
        check(&["a", "a"], "a");
    }

    #[test]
    fn an_error_within_an_io_error_is_a_cause() {
        let inner = Box::new(Layer { text: "inner", source: None });
        let error = io::Error::other(Layer { text: "outer", source: Some(inner) });
        assert_eq!(one_line(&error), "outer: inner");
    }
}
