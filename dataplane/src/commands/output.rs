//! What commands print: results on standard output, and notes about them on standard error.

use std::io::{self, ErrorKind, IsTerminal, Write};
use std::os::fd::AsFd;

use anyhow::ensure;
use tokio::io::Interest;
use tokio::net::unix::pipe;

pub(super) type Row = Vec<String>;

/// Prints a line.
pub(super) fn print(text: &str) {
    write(format!("{text}\n").as_bytes());
}

/// Ends the process if the write fails; quietly if nobody reads any more, as after `| head`.
pub(super) fn write(bytes: &[u8]) {
    let mut stdout = io::stdout().lock();
    match stdout.write_all(bytes).and_then(|()| stdout.flush()) {
        Ok(()) => {}
        Err(error) if error.kind() == ErrorKind::BrokenPipe => std::process::exit(0),
        Err(error) => {
            note(&format!("Error: writing to standard output failed: {error}"));
            std::process::exit(1);
        }
    }
}

/// Prints a line to standard error.
pub(crate) fn note(text: &str) {
    // There is no other place to report a failure.
    let _ = writeln!(io::stderr(), "{text}");
}

/// Asks on the terminal, and fails with `refusal` unless the answer is yes.
pub(super) fn confirm(effect: &str, question: &str, refusal: &'static str) -> anyhow::Result<()> {
    ensure!(io::stdin().is_terminal(), "{effect} To confirm it without a terminal, add --yes.");
    note(&format!("{effect} {question} [y/N]"));
    let answer = io::stdin().lines().next().transpose()?.unwrap_or_default();
    ensure!(["y", "yes"].contains(&&*answer.trim().to_lowercase()), refusal);
    Ok(())
}

/// Completes when standard output is a pipe that has lost its reader.
pub(super) async fn pipe_closed() {
    // A regular file cannot be watched. The function with checks would make the pipe non-blocking.
    let copy = io::stdout().as_fd().try_clone_to_owned();
    if let Ok(stdout) = copy.and_then(pipe::Sender::from_owned_fd_unchecked)
        && stdout.ready(Interest::ERROR).await.is_ok()
    {
        return;
    }
    std::future::pending().await
}

/// Escapes what a terminal would execute or could not show. Tabs stay.
pub(super) fn printable(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            match character.is_control() && character != '\t' {
                true => text.extend(character.escape_default()),
                false => text.push(character),
            }
        }
        text.extend(chunk.invalid().escape_ascii().map(char::from));
    }
    text
}

pub(super) fn table(columns: &[&str], rows: &[Row]) -> String {
    let header: Row = columns.iter().map(|name| (*name).to_owned()).collect();
    let rows = || std::iter::once(&header).chain(rows);
    let width = |column: usize| rows().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..columns.len()).map(width).collect();
    let line = |row: &Row| {
        let cells = row.iter().zip(&widths).map(|(cell, width)| format!("{cell:width$}"));
        cells.collect::<Vec<_>>().join("   ").trim_end().to_owned()
    };
    rows().map(line).collect::<Vec<_>>().join("\n")
}

/// As in `1 record` and `2 records`.
pub(super) fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_and_invalid_bytes_are_escaped() {
        let bytes = ["Zürich\t\u{1b}[2J\u{9b}\n".as_bytes(), b"\xff"].concat();
        assert_eq!(printable(&bytes), "Zürich\t\\u{1b}[2J\\u{9b}\\n\\xff");
    }
}
