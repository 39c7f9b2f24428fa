//! The parts of this machine's operating system that a program needs in an image.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, bail, ensure};

use crate::archive::{Entry, HOME, NON_ROOT, architecture};

/// The entries for `program` at `path`, with everything that glibc needs to run it and to resolve
/// names: libraries, loader, name service, users, and writable directories.
///
/// # Errors
/// `ldd` cannot read the program, or names a missing library.
pub fn with_libraries(program: &Path, path: &str) -> anyhow::Result<Vec<Entry>> {
    let mut entries = vec![
        Entry::file(program, path, 0o755),
        Entry::bytes(
            format!("root:x:0:0::/:/\nnonroot:x:{NON_ROOT}:{NON_ROOT}::{HOME}:/\n").as_bytes(),
            "/etc/passwd",
            0o644,
        ),
        Entry::bytes(format!("root:x:0:\nnonroot:x:{NON_ROOT}:\n").as_bytes(), "/etc/group", 0o644),
        Entry::bytes(b"hosts: files dns\n", "/etc/nsswitch.conf", 0o644),
        Entry::directory("/tmp", 0o1777),
        Entry::directory(HOME, 0o1777),
    ];
    let libraries = libraries(program)?;
    entries.extend(
        libraries.iter().map(|library| Entry::file(library, &library.to_string_lossy(), 0o755)),
    );
    Ok(entries)
}

/// The libraries of `program`, with the paths at which the loader looks for them. Empty for a
/// static program.
fn libraries(program: &Path) -> anyhow::Result<BTreeSet<PathBuf>> {
    // The loader's cache can prefer the libraries of another compiler. An image has no such cache.
    let mut ldd = Command::new("ldd");
    ldd.env("LD_LIBRARY_PATH", format!("/lib/{}-linux-gnu", std::env::consts::ARCH));
    let output = ldd.arg(program).output().context("run ldd (package libc-bin)")?;
    let text = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    if errors.contains("not a dynamic executable") || text.contains("statically linked") {
        return Ok(BTreeSet::new());
    }
    ensure!(output.status.success(), "ldd {}: {errors}", program.display());
    let mut libraries = BTreeSet::new();
    for line in text.lines() {
        // A line is "libm.so.6 => /lib/.../libm.so.6 (0x...)". The loader has no arrow, and the
        // vdso has no path.
        if line.contains("not found") {
            bail!("{} needs a library that is not here: {}", program.display(), line.trim());
        }
        libraries
            .extend(line.split_whitespace().find(|word| word.starts_with('/')).map(PathBuf::from));
    }
    // glibc loads these libraries when a program first resolves a host name, so `ldd` does not list
    // them.
    let libc = libraries.iter().find(|path| path.ends_with("libc.so.6")).context("no libc.so.6")?;
    let folder = libc.parent().context("libc in no folder")?.to_owned();
    let by_name = ["libnss_dns.so.2", "libnss_files.so.2", "libresolv.so.2"];
    let present = by_name.iter().map(|name| folder.join(name)).filter(|path| path.exists());
    libraries.extend(present);
    Ok(libraries)
}

/// Mozilla's certificate authorities. The bundle in /etc/ssl would add the private authorities of this machine.
pub(crate) fn certificate_authorities() -> anyhow::Result<Entry> {
    let files = fs::read_dir("/usr/share/ca-certificates/mozilla");
    let files = files.context("read the package ca-certificates")?;
    let mut bundle = String::new();
    for path in files.map(|file| Ok(file?.path())).collect::<anyhow::Result<BTreeSet<_>>>()? {
        bundle.extend([fs::read_to_string(path)?.trim_end(), "\n"]);
    }
    Ok(Entry::bytes(bundle.as_bytes(), "/etc/ssl/certs/ca-certificates.crt", 0o644))
}

/// The licences of Debian packages, and their versions where distroless images have them for vulnerability scanners.
pub(crate) fn package_records(
    packages: impl Iterator<Item = &'static str>,
) -> anyhow::Result<Vec<Entry>> {
    let copy = |path: &str| Entry::file(Path::new(path), path, 0o644);
    let licences = ["GPL-2", "GPL-3", "LGPL-2.1"];
    let mut entries = vec![copy("/etc/os-release"), copy("/etc/debian_version")];
    entries.extend(licences.map(|name| copy(&format!("/usr/share/common-licenses/{name}"))));
    for package in packages {
        // A machine can have a library for several architectures.
        let architecture = if package.starts_with("lib") { architecture()? } else { "all" };
        let mut dpkg = Command::new("dpkg");
        let record = dpkg.args(["--status", &format!("{package}:{architecture}")]).output();
        let record = record.context("run dpkg: the image needs Debian or Ubuntu")?;
        ensure!(record.status.success(), "the package {package} is not installed");
        entries.push(Entry::bytes(
            &record.stdout,
            &format!("/var/lib/dpkg/status.d/{package}"),
            0o644,
        ));
        entries.push(copy(&format!("/usr/share/doc/{package}/copyright")));
    }
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_entries_of_a_dynamic_program_include_loader_and_name_service() {
        let program = std::env::current_exe().unwrap();
        let entries = with_libraries(&program, "/bin/test").unwrap();
        let has = |part: &str| entries.iter().any(|entry| entry.path().contains(part));
        assert!(has("libc.so.6") && has("/ld-linux") && has("libresolv.so.2"));
        assert!(has("-linux-gnu/libgcc_s.so.1"));
    }
}
