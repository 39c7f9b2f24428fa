//! Splits a file into lines, as editors and spreadsheets of all systems save them.

use std::io::{BufRead, BufReader, Read};

use anyhow::{bail, ensure};
use model::limits::RECORD_KIB_MAX;

/// The largest record that a stream can accept.
pub(super) const LINE_BYTES_MAX: usize = (RECORD_KIB_MAX as usize) << 10;
const BUFFER_BYTES: usize = 256 << 10;
pub(super) const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

pub(super) struct Lines<R> {
    source: BufReader<R>,
    /// True if the first line ends with CR alone. In other files, a CR within a line is data.
    has_cr_endings: bool,
    /// The number of the last line that was read, from 1.
    pub(super) number: u64,
    /// The end of the line before the last one, and of the last one.
    endings: [&'static str; 2],
}

impl<R: Read> Lines<R> {
    pub(super) fn new(source: R) -> Lines<R> {
        Lines {
            source: BufReader::with_capacity(BUFFER_BYTES, source),
            has_cr_endings: false,
            number: 0,
            endings: [""; 2],
        }
    }

    pub(super) fn source(&self) -> &R {
        self.source.get_ref()
    }

    /// The line break before the last line.
    pub(super) fn previous_ending(&self) -> &'static str {
        self.endings[0]
    }

    /// True if the next line can be read without waiting.
    pub(super) fn has_buffered_line(&self) -> bool {
        let buffer = self.source.buffer();
        // After a CR, the reader looks at the next byte.
        let has_cr = || buffer.split_last().is_some_and(|(_, before)| before.contains(&b'\r'));
        (self.has_cr_endings && has_cr()) || buffer.contains(&b'\n')
    }

    /// Returns the next line without its end.
    pub(super) fn read(&mut self) -> anyhow::Result<Option<Vec<u8>>> {
        self.number += 1;
        let mut line = Vec::new();
        // The limit leaves room for the mark and the end of a line of the maximum size.
        let mut source = (&mut self.source).take(LINE_BYTES_MAX as u64 + 8);
        if self.number == 1 {
            read_to_any_ending(&mut source, &mut line)?;
            check_is_text(&line)?;
            self.has_cr_endings = line.last() == Some(&b'\r');
        } else if self.has_cr_endings {
            read_to_any_ending(&mut source, &mut line)?;
        } else {
            source.read_until(b'\n', &mut line)?;
        }
        if line.is_empty() {
            return Ok(None);
        }
        let ending = ["\r\n", "\n", "\r"].into_iter().find(|it| line.ends_with(it.as_bytes()));
        self.endings = [self.endings[1], ending.unwrap_or_default()];
        line.truncate(line.len() - self.endings[1].len());
        // Files that were joined have marks in the middle.
        if line.starts_with(BYTE_ORDER_MARK) {
            line.drain(..BYTE_ORDER_MARK.len());
        }
        ensure!(line.len() <= LINE_BYTES_MAX, "the line has more than 10 MiB, the largest record");
        Ok(Some(line))
    }
}

/// Reads a line that ends with LF, CRLF or CR.
fn read_to_any_ending(source: &mut impl BufRead, line: &mut Vec<u8>) -> std::io::Result<()> {
    while line.last() != Some(&b'\n')
        && let Some(&byte) = source.fill_buf()?.first()
        && (line.last() != Some(&b'\r') || byte == b'\n')
    {
        source.consume(1);
        line.push(byte);
    }
    Ok(())
}

fn check_is_text(first_line: &[u8]) -> anyhow::Result<()> {
    match first_line {
        [0x1f, 0x8b, ..] => bail!("the file is compressed with gzip; pipe it through zcat"),
        [b'P', b'K', 3, 4, ..] => bail!("the file is an archive or a workbook; save it as CSV"),
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => {
            bail!(
                "the file is encoded in UTF-16; save it as UTF-8, or pipe it through iconv -f UTF-16"
            )
        }
        _ if first_line.contains(&0) => {
            bail!("the file is binary or in UTF-16; save it as text in UTF-8")
        }
        _ => Ok(()),
    }
}
