//! Splits a file into lines, as editors and spreadsheets of all systems save them.

use std::io::{BufRead, BufReader, Read};

use anyhow::{bail, ensure};
use model::limits::RECORD_KIB_MAX;

/// The largest record that a stream can accept.
pub(super) const LINE_BYTES_MAX: usize = (RECORD_KIB_MAX as usize) << 10;
const BUFFER_BYTES: usize = 256 << 10;
const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

pub(super) struct Lines<R> {
    source: BufReader<R>,
    /// The first line decides: CR if it ends with CR alone, else LF.
    terminator: Option<u8>,
    /// The number of the last line that was read, from 1.
    pub(super) number: u64,
}

impl<R: Read> Lines<R> {
    pub(super) fn new(source: R) -> Lines<R> {
        Lines {
            source: BufReader::with_capacity(BUFFER_BYTES, source),
            terminator: None,
            number: 0,
        }
    }

    /// True if the next line can be read without waiting.
    pub(super) fn has_buffered_line(&self) -> bool {
        self.terminator.is_some_and(|terminator| self.source.buffer().contains(&terminator))
    }

    /// Returns the next line without its end.
    pub(super) fn read(&mut self) -> anyhow::Result<Option<Vec<u8>>> {
        self.number += 1;
        let mut line = Vec::new();
        // The limit leaves room for the mark and the end of a line of the maximum size.
        let mut source = (&mut self.source).take(LINE_BYTES_MAX as u64 + 8);
        match self.terminator {
            Some(terminator) => drop(source.read_until(terminator, &mut line)?),
            None => {
                self.terminator = Some(read_first_line(&mut source, &mut line)?);
                check_is_text(&line)?;
            }
        }
        if line.is_empty() {
            return Ok(None);
        }
        line.pop_if(|last| *last == b'\n');
        line.pop_if(|last| *last == b'\r');
        // Files that were joined have marks in the middle.
        if line.starts_with(BYTE_ORDER_MARK) {
            line.drain(..BYTE_ORDER_MARK.len());
        }
        ensure!(line.len() <= LINE_BYTES_MAX, "the line has more than 10 MiB, the largest record");
        Ok(Some(line))
    }
}

/// Returns the byte that ends the lines of this file.
fn read_first_line(source: &mut impl BufRead, line: &mut Vec<u8>) -> std::io::Result<u8> {
    while let Some(&byte) = source.fill_buf()?.first() {
        if line.last() == Some(&b'\r') && byte != b'\n' {
            return Ok(b'\r');
        }
        source.consume(1);
        line.push(byte);
        if byte == b'\n' {
            break;
        }
    }
    Ok(b'\n')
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
