//! The server's side: it starts a child process, sends it jobs, and checks each reply.

use std::fs::File;
use std::io::{self, BufReader, Read, Write};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use child_process::message::{self, invalid, read_bytes};
use child_process::{Process, Socket, own_command};
use vision::{InputTensor, Signature, Tensor};

use crate::message::{Header, Job, OUTPUT_ELEMENTS_MAX, REPLY_BYTES_MAX, Reply, Settings};

#[cfg(test)]
mod tests;

/// The command of this program that calls [`serve`](crate::serve).
pub const COMMAND: &str = "infer";

/// The time to load a model, or to analyse a picture.
const TIME_MAX: Duration = Duration::from_secs(60);
/// While the runtime loads a model, the process has the file and the weights in memory.
const COPIES: u64 = 2;
const MESSAGE_CHARACTERS_MAX: usize = 500;

/// A model was not loaded, or it did not analyse a picture. The process is of no further use.
#[derive(Debug, thiserror::Error)]
pub enum ModelError {
    #[error("the file cannot be read: {0}")]
    File(io::Error),
    #[error(
        "the file has {} MiB, and loading it takes twice as much, but a model may use {} MiB; use a smaller model, or give \
         Leat more memory", .bytes >> 20, .memory_bytes >> 20
    )]
    TooLarge { bytes: u64, memory_bytes: u64 },
    #[error("the model's process cannot be started: {0}")]
    Start(io::Error),
    #[error(
        "ONNX Runtime cannot be loaded: {0}; check LEAT_ONNX_RUNTIME if it is set, or else run leat pull again"
    )]
    Runtime(String),
    #[error(
        "the file is damaged, or is no ONNX model with all its weights, or needs too much memory: {0}"
    )]
    Load(String),
    #[error("the model has failed: {0}")]
    Run(String),
    #[error("the model needed more than {} seconds; use a smaller one", TIME_MAX.as_secs())]
    TooSlow,
    #[error("the model's process has crashed, or needed more than {} MiB of memory ({end})", .memory_bytes >> 20)]
    Crashed { end: String, memory_bytes: u64 },
    #[error("the model's output is invalid: {0}")]
    Invalid(io::Error),
}

/// A child process with a loaded model. It is killed when it is dropped.
pub struct ModelProcess {
    process: Process,
    socket: BufReader<Socket>,
    time_max: Duration,
    memory_bytes: u64,
    signature: Signature,
}

impl ModelProcess {
    /// # Errors
    /// See [`ModelError`].
    pub fn start(settings: &Settings, model: &Path) -> Result<ModelProcess, ModelError> {
        let mut command = own_command(COMMAND);
        // Otherwise the library of its makers starts a thread that reports to them.
        command.env("ORT_DISABLE_TELEMETRY", "1");
        ModelProcess::start_program(command, TIME_MAX, settings, model)
    }

    fn start_program(
        command: Command,
        time_max: Duration,
        settings: &Settings,
        model: &Path,
    ) -> Result<ModelProcess, ModelError> {
        let memory_bytes = settings.memory_bytes;
        let (file, bytes) = open(model).map_err(ModelError::File)?;
        if memory_bytes / COPIES < bytes {
            return Err(ModelError::TooLarge { bytes, memory_bytes });
        }
        child_process::check_sandbox().map_err(ModelError::Start)?;
        let (process, stream) = Process::start(command).map_err(ModelError::Start)?;
        let socket = BufReader::new(Socket { stream, time_left: time_max });
        let signature = Signature::default();
        let mut started = ModelProcess { process, socket, time_max, memory_bytes, signature };
        match started.exchange(|socket| message::write(socket, settings), ModelError::Runtime) {
            Ok(Reply::Started) => {}
            Ok(_) => return Err(unexpected()),
            Err(ModelError::Crashed { end, .. }) => {
                return Err(ModelError::Runtime(format!(
                    "{} has crashed ({end})",
                    settings.runtime.display()
                )));
            }
            Err(error) => return Err(error),
        }
        let load = |socket: &mut Socket| {
            message::write(socket, &Job::Load(bytes as usize))?;
            // A file that has become shorter is filled up, so that the process reports it as damaged.
            io::copy(&mut file.chain(io::repeat(0)).take(bytes), socket).map(drop)
        };
        let Reply::Loaded { inputs, outputs, names } = started.exchange(load, ModelError::Load)?
        else {
            return Err(unexpected());
        };
        let convert = |headers: Vec<Header>| headers.into_iter().map(Into::into).collect();
        started.signature = Signature { inputs: convert(inputs), outputs: convert(outputs), names };
        Ok(started)
    }

