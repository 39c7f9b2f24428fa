//! A proxy between Leat and a destination that injects faults.
//!
//! Every few requests, one is affected by a [`Fault`]. A seeded random generator chooses fault and
//! request; no fault is repeated before all others have happened. All other requests are forwarded
//! unchanged, including `Host` and signature, each on its own connection. Connections from Leat are
//! kept open.

mod database;
mod http;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::Context;
use bytes::Bytes;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;

use crate::free_port;

/// Longer than the pause before Leat's first retry.
const REFUSED: Duration = Duration::from_millis(2_500);
/// Shorter than Leat's timeout for a response, which is minutes.
const STALLED: Duration = Duration::from_secs(4);
const CHUNK_PAUSE: Duration = Duration::from_millis(100);
const CHUNKS: usize = 15;

/// A fault that affects a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// The connection is closed before the server receives the request.
    CutBefore,
    /// The server processes the request, and the connection is closed before the response.
    CutAfter,
    /// The server processes the request, and the connection is closed in the middle of the
    /// response.
    CutWithin,
    /// The connection is closed before the server receives the request, and the port is closed for
    /// a while.
    Refused,
    /// The server processes the request; the connection stalls for a long time and is closed.
    Stalled,
    /// Request and response are forwarded slowly, in small parts.
    Slow,
    /// Status 429, and the server does not receive the request. For a database: too many
    /// connections.
    Busy,
    /// Status 429 with `Retry-After: 2`, and the server does not receive the request.
    BusyFor,
    /// Status 500, and the server does not receive the request. For a database: it is shutting
    /// down.
    Broken,
    /// Status 503, and the server does not receive the request.
    Unavailable,
    /// Status 500, although the server has processed the request.
    BrokenAfter,
    /// Status 503, although the server has processed the request.
    UnavailableAfter,
    /// The server receives two thirds of the documents in a bulk request. The response reports
    /// status 429 for the others.
    Partial,
}

/// The protocol between Leat and the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// HTTP/1.1.
    Http,
    /// HTTP/1.1, where a delivery needs many successful requests in a row.
    Steps,
    /// HTTP/1.1 with the bulk requests of search engines.
    Bulk,
    /// The protocol of PostgreSQL.
    Postgres,
}

impl Protocol {
    /// The faults that can affect requests of this protocol.
    fn faults(self) -> Vec<Fault> {
        use Fault::{
            Broken, BrokenAfter, Busy, BusyFor, CutAfter, CutBefore, CutWithin, Partial, Refused,
            Slow, Stalled, Unavailable, UnavailableAfter,
        };
        let mut faults = vec![CutBefore, CutAfter, CutWithin, Refused, Stalled, Slow, Busy, Broken];
        if self != Protocol::Postgres {
            faults.extend([BusyFor, Unavailable, BrokenAfter, UnavailableAfter]);
        }
        if self == Protocol::Bulk {
            faults.push(Partial);
        }
        faults
    }

    /// The maximum number of requests between two faults. It must allow a whole delivery: a login
    /// and a load for a database, several uploads and catalog requests for an Iceberg table, a
    /// single request for a search engine.
    fn requests_between_faults_max(self) -> u32 {
        match self {
            Protocol::Bulk => 2,
            Protocol::Http => 3,
            Protocol::Steps => 7,
            Protocol::Postgres => 9,
        }
    }
}

/// A proxy on a port of this machine. It stops when it is dropped.
pub struct FaultProxy {
    port: u16,
    shared: Arc<Shared>,
    _runtime: Runtime,
}

/// The state that all connections share.
struct Shared {
    protocol: Protocol,
    server_port: u16,
    schedule: Mutex<Schedule>,
}

struct Schedule {
    random: StdRng,
    remaining: Vec<Fault>,
    /// The number of requests before the next fault.
    requests_until_fault: u32,
    counts: BTreeMap<Fault, u32>,
    faults_max: u32,
    /// True if the port must be closed for a while.
    closes_listener: bool,
}

