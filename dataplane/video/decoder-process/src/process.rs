//! Starts and ends a child process, and limits the time that the server waits for it.

use std::io::{self, BufReader, Write};
use std::process::Command;
use std::time::{Duration, Instant};

use child_process::{Process, Socket, message, own_command};

use crate::message::{Job, REPLY_BYTES_MAX, Reply, TIME_MAX};

/// The command of this program that calls [`serve`](crate::serve).
pub const COMMAND: &str = "decode";

/// A fragment was not decoded to its end.
#[derive(Debug, thiserror::Error)]
pub enum DecodeError {
    /// The decoder has refused the media.
    #[error("{0}")]
    Media(String),
    /// A photo has too many pixels.
    #[error("{0}")]
    TooLarge(String),
    #[error("the decoder's process cannot be started: {0}")]
    Start(io::Error),
    #[error("the decoder needed more than {} seconds", TIME_MAX.as_secs())]
    TooSlow,
    #[error("the decoder's process has crashed, or needed too much memory ({0})")]
    Crashed(String),
    #[error("the server has no memory for the decoder now")]
    NoMemory,
    #[error("the decoder's output is invalid: {0}")]
    Invalid(io::Error),
}

/// The program of a child process, and the time that it has.
pub(crate) struct Program {
    pub(crate) command: Command,
    pub(crate) time_max: Duration,
}

impl Program {
    pub(crate) fn own() -> Program {
        Program { command: own_command(COMMAND), time_max: TIME_MAX }
    }

    pub(crate) fn start(self) -> Result<Running, DecodeError> {
        child_process::check_sandbox().map_err(DecodeError::Start)?;
        let (process, stream) = Process::start(self.command).map_err(DecodeError::Start)?;
        let socket = BufReader::new(Socket { stream, time_left: self.time_max });
        Ok(Running { process, socket, time_max: self.time_max, worked: Duration::ZERO })
    }
}

/// A child process. It is killed when it is dropped.
pub(crate) struct Running {
    process: Process,
    socket: BufReader<Socket>,
    time_max: Duration,
    /// The duration of all jobs so far.
    worked: Duration,
}

impl Running {
    /// The limit on processor time is for all jobs together, so most of it must be left for another one.
    pub(crate) fn has_time(&self) -> bool {
        self.worked < self.time_max / 6
    }

    /// Runs a job. `each` receives its pictures or levels, and reads what follows them. No job may follow an error.
    pub(crate) fn run(
        &mut self,
        job: &Job,
        fragments: &[&[u8]],
        mut each: impl FnMut(Reply, &mut BufReader<Socket>) -> io::Result<()>,
    ) -> Result<(), DecodeError> {
        let (socket, started) = (&mut self.socket, Instant::now());
        socket.get_mut().time_left = self.time_max;
        let mut exchange = || {
            message::write(socket.get_mut(), job)?;
            fragments.iter().try_for_each(|fragment| socket.get_mut().write_all(fragment))?;
            loop {
                match message::read(socket, REPLY_BYTES_MAX)? {
                    Reply::End(end) => return Ok(end),
                    reply => each(reply, socket)?,
                }
            }
        };
        let end: io::Result<_> = exchange();
        self.worked += started.elapsed();
        match end {
            Ok(end) => end.map_err(|why| DecodeError::Media(why.replace(char::is_control, " "))),
            Err(error) => Err(match error.kind() {
                io::ErrorKind::WouldBlock => DecodeError::TooSlow,
                io::ErrorKind::InvalidData => DecodeError::Invalid(error),
                _ if self.process.end() == child_process::ENDED_FOR_MEMORY => DecodeError::NoMemory,
                _ => DecodeError::Crashed(self.process.end()),
            }),
        }
    }
}
