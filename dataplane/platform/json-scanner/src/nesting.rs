//! Follows the strings and brackets of JSON byte by byte, for texts that arrive in parts or are too deep for recursion.

/// It does not check the syntax.
#[derive(Clone, Copy, Debug, Default)]
pub struct Nesting {
    /// The number of open objects and arrays.
    pub depth: usize,
    /// True after the quote that opens a string, until the quote that closes it.
    pub is_in_string: bool,
    is_escaped: bool,
}

impl Nesting {
    #[inline]
    pub fn push(&mut self, byte: u8) {
        if self.is_in_string {
            self.is_in_string = self.is_escaped || byte != b'"';
            self.is_escaped = !self.is_escaped && byte == b'\\';
            return;
        }
        match byte {
            b'[' | b'{' => self.depth += 1,
            b']' | b'}' => self.depth = self.depth.saturating_sub(1),
            _ => self.is_in_string = byte == b'"',
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn brackets_in_strings_do_not_count() {
        let mut nesting = Nesting::default();
        let depth_after = |byte| {
            nesting.push(byte);
            nesting.depth.to_string()
        };
        let depths: String = r#"[{"\"[\\":[]}]]"#.bytes().map(depth_after).collect();
        assert_eq!(depths, "122222222232100");
    }
}