impl FaultProxy {
    /// Starts a proxy in front of a server on this machine.
    ///
    /// # Errors
    /// No port is free.
    pub fn start(server_port: u16, protocol: Protocol, seed: u64) -> anyhow::Result<FaultProxy> {
        let port = free_port()?;
        let schedule = Schedule {
            random: StdRng::seed_from_u64(seed),
            remaining: Vec::new(),
            requests_until_fault: 0,
            counts: BTreeMap::new(),
            faults_max: u32::MAX,
            closes_listener: false,
        };
        let shared = Arc::new(Shared { protocol, server_port, schedule: Mutex::new(schedule) });
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let listener = runtime.block_on(listen(port)).context("listen")?;
        runtime.spawn(accept(listener, port, Arc::clone(&shared)));
        Ok(FaultProxy { port, shared, _runtime: runtime })
    }

    /// The port of the proxy. Leat uses it instead of the server's port.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Forwards all requests unchanged once this number of faults has happened since the start.
    pub fn limit_faults(&self, count: u32) {
        self.shared.schedule().faults_max = count;
    }

    /// The number of times that each fault has happened, including 0.
    #[must_use]
    pub fn fault_counts(&self) -> BTreeMap<Fault, u32> {
        let mut all: BTreeMap<Fault, u32> =
            self.shared.protocol.faults().into_iter().map(|fault| (fault, 0)).collect();
        all.extend(&self.shared.schedule().counts);
        all
    }
}

impl Shared {
    fn schedule(&self) -> MutexGuard<'_, Schedule> {
        self.schedule.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The fault for the next request, if any. `is_possible` returns false for faults that cannot
    /// affect it.
    fn next_fault(&self, is_possible: impl Fn(Fault) -> bool) -> Option<Fault> {
        let mut schedule = self.schedule();
        if schedule.faults_max <= schedule.counts.values().sum() {
            return None;
        }
        let Schedule { random, remaining, requests_until_fault, .. } = &mut *schedule;
        if 0 < *requests_until_fault {
            *requests_until_fault -= 1;
            return None;
        }
        if remaining.is_empty() {
            *remaining = self.protocol.faults();
            remaining.shuffle(random);
        }
        let at = remaining.iter().position(|fault| is_possible(*fault))?;
        let fault = remaining.remove(at);
        *requests_until_fault =
            random.random_range(0..=self.protocol.requests_between_faults_max());
        schedule.closes_listener = schedule.closes_listener || fault == Fault::Refused;
        *schedule.counts.entry(fault).or_default() += 1;
        Some(fault)
    }

    async fn server(&self) -> std::io::Result<TcpStream> {
        TcpStream::connect(("127.0.0.1", self.server_port)).await
    }
}

async fn listen(port: u16) -> std::io::Result<TcpListener> {
    TcpListener::bind(("127.0.0.1", port)).await
}

async fn accept(mut listener: TcpListener, port: u16, shared: Arc<Shared>) {
    loop {
        let mut look = tokio::time::interval(Duration::from_millis(20));
        loop {
            tokio::select! {
                accepted = listener.accept() => {
                    let Ok((socket, _)) = accepted else { continue };
                    let shared = Arc::clone(&shared);
                    match shared.protocol {
                        Protocol::Postgres => drop(tokio::spawn(database::serve(socket, shared))),
                        _ => drop(tokio::spawn(http::serve(socket, shared))),
                    }
                }
                _ = look.tick() => {
                    if std::mem::take(&mut shared.schedule().closes_listener) {
                        break;
                    }
                }
            }
        }
        drop(listener);
        tokio::time::sleep(REFUSED).await;
        listener = loop {
            // A new connection may use the port in the meantime.
            match listen(port).await {
                Ok(listener) => break listener,
                Err(_) => tokio::time::sleep(CHUNK_PAUSE).await,
            }
        };
    }
}

/// Writes slowly, in small parts. The receiver may have disconnected.
async fn write_slowly(socket: &mut TcpStream, bytes: Bytes) {
    for chunk in bytes.chunks(bytes.len().div_ceil(CHUNKS).max(1)) {
        if socket.write_all(chunk).await.is_err() {
            return;
        }
        tokio::time::sleep(CHUNK_PAUSE).await;
    }
}
