//! The content of Leat's image.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::Context;

use crate::archive::{Config, Entry};
use crate::system;

/// The programs in the image.
pub const PROGRAMS: [&str; 3] = ["leat", "leat-bench", "leat-operator"];
/// The files that Maven builds in `operator/flink`.
pub const FLINK_LIBRARIES: [&str; 2] = ["leat-flink.jar", "leat-flink-connectors.jar"];
/// The default of the chart's `image.repository`.
const REPOSITORY: &str = "leat.dev/leat";

/// The settings of the image. The last stage of the `Dockerfile` repeats them.
#[must_use]
pub fn config(tag: &str) -> Config {
    // The operator starts pods by arguments alone, so the entry point is the data plane.
    let config = Config::new(&format!("{REPOSITORY}:{tag}"), "/usr/local/bin/leat");
    Config { env: vec!["PATH=/usr/local/bin".to_owned()], ..config }
}

/// The files of the image.
///
/// # Errors
/// A program or a library is missing, or this machine is neither Debian nor Ubuntu.
pub fn entries(
    programs: &Path,
    flink_libraries: &[PathBuf],
    onnx_runtime: Option<&Path>,
    notices: Option<&Path>,
) -> anyhow::Result<Vec<Entry>> {
    let mut entries = Vec::new();
    for name in PROGRAMS {
        entries.extend(system::with_libraries(
            &programs.join(name),
            &format!("/usr/local/bin/{name}"),
        )?);
    }
    entries.extend(onnx_runtime.map(onnx_runtime_entries).transpose()?.into_iter().flatten());
    // The programs need mostly the same libraries.
    let mut paths = BTreeSet::new();
    entries.retain(|entry| paths.insert(entry.path().to_owned()));
    let has = |library: &str| paths.iter().any(|path| path.ends_with(library));
    entries.push(system::certificate_authorities()?);
    let packages = ["libc6", "ca-certificates"]
        .into_iter()
        .chain(has("/libgcc_s.so.1").then_some("libgcc-s1"))
        .chain(has("/libstdc++.so.6").then_some("libstdc++6"));
    entries.extend(system::package_records(packages)?);
    for jar in flink_libraries {
        let name = jar.file_name().context("a library has a name")?.display();
        entries.push(Entry::file(jar, &format!("/usr/local/share/leat/{name}"), 0o644));
    }
    entries.push(Entry::bytes(
        include_bytes!("../../../LICENSE"),
        "/usr/share/doc/leat/LICENSE",
        0o644,
    ));
    entries.extend(notices.map(|file| Entry::file(file, "/usr/share/doc/leat/NOTICES.txt", 0o644)));
    Ok(entries)
}

/// `library` is the file that `leat pull` prints. Its licences are beside it.
fn onnx_runtime_entries(library: &Path) -> anyhow::Result<Vec<Entry>> {
    let mut entries = system::with_libraries(library, "/usr/local/lib/libonnxruntime.so")?;
    for name in ["LICENSE", "ThirdPartyNotices.txt"] {
        let target = format!("/usr/share/doc/onnxruntime/{name}");
        entries.push(Entry::file(&library.with_file_name(name), &target, 0o644));
    }
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;
    use crate::archive::{HOME, unpack};

    #[test]
    fn the_image_has_the_programs_and_certificates_and_each_file_once() {
        let folder = tempfile::tempdir().unwrap();
        for name in PROGRAMS {
            symlink("/bin/true", folder.path().join(name)).unwrap();
        }
        let entries = entries(folder.path(), &[], None, None).unwrap();
        assert_eq!(entries.iter().map(Entry::path).collect::<BTreeSet<_>>().len(), entries.len());

        let root = folder.path().join("root");
        unpack(&root, &entries).unwrap();
        let mode = |path: &str| root.join(path).metadata().unwrap().permissions().mode() & 0o7777;
        assert_eq!(PROGRAMS.map(|name| mode(&format!("usr/local/bin/{name}"))), [0o755; 3]);
        assert_eq!([mode("tmp"), mode(&HOME[1..])], [0o1777; 2]);
        let text = |path: &str| std::fs::read_to_string(root.join(path)).unwrap();
        assert!(
            50 < text("etc/ssl/certs/ca-certificates.crt").matches("BEGIN CERTIFICATE").count()
        );
        assert!(text("var/lib/dpkg/status.d/libc6").contains("\nVersion: 2."));
    }

    #[test]
    fn the_dockerfile_has_the_same_settings() {
        let Config { entrypoint, user, env, .. } = config("1");
        let env = env.join(" ");
        let end =
            format!("ENV {env}\nWORKDIR {HOME}\nUSER {user}:{user}\nENTRYPOINT {entrypoint:?}\n");
        assert!(include_str!("../../../Dockerfile").ends_with(&end), "{end}");
    }
}
