//! Rewrites a file with a JSON array, so that each element is a line. Other files stay as they are.

use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, Read};

use json_scanner::Nesting;

use super::json;
use super::lines::{BYTE_ORDER_MARK, LINE_BYTES_MAX};

pub(super) struct ArrayLines<R> {
    source: BufReader<R>,
    /// `None` until the start of the file was read.
    is_array: Option<bool>,
    splitter: Splitter,
    out: VecDeque<u8>,
}

/// Finds the ends of elements. Their syntax is checked later, as that of any line.
#[derive(Default)]
struct Splitter {
    nesting: Nesting,
    /// The last byte that was no space, and whether spaces have followed it.
    last: u8,
    has_space: bool,
    error: Option<&'static str>,
}

impl<R: Read> ArrayLines<R> {
    pub(super) fn new(source: R, can_be_array: bool) -> ArrayLines<R> {
        let (source, is_array) = (BufReader::new(source), (!can_be_array).then_some(false));
        ArrayLines { source, is_array, splitter: Splitter::default(), out: VecDeque::new() }
    }

    pub(super) fn is_array(&self) -> bool {
        self.is_array == Some(true)
    }

    /// A file with a whole array in its first line, and further lines, has one record in each line.
    fn read_start(&mut self) -> io::Result<()> {
        let mut start = Vec::new();
        let first = self.read_filled_line(&mut start)?;
        let is_array = first.starts_with('[')
            && (json::check(&first).is_err() || self.read_filled_line(&mut start)?.is_empty());
        self.is_array = Some(is_array);
        match is_array {
            true => self
                .splitter
                .push(start.strip_prefix(BYTE_ORDER_MARK).unwrap_or(&start), &mut self.out),
            false => self.out = start.into(),
        }
        Ok(())
    }

    /// Appends lines to `bytes`, and returns the first one that is not blank.
    fn read_filled_line(&mut self, bytes: &mut Vec<u8>) -> io::Result<String> {
        let mut source = (&mut self.source).take(LINE_BYTES_MAX as u64);
        loop {
            let length = source.read_until(b'\n', bytes)?;
            let line = String::from_utf8_lossy(&bytes[bytes.len() - length..]);
            let line = line.trim_start_matches('\u{feff}').trim();
            if length == 0 || !line.is_empty() {
                return Ok(line.to_owned());
            }
        }
    }
}

impl<R: Read> Read for ArrayLines<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.is_array.is_none() {
            self.read_start()?;
        }
        while self.out.is_empty() {
            if !self.is_array() {
                return self.source.read(buffer);
            }
            self.splitter.error.map_or(Ok(()), |error| Err(io::Error::other(error)))?;
            let bytes = self.source.fill_buf()?;
            let length = bytes.len();
            match (length, self.splitter.nesting.depth) {
                (0, 0) => return Ok(0),
                (0, _) => return Err(io::Error::other("the array is not closed")),
                _ => self.splitter.push(bytes, &mut self.out),
            }
            self.source.consume(length);
        }
        self.out.read(buffer)
    }
}

impl Splitter {
    fn push(&mut self, bytes: &[u8], out: &mut VecDeque<u8>) {
        self.error = bytes.iter().try_for_each(|byte| self.push_byte(*byte, out)).err();
    }

    fn push_byte(&mut self, byte: u8, out: &mut VecDeque<u8>) -> Result<(), &'static str> {
        let Nesting { depth, is_in_string, .. } = self.nesting;
        self.nesting.push(byte);
        if is_in_string {
            if byte == b'\n' || byte == b'\r' {
                return Err("a string is not closed in its line");
            }
            out.push_back(byte);
            return Ok(());
        }
        if byte.is_ascii_whitespace() {
            self.has_space = true;
            return Ok(());
        }
        let is_punctuation = |byte: u8| b"[]{},:".contains(&byte);
        match (depth, byte) {
            (0, b'[') => {}
            (0, _) => return Err("text follows the end of the array"),
            (1, b',' | b']') => out.push_back(b'\n'),
            // Without its space, the invalid `1 2` would become 12.
            _ if self.has_space && !is_punctuation(self.last) && !is_punctuation(byte) => {
                out.extend([b' ', byte])
            }
            _ => out.push_back(byte),
        }
        (self.last, self.has_space) = (byte, false);
        Ok(())
    }
}
