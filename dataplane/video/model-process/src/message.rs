//! What the server and the child process send each other.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use vision::TensorMetadata;

/// The limit for a [`Reply`], without the elements of tensors. The labels of a model are part of it.
pub(crate) const REPLY_BYTES_MAX: usize = 1 << 20;
/// The limit for the outputs of a picture. Those of a large YOLO model have three million elements.
pub(crate) const OUTPUT_ELEMENTS_MAX: usize = 16 << 20;

/// How a process runs its model. It is the first message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Settings {
    /// The library of ONNX Runtime.
    pub runtime: PathBuf,
    pub threads: usize,
    pub memory_bytes: u64,
}

/// A [`TensorMetadata`], whose own serialisation is only for JSON.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Header {
    pub(crate) name: String,
    pub(crate) datatype: String,
    pub(crate) shape: Vec<i64>,
}

impl From<Header> for TensorMetadata {
    fn from(Header { name, datatype, shape }: Header) -> TensorMetadata {
        TensorMetadata { name, datatype, shape }
    }
}

impl From<TensorMetadata> for Header {
    fn from(TensorMetadata { name, datatype, shape }: TensorMetadata) -> Header {
        Header { name, datatype, shape }
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Job {
    /// This many bytes of the ONNX file follow it.
    Load(usize),
    /// The bytes of each input follow it.
    Run { inputs: Vec<(Header, usize)>, outputs: Vec<String> },
}

impl Job {
    /// The sizes of the parts that follow.
    pub(crate) fn sizes(&self) -> Vec<usize> {
        match self {
            Job::Load(size) => vec![*size],
            Job::Run { inputs, .. } => inputs.iter().map(|(_, size)| *size).collect(),
        }
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Reply {
    /// The runtime is loaded, and the process is in its sandbox.
    Started,
    Loaded {
        inputs: Vec<Header>,
        outputs: Vec<Header>,
        names: Option<String>,
    },
    /// The shape of each output that the job names. Their elements follow, as little-endian `f32`.
    Outputs(Vec<Vec<usize>>),
    /// The message of the runtime.
    Failed(String),
}