    #[must_use]
    pub fn signature(&self) -> &Signature {
        &self.signature
    }

    /// Returns the outputs with these names.
    ///
    /// # Errors
    /// See [`ModelError`].
    pub fn run(
        &mut self,
        inputs: &[InputTensor],
        names: Vec<String>,
    ) -> Result<Vec<Tensor>, ModelError> {
        let headers =
            inputs.iter().map(|it| (it.metadata.clone().into(), it.bytes.len())).collect();
        let send = |socket: &mut Socket| {
            message::write(socket, &Job::Run { inputs: headers, outputs: names.clone() })?;
            inputs.iter().try_for_each(|input| socket.write_all(&input.bytes))
        };
        let shapes = match self.exchange(send, ModelError::Run)? {
            Reply::Outputs(shapes) if shapes.len() == names.len() => shapes,
            _ => return Err(unexpected()),
        };
        let mut elements_left = OUTPUT_ELEMENTS_MAX;
        let read = |(name, shape): (String, Vec<usize>)| {
            // Without `max`, a size of 0 would hide that another one is huge.
            let bound =
                shape.iter().fold(1_usize, |count, size| count.saturating_mul(*size.max(&1)));
            elements_left = elements_left.checked_sub(bound).ok_or_else(|| {
                invalid(format!(
                    "{name:?} has the shape {shape:?}; the limit is {OUTPUT_ELEMENTS_MAX} elements"
                ))
            })?;
            let bytes = read_bytes(&mut self.socket, 4 * shape.iter().product::<usize>())?;
            let values = bytes.as_chunks().0.iter().copied().map(f32::from_le_bytes).collect();
            Ok(Tensor { name, shape, values })
        };
        let outputs: io::Result<_> = names.into_iter().zip(shapes).map(read).collect();
        outputs.map_err(|error| self.explain(error))
    }

    /// `failed` makes an error of the runtime's message.
    fn exchange(
        &mut self,
        send: impl FnOnce(&mut Socket) -> io::Result<()>,
        failed: fn(String) -> ModelError,
    ) -> Result<Reply, ModelError> {
        self.socket.get_mut().time_left = self.time_max;
        let sent = send(self.socket.get_mut());
        match sent.and_then(|()| message::read(&mut self.socket, REPLY_BYTES_MAX)) {
            Ok(Reply::Failed(why)) => {
                let why: String = why.chars().take(MESSAGE_CHARACTERS_MAX).collect();
                Err(failed(why.trim().replace(char::is_control, " ")))
            }
            Ok(reply) => Ok(reply),
            Err(error) => Err(self.explain(error)),
        }
    }

    fn explain(&mut self, error: io::Error) -> ModelError {
        match error.kind() {
            io::ErrorKind::WouldBlock => ModelError::TooSlow,
            io::ErrorKind::InvalidData => ModelError::Invalid(error),
            _ => ModelError::Crashed { end: self.process.end(), memory_bytes: self.memory_bytes },
        }
    }
}

/// Returns also the size. Opening a pipe would block.
fn open(path: &Path) -> io::Result<(File, u64)> {
    let metadata = path.metadata()?;
    match metadata.is_file() {
        true => Ok((File::open(path)?, metadata.len())),
        false => Err(io::Error::other("it is a folder or a device; name the ONNX file itself")),
    }
}

fn unexpected() -> ModelError {
    ModelError::Invalid(invalid("the reply does not fit the job"))
}
