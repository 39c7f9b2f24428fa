//! The child process: it reads jobs from standard input, and writes the replies to standard output.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::os::fd::AsFd;
use std::sync::mpsc::{Receiver, sync_channel};
use std::time::Duration;

use child_process::message::{self, invalid};
use half::f16;
use ort::environment::{Environment, GlobalThreadPoolOptions};
use ort::session::Session;
use ort::value::{DynValue, Outlet, PrimitiveTensorElementType, Tensor, TensorElementType};

use crate::message::{Header, Job, Reply, Settings};

/// A job, and the parts that followed it.
type Received = (Job, Vec<Vec<u8>>);

/// Loads ONNX Runtime, restricts this process, and runs jobs.
///
/// # Errors
/// The server has closed the connection.
pub fn serve() -> io::Result<()> {
    // `Stdout` would search each tensor for line ends.
    let mut output = BufWriter::new(File::from(io::stdout().as_fd().try_clone_to_owned()?));
    let settings: Settings = message::read(&mut io::stdin(), usize::MAX)?;
    child_process::limit_resources(settings.memory_bytes, Duration::MAX)?;
    let environment = match start_runtime(&settings) {
        Ok(environment) => environment,
        Err(why) => return send(&mut output, &Reply::Failed(why), &[]),
    };
    let jobs = receive_jobs();
    child_process::enter_sandbox(output.get_ref().as_fd())?;
    send(&mut output, &Reply::Started, &[])?;
    let mut session = None;
    for (job, parts) in jobs {
        let done = match (job, &mut session) {
            (Job::Load(_), _) => load(&environment, &parts[0])
                .map(|loaded| (describe(session.insert(loaded)), Vec::new())),
            (Job::Run { inputs, outputs }, Some(session)) => {
                run(session, &inputs, &parts, &outputs)
            }
            (Job::Run { .. }, None) => return Err(invalid("no model is loaded")),
        };
        let (reply, elements) =
            done.unwrap_or_else(|why| (Reply::Failed(why.to_string()), Vec::new()));
        send(&mut output, &reply, &elements)?;
    }
    Ok(())
}

fn send(output: &mut impl Write, reply: &Reply, elements: &[[u8; 4]]) -> io::Result<()> {
    message::write(output, reply)?;
    output.write_all(elements.as_flattened())?;
    output.flush()
}

/// The threads are started here, because a restricted process cannot start any.
fn start_runtime(settings: &Settings) -> Result<Environment, String> {
    let builder = ort::init_from(&settings.runtime).map_err(|error| error.to_string())?;
    // Threads that spin would use a processor between two pictures.
    let threads = GlobalThreadPoolOptions::default()
        .with_inter_threads(1)
        .and_then(|it| it.with_intra_threads(settings.threads))
        .and_then(|it| it.with_spin_control(false));
    let started =
        threads.and_then(|it| builder.with_telemetry(false).with_global_thread_pool(it).build());
    started.map_err(|error| error.to_string())
}

/// A thread reads the jobs, so that the process ends with its server even if the model never returns.
fn receive_jobs() -> Receiver<Received> {
    let (sender, receiver) = sync_channel(1);
    std::thread::spawn(move || {
        let mut input = io::stdin().lock();
        let mut receive = || -> io::Result<Received> {
            let job: Job = message::read(&mut input, usize::MAX)?;
            let parts = job.sizes().into_iter().map(|size| message::read_bytes(&mut input, size));
            Ok((job, parts.collect::<io::Result<_>>()?))
        };
        while receive().is_ok_and(|job| sender.send(job).is_ok()) {}
        // `exit` would wait for the threads of the runtime.
        std::process::abort();
    });
    receiver
}

fn load(environment: &Environment, model: &[u8]) -> ort::Result<Session> {
    Session::builder(environment)?.commit_from_memory(model)
}

fn describe(session: &Session) -> Reply {
    let header = |outlet: &Outlet| Header {
        name: outlet.name().to_owned(),
        datatype: match outlet.dtype().tensor_type() {
            Some(TensorElementType::Float32) => "FP32".to_owned(),
            Some(TensorElementType::Float16) => "FP16".to_owned(),
            Some(other) => format!("{other:?}").to_uppercase(),
            None => outlet.dtype().to_string(),
        },
        shape: outlet.dtype().tensor_shape().map(|shape| shape.to_vec()).unwrap_or_default(),
    };
    Reply::Loaded {
        inputs: session.inputs().iter().map(header).collect(),
        outputs: session.outputs().iter().map(header).collect(),
        names: session.metadata().ok().and_then(|metadata| metadata.custom("names")),
    }
}

fn run(
    session: &mut Session,
    inputs: &[(Header, usize)],
    parts: &[Vec<u8>],
    names: &[String],
) -> ort::Result<(Reply, Vec<[u8; 4]>)> {
    let inputs = inputs.iter().zip(parts).map(|((header, _), bytes)| {
        let value = match header.datatype.as_str() {
            "FP32" => to_value(header, bytes, f32::from_le_bytes),
            "FP16" => to_value(header, bytes, f16::from_le_bytes),
            "INT64" => to_value(header, bytes, i64::from_le_bytes),
            _ => to_value(header, bytes, u8::from_le_bytes),
        };
        Ok((header.name.as_str(), value?))
    });
    let outputs = session.run(inputs.collect::<ort::Result<Vec<_>>>()?)?;
    let (mut shapes, mut elements) = (Vec::new(), Vec::new());
    for name in names {
        let value =
            outputs.get(name).ok_or_else(|| ort::Error::new(format!("no output {name}")))?;
        let elements = &mut elements;
        shapes.push(match value.dtype().tensor_type() {
            Some(TensorElementType::Float16) => append(value, f16::to_f32, elements),
            Some(TensorElementType::Float64) => append(value, |it: f64| it as f32, elements),
            Some(TensorElementType::Int32) => append(value, |it: i32| it as f32, elements),
            Some(TensorElementType::Int64) => append(value, |it: i64| it as f32, elements),
            _ => append(value, |it: f32| it, elements),
        }?);
    }
    Ok((Reply::Outputs(shapes), elements))
}

fn to_value<T: PrimitiveTensorElementType + Clone + std::fmt::Debug + 'static, const N: usize>(
    header: &Header,
    bytes: &[u8],
    decode: impl Fn([u8; N]) -> T,
) -> ort::Result<DynValue> {
    let elements: Vec<T> = bytes.as_chunks().0.iter().copied().map(decode).collect();
    Ok(Tensor::from_array((header.shape.clone(), elements))?.into_dyn())
}

/// Returns the shape of the tensor.
fn append<T: PrimitiveTensorElementType + Copy>(
    value: &DynValue,
    convert: impl Fn(T) -> f32,
    elements: &mut Vec<[u8; 4]>,
) -> ort::Result<Vec<usize>> {
    let (shape, own) = value.try_extract_tensor::<T>()?;
    elements.extend(own.iter().map(|element| convert(*element).to_le_bytes()));
    Ok(shape.iter().map(|size| *size as usize).collect())
}
