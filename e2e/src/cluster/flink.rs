//! The container image with Apache Flink, from the files of `e2e/flink/install.sh`. It has the same structure as Flink's own
//! image, which is in a registry that tests do not use.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context;

use super::Cluster;
use super::image::{self, Config, Entry, with_libraries};

/// What RocksDB needs, which Flink unpacks when it runs.
const LIBRARIES: [&str; 6] =
    ["libdl.so.2", "libgcc_s.so.1", "libm.so.6", "libpthread.so.0", "librt.so.1", "libstdc++.so.6"];

/// The tag of the image, with VERSION as in the chart's value `flink.image`.
pub const IMAGE: &str = "leat.dev/flink:VERSION";
const TAG: &str = "leat.dev/flink:1.20";
/// What the script that starts Flink calls, and Hadoop's library for S3.
const PROGRAMS: [&str; 8] = ["bash", "cat", "chmod", "ln", "ls", "mkdir", "python3", "readlink"];

/// Builds the image and loads it on every node.
///
/// # Errors
/// `e2e/flink/install.sh` has not run, or a node cannot load the image.
pub fn load_image(cluster: &Cluster) -> anyhow::Result<()> {
    let parts = root().join("target/flink").canonicalize();
    let parts = parts.context("no Flink: run e2e/flink/install.sh first")?;
    let archive = parts.join("image.tar");
    if !archive.exists() {
        // The user of Flink's own image. Hadoop's library for S3 needs the user's name.
        let users = b"root:x:0:0::/:/\nflink:x:9999:9999::/opt/flink:/\n";
        let mut entries = vec![Entry::bytes(users, "/etc/passwd", 0o644)];
        add_directory(&mut entries, &parts.join("home"), "/opt/flink")?;
        add_directory(&mut entries, &parts.join("java"), "/opt/java")?;
        let java = parts.join("java");
        let mut programs = vec![java.join("bin/java"), java.join("lib/server/libjvm.so")];
        programs.extend(PROGRAMS.iter().map(|name| Path::new("/bin").join(name)));
        let python = python_library()?;
        add_directory(&mut entries, &python, &python.to_string_lossy())?;
        add_directory(&mut entries, &parts.join("pyflink"), "/usr/lib/python3/dist-packages")?;
        for extension in std::fs::read_dir(python.join("lib-dynload"))? {
            programs.push(extension?.path());
        }
        let mut known: BTreeSet<String> =
            entries.iter().map(|entry: &Entry| entry.path().to_owned()).collect();
        for program in &programs {
            let path = match program.strip_prefix(&java) {
                Ok(inner) => format!("/opt/java/{}", inner.display()),
                Err(_) => program.display().to_string(),
            };
            // Java's own libraries are in its directory.
            let needed = with_libraries(program, &path)?.into_iter();
            let needed = needed.filter(|entry| !entry.path().starts_with(&*java.to_string_lossy()));
            entries.extend(needed.filter(|entry| known.insert(entry.path().to_owned())));
        }
        let libraries = entries.iter().find(|entry| entry.path().ends_with("/libc.so.6"));
        let libraries = libraries.map(|libc| libc.path().trim_end_matches("libc.so.6").to_owned());
        for name in LIBRARIES {
            let path = format!("{}{name}", libraries.as_deref().context("no libc.so.6")?);
            if known.insert(path.clone()) {
                entries.push(Entry::file(Path::new(&path), &path, 0o755));
            }
        }
        let jemalloc = format!("/usr/lib/{}-linux-gnu/libjemalloc.so.2", std::env::consts::ARCH);
        entries.push(Entry::file(&parts.join("libjemalloc.so.2"), &jemalloc, 0o755));
        let mut config = Config::new(TAG, "/bin/bash");
        let env = ["PATH=/opt/java/bin:/bin", "JAVA_HOME=/opt/java", "PYTHONHOME=/usr"];
        config.env = env.map(str::to_owned).into();
        let unfinished = parts.join("image.tar.new");
        image::build(&unfinished, &config, &entries)?;
        std::fs::rename(unfinished, &archive)?;
    }
    cluster.load(&archive)
}

/// The directory with the standard library of this machine's Python.
fn python_library() -> anyhow::Result<PathBuf> {
    let script = "import sysconfig; print(sysconfig.get_path('stdlib'), end='')";
    let output = Command::new("/bin/python3").args(["-c", script]).output()?;
    Ok(String::from_utf8(output.stdout)?.into())
}

/// Writes the zip file with the application in Python that tests run.
///
/// # Errors
/// `e2e/flink/install.sh` has not run.
pub fn pack_python_application(target: &Path) -> anyhow::Result<()> {
    let sources = root().join("e2e/flink/python");
    let mut zip = Command::new("/bin/python3");
    zip.args(["-m", "zipfile", "-c"]).arg(target);
    zip.args([sources.join("main.py"), sources.join("modules"), connectors()]);
    anyhow::ensure!(zip.status()?.success(), "packing the application failed");
    Ok(())
}

fn connectors() -> PathBuf {
    root().join("operator/flink/target/leat-flink-connectors.jar")
}

/// The application for Flink that tests run.
#[must_use]
pub fn application() -> PathBuf {
    root().join("e2e/flink/target/page-views.jar")
}

/// Leat's program for Flink SQL, on Flink in one process. The argument is a file with statements.
#[must_use]
pub fn sql_program() -> Command {
    let flink = root().join("target/flink");
    let library = root().join("operator/flink/target/leat-flink.jar");
    let path =
        format!("{}:{}:{}/home/lib/*", library.display(), connectors().display(), flink.display());
    let mut command = Command::new(flink.join("java/bin/java"));
    // Savepoints of the Kinesis source need it.
    command.arg("--add-opens=java.base/java.util=ALL-UNNAMED");
    command.args(["-cp", &path, "dev.leat.flink.SqlProgram"]);
    command
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

fn add_directory(entries: &mut Vec<Entry>, host: &Path, path: &str) -> anyhow::Result<()> {
    let mut files: Vec<_> = std::fs::read_dir(host)?.collect::<Result<_, _>>()?;
    files.sort_by_key(std::fs::DirEntry::file_name);
    for file in files {
        let (host, path) = (file.path(), format!("{path}/{}", file.file_name().to_string_lossy()));
        if host.is_dir() {
            add_directory(entries, &host, &path)?;
        } else if host.exists() {
            entries.push(Entry::file(&host, &path, 0o755));
        }
    }
    Ok(())
}
