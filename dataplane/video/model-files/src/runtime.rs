//! Downloads and finds ONNX Runtime. Its makers' wheel for Python has the library.

use std::fs::{self, File};
use std::io::{self, Cursor};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use ring::digest::{SHA256, digest};
use zip::ZipArchive;

use crate::folder::{NewFolder, hex};

pub const VERSION: &str = "1.32.0";
/// The SHA-256 of the wheel for each processor.
const WHEELS: [(&str, &str); 2] = [
    ("x86_64", "5a34fc4dfeb5a7b4a74c95dcba1e773d722abda720b474edf1b0c419dc6d163d"),
    ("aarch64", "2303372a85299b6757b0e11e1cbf13e410ddf7e10c37f4b37e99d1c90e7daf7c"),
];
const LIBRARY: &str = "libonnxruntime.so";
/// Where Leat's image has the library.
const IN_IMAGE: &str = "/usr/local/lib/libonnxruntime.so";
/// The variable that names another library.
const VARIABLE: &str = "LEAT_ONNX_RUNTIME";

#[derive(Debug, thiserror::Error)]
pub enum RuntimeError {
    #[error(
        "its makers have no library for this processor; build one, and set {VARIABLE} to its path"
    )]
    Processor,
    #[error(
        "the download needs pip; install python3-pip, or set {VARIABLE} to the path of a {LIBRARY}"
    )]
    NoPip,
    #[error("pip has failed; its message is above")]
    Pip,
    #[error("the wheel does not have the checksum {0}")]
    Checksum(&'static str),
    #[error("the wheel cannot be unpacked: {0}")]
    Wheel(#[from] zip::result::ZipError),
    #[error("its files cannot be written: {0}")]
    Disk(#[from] io::Error),
}

/// Returns the path of the library. `downloads` is the [`folder`](crate::folder()) of a data directory.
#[must_use]
pub fn find(downloads: &Path) -> Option<PathBuf> {
    let named = std::env::var_os(VARIABLE).filter(|path| !path.is_empty()).map(PathBuf::from);
    let usual = [folder(downloads).join(LIBRARY), IN_IMAGE.into()];
    std::path::absolute(named.or_else(|| usual.into_iter().find(|path| path.is_file()))?).ok()
}

fn folder(downloads: &Path) -> PathBuf {
    downloads.join(format!("onnxruntime-{VERSION}"))
}

/// Downloads the library with its licences, and returns its path. pip does the transfer, because it knows the index, the
/// proxy and the certificates of this machine. It shows its progress on standard error.
///
/// # Errors
/// See [`RuntimeError`].
pub fn download(downloads: &Path) -> Result<PathBuf, RuntimeError> {
    let wheel = WHEELS.into_iter().find(|(processor, _)| *processor == std::env::consts::ARCH);
    let (processor, checksum) = wheel.ok_or(RuntimeError::Processor)?;
    let (new, received) = (NewFolder::create(downloads)?, NewFolder::create(downloads)?);
    let mut pip = pip().ok_or(RuntimeError::NoPip)?;
    pip.args(["download", "--disable-pip-version-check", "--no-deps", "--only-binary=:all:"])
        .args(["--python-version=3.11", "--implementation=cp", "--abi=cp311"])
        .arg(format!("--platform=manylinux_2_28_{processor}"))
        .arg(format!("onnxruntime=={VERSION}"))
        .arg("--dest")
        .arg(received.path());
    if !pip.stdout(io::stderr()).status()?.success() {
        return Err(RuntimeError::Pip);
    }
    let wheel = fs::read_dir(received.path())?.next().ok_or(RuntimeError::Pip)??;
    let wheel = fs::read(wheel.path())?;
    if hex(digest(&SHA256, &wheel)) != checksum {
        return Err(RuntimeError::Checksum(checksum));
    }
    let mut wheel = ZipArchive::new(Cursor::new(wheel))?;
    for (inside, name) in [
        (format!("capi/{LIBRARY}.{VERSION}").as_str(), LIBRARY),
        ("LICENSE", "LICENSE"),
        ("ThirdPartyNotices.txt", "ThirdPartyNotices.txt"),
    ] {
        let mut file = wheel.by_name(&format!("onnxruntime/{inside}"))?;
        io::copy(&mut file, &mut File::create(new.path().join(name))?)?;
    }
    new.finish(&folder(downloads))?;
    Ok(folder(downloads).join(LIBRARY))
}

/// A virtual environment can lack pip, although the system has it.
fn pip() -> Option<Command> {
    let command = |words: &[&str]| {
        let mut command = Command::new(words[0]);
        command.args(&words[1..]).stdin(Stdio::null());
        command
    };
    let works = |words: &&[&str]| {
        command(words).arg("--version").output().is_ok_and(|it| it.status.success())
    };
    [&["python3", "-m", "pip"][..], &["pip3"], &["pip"]].into_iter().find(works).map(command)
}
