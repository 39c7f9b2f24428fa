//! Limits the time that a server waits for its child process.

use std::io::{self, Read, Write};
use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

/// The connection to a process. Only the time in its calls counts, because the server can do other work between them. When
/// no time is left, calls fail with `WouldBlock`.
pub struct Socket {
    pub stream: UnixStream,
    pub time_left: Duration,
}

impl Socket {
    fn timed(
        &mut self,
        call: impl FnOnce(&mut UnixStream, Duration) -> io::Result<usize>,
    ) -> io::Result<usize> {
        if self.time_left.is_zero() {
            return Err(io::ErrorKind::WouldBlock.into());
        }
        let started = Instant::now();
        let result = call(&mut self.stream, self.time_left);
        self.time_left = self.time_left.saturating_sub(started.elapsed());
        result
    }
}

impl Read for Socket {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        self.timed(|stream, time| {
            stream.set_read_timeout(Some(time)).and_then(|()| stream.read(bytes))
        })
    }
}

impl Write for Socket {
    #[expect(clippy::disallowed_methods, reason = "the caller writes the rest")]
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.timed(|stream, time| {
            stream.set_write_timeout(Some(time)).and_then(|()| stream.write(bytes))
        })
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
