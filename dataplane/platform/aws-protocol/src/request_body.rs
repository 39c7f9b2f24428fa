//! The body of a request, in the chunks in which it arrived.

use std::sync::OnceLock;

use bytes::Bytes;
use memchr::memmem;

/// The body of a request. A decoder that can read the chunks saves a copy of the whole body.
#[derive(Debug)]
pub struct RequestBody {
    chunks: Vec<Bytes>,
    joined: OnceLock<Vec<u8>>,
    /// The members that a REST operation has in its path and its query.
    parameters: Vec<(String, String)>,
}

impl RequestBody {
    #[must_use]
    pub fn new(chunks: Vec<Bytes>) -> RequestBody {
        RequestBody { chunks, joined: OnceLock::new(), parameters: Vec::new() }
    }

    #[must_use]
    pub fn with_parameters(self, parameters: Vec<(String, String)>) -> RequestBody {
        RequestBody { parameters, ..self }
    }

    /// The values of all parameters with this name.
    pub fn parameters(&self, name: &'static str) -> impl Iterator<Item = &str> {
        self.parameters
            .iter()
            .filter(move |(known, _)| known == name)
            .map(|(_, value)| value.as_str())
    }

    #[must_use]
    pub fn chunks(&self) -> &[Bytes] {
        &self.chunks
    }

    #[must_use]
    pub fn size(&self) -> usize {
        self.chunks.iter().map(Bytes::len).sum()
    }

    /// Searches the body without joining its chunks.
    #[must_use]
    pub fn contains(&self, needle: &[u8]) -> bool {
        let overlap = needle.len().saturating_sub(1);
        // The last bytes before the next chunk.
        let mut border = Vec::new();
        self.chunks.iter().any(|chunk| {
            border.extend(chunk.iter().take(overlap));
            let is_found =
                memmem::find(&border, needle).or_else(|| memmem::find(chunk, needle)).is_some();
            if overlap < chunk.len() {
                border = chunk[chunk.len() - overlap..].to_vec();
            }
            is_found
        })
    }

    /// The whole body. If it has several chunks, the first call copies them.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        match self.chunks.as_slice() {
            [one] => one,
            chunks => self.joined.get_or_init(|| chunks.concat()),
        }
    }
}

impl<T: Into<Bytes>> From<T> for RequestBody {
    fn from(bytes: T) -> RequestBody {
        RequestBody::new(vec![bytes.into()])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_crosses_the_borders_of_chunks() {
        let text = Bytes::from("ar arn:aw:aws arn:aws:k");
        for end in 0..=text.len() {
            for start in 0..=end {
                let body = RequestBody::new(vec![
                    text.slice(..start),
                    text.slice(start..end),
                    text.slice(end..),
                ]);
                assert!(body.contains(b"arn:aws") && !body.contains(b"ar:aws"), "{body:?}");
                assert_eq!(body.bytes(), text);
            }
        }
    }
}
