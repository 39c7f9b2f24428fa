//! The child process: it reads jobs from standard input, and writes the replies to standard output.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::os::fd::AsFd;

use child_process::message;
use media::Fragment;
use pictures::{
    Accuracy, Colours, DecodeError, Decoder, Footage, PhotoError, Picture, Shown, VideoFragment,
};
use sound::Power;

use crate::message::{Job, Reply, TIME_MAX};

/// The reference pictures of the largest video, with 10 bits, need half of it.
const MEMORY_BYTES_MAX: u64 = 1 << 30;

/// Restricts this process, and runs jobs. The process must have no other thread. `available_bytes` is the
/// memory of its container or machine.
///
/// # Errors
/// The server has closed the connection.
pub fn serve(available_bytes: u64) -> io::Result<()> {
    // `Stdout` would search each picture for line ends.
    let mut output = BufWriter::new(File::from(io::stdout().as_fd().try_clone_to_owned()?));
    // A quarter of the memory stays for the server, because Kubernetes kills all processes of a container that exceeds its
    // limit. The server ends a slow process: the limit on processor time is for one whose server was killed.
    child_process::limit_resources(MEMORY_BYTES_MAX.min(available_bytes / 4 * 3), TIME_MAX)?;
    child_process::enter_sandbox(output.get_ref().as_fd())?;
    let mut input = io::stdin().lock();
    let mut decoder = Decoder::default();
    loop {
        let job: Job = message::read(&mut input, usize::MAX)?;
        let bytes = message::read_bytes(&mut input, job.bytes())?;
        let end = decode(&mut decoder, &job, &bytes, &mut output)?;
        message::write(&mut output, &Reply::End(end))?;
        output.flush()?;
    }
}

/// The inner error is that of the decoder.
fn decode(
    decoder: &mut Decoder,
    job: &Job,
    bytes: &[u8],
    output: &mut impl Write,
) -> io::Result<Result<(), String>> {
    let mut written = Ok(());
    let mut send = |(reply, planes): (Reply, Vec<Vec<u8>>)| {
        if written.is_ok() {
            written = message::write(output, &reply)
                .and_then(|()| planes.iter().try_for_each(|plane| output.write_all(plane)));
        }
    };
    let decoded = match job {
        Job::Pictures { fragments, times, is_exact } => {
            let accuracy = if *is_exact { Accuracy::Exact } else { Accuracy::Approximate };
            let each = |Shown { time_ms, picture }| send(picture_reply(time_ms, picture));
            let footage = footage(fragments, bytes);
            let decoded =
                footage.and_then(|footage| decoder.decode(&footage, times, accuracy, each));
            decoded.map_err(|error| error.to_string())
        }
        Job::Photo(_) => {
            let decoded = Picture::from_photo(bytes).map(|picture| send(picture_reply(0, picture)));
            if matches!(decoded, Err(PhotoError::TooLarge(..))) {
                send((Reply::TooLarge, Vec::new()));
            }
            decoded.map_err(|error| error.to_string())
        }
        Job::Sound(_) => {
            let each = |time_ms, Power { squares, samples }| {
                send((Reply::Power { time_ms, squares, samples: samples as u32 }, Vec::new()));
            };
            Fragment::parse(bytes).map_err(|error| error.to_string()).and_then(|fragment| {
                sound::decode(&fragment, bytes, each).map_err(|error| error.to_string())
            })
        }
    };
    written.map(|()| decoded)
}

fn picture_reply(time_ms: i64, picture: Picture) -> (Reply, Vec<Vec<u8>>) {
    let Picture { width, height, y, u, v, colours: Colours { matrix, is_full_range } } = picture;
    let (width, height) = (width as u32, height as u32);
    (Reply::Picture { time_ms, width, height, matrix, is_full_range }, vec![y, u, v])
}

fn footage(fragments: &[(i64, usize)], bytes: &[u8]) -> Result<Footage, DecodeError> {
    let (mut footage, mut rest) = (Footage::default(), bytes);
    for (start_ms, size) in fragments {
        let fragment = rest.split_off(..*size).unwrap_or_default();
        footage.push_back(VideoFragment::parse(fragment.to_vec(), *start_ms)?);
    }
    Ok(footage)
}
