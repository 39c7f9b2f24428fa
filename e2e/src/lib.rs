//! Tools for end-to-end tests: a real `leat` process, a disk whose power can fail, real
//! destinations with a proxy that injects faults, and a real Kubernetes.

pub mod bindings;
mod clients;
pub mod cluster;
pub mod destinations;
pub mod fairness;
pub mod fault_proxy;
mod leat;
pub mod lost_replies;
pub mod manual;
mod ports;
pub mod power_cut_fs;
mod put_script;
pub mod raw_http;
pub mod roots;
mod signaling;
pub mod small_disk;
mod video_producer;

pub use clients::{endpoint_variables, face_files, flights, onnx_runtime, python};
pub use leat::{Leat, Start, program};
pub use ports::{free_port, free_ports};
pub use put_script::PutScript;
pub use signaling::SignalingPeer;
pub use video_producer::VideoProducer;

/// The number of repetitions of a fault: `long` of them in `e2e/test.sh --long`, `short` of them in an ordinary run.
#[must_use]
pub fn repetitions(short: u32, long: u32) -> u32 {
    if is_long_run() { long } else { short }
}

/// True in `e2e/test.sh --long`.
#[must_use]
pub fn is_long_run() -> bool {
    std::env::var_os("LEAT_TEST_LONG").is_some()
}

/// Random numbers for one test. They are the same in each run, unless `LEAT_TEST_SEED` differs.
///
/// # Panics
/// `LEAT_TEST_SEED` is not a number.
#[must_use]
pub fn seeded_rng(test_seed: u64) -> rand::rngs::StdRng {
    let run_seed = std::env::var("LEAT_TEST_SEED");
    let run_seed: u64 =
        run_seed.map_or(0, |seed| seed.parse().expect("a number in LEAT_TEST_SEED"));
    rand::SeedableRng::seed_from_u64(run_seed ^ test_seed)
}

/// The library that sets the clock of a process, from the Debian package `faketime`.
#[must_use]
pub fn faketime() -> std::path::PathBuf {
    let folders = std::fs::read_dir("/usr/lib").into_iter().flatten().flatten();
    let mut libraries = folders.map(|folder| folder.path().join("faketime/libfaketimeMT.so.1"));
    libraries.find(|library| library.exists()).expect("run e2e/test.sh, which installs faketime")
}
