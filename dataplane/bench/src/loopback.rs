//! Measures the limit for PutRecords when client and server share the processors.
//!
//! A server receives bodies of the size of PutRecords over loopback, copies their data once, writes it durably and
//! responds. The client sends the same bytes again and again. Neither knows HTTP, JSON, base64 or checksums.

use std::fs::File;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;
use std::thread;
use std::time::Instant;

use anyhow::anyhow;
use rustix::fs::{FallocateFlags, fallocate};
use storage::AlignedBuffer;

use crate::{Args, print_result};

const CONNECTIONS: usize = 16;
const REQUESTS_OF_A_CONNECTION: usize = 500;
/// The sizes of PutRecords with 500 records of 1 KiB.
const DATA_BYTES: usize = 500 << 10;
const BODY_BYTES: usize = 703_000;
const RESPONSE_BYTES: usize = 56_000;

pub(crate) fn run(args: &Args) -> anyhow::Result<()> {
    let directory = tempfile::tempdir_in(&args.dir)?;
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let address = listener.local_addr()?;
    let started = Instant::now();
    let mut threads = Vec::new();
    for number in 0..CONNECTIONS {
        let file = create(&directory.path().join(number.to_string()))?;
        threads.push(thread::spawn(move || send(address)));
        let (socket, _) = listener.accept()?;
        threads.push(thread::spawn(move || serve(socket, &file)));
    }
    for thread in threads {
        thread.join().map_err(|_| anyhow!("a thread panicked"))??;
    }
    let bytes = CONNECTIONS * REQUESTS_OF_A_CONNECTION * DATA_BYTES;
    let rate = bytes as f64 / started.elapsed().as_secs_f64() / 1e6;
    print_result(&format!("\nloopback: receiving, copying and writing durably: {rate:.1} MB/s"));
    Ok(())
}

fn create(path: &Path) -> anyhow::Result<File> {
    let flags = libc::O_DIRECT | libc::O_DSYNC;
    let file = File::options().write(true).create_new(true).custom_flags(flags).open(path)?;
    fallocate(&file, FallocateFlags::empty(), 0, (REQUESTS_OF_A_CONNECTION * DATA_BYTES) as u64)?;
    Ok(file)
}

fn serve(mut socket: TcpStream, file: &File) -> anyhow::Result<()> {
    socket.set_nodelay(true)?;
    let (mut body, mut data) = (vec![0; BODY_BYTES], AlignedBuffer::zeroed(DATA_BYTES));
    for number in 0..REQUESTS_OF_A_CONNECTION {
        socket.read_exact(&mut body)?;
        data.copy_from_slice(&body[..DATA_BYTES]);
        file.write_all_at(&data, (number * DATA_BYTES) as u64)?;
        socket.write_all(&body[..RESPONSE_BYTES])?;
    }
    Ok(())
}

fn send(address: SocketAddr) -> anyhow::Result<()> {
    let mut socket = TcpStream::connect(address)?;
    socket.set_nodelay(true)?;
    let (body, mut response) = (vec![7; BODY_BYTES], vec![0; RESPONSE_BYTES]);
    for _ in 0..REQUESTS_OF_A_CONNECTION {
        socket.write_all(&body)?;
        socket.read_exact(&mut response)?;
    }
    Ok(())
}
