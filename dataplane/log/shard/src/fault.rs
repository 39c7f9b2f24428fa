//! Injects a fault for the crash tests, which must detect a server that acknowledges writes too early.
//!
//! Only builds with debug assertions can inject the fault. A release build does not read the variable. This file
//! uses only `std`, so that its test can compile it with and without debug assertions.

/// True when `LEAT_FAULT_ACK_BEFORE_SYNC` is set. Writes are then acknowledged before they are durable.
#[cfg(debug_assertions)]
pub(crate) fn acknowledges_before_sync() -> bool {
    use std::sync::LazyLock;
    static IS_SET: LazyLock<bool> =
        LazyLock::new(|| std::env::var_os("LEAT_FAULT_ACK_BEFORE_SYNC").is_some());
    *IS_SET
}

#[cfg(not(debug_assertions))]
pub(crate) const fn acknowledges_before_sync() -> bool {
    false
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    /// Compiles this file with `rustc` and these options. Returns true when the variable enables the fault.
    fn can_be_injected(options: &[&str]) -> bool {
        let directory = tempfile::tempdir().unwrap();
        let (source, program) = (directory.path().join("main.rs"), directory.path().join("main"));
        let module = concat!(env!("CARGO_MANIFEST_DIR"), "/src/fault.rs");
        let main = format!(
            "#[path = {module:?}] mod fault;
            fn main() {{ println!(\"{{}}\", fault::acknowledges_before_sync()) }}"
        );
        std::fs::write(&source, main).unwrap();
        let mut rustc = Command::new("rustc");
        rustc.args(["--edition", "2024", "-o"]).arg(&program).args(options).arg(&source);
        assert!(rustc.status().unwrap().success());
        let output =
            Command::new(&program).env("LEAT_FAULT_ACK_BEFORE_SYNC", "1").output().unwrap();
        String::from_utf8(output.stdout).unwrap().trim() == "true"
    }

    #[test]
    fn a_release_build_cannot_acknowledge_before_sync() {
        assert!(!can_be_injected(&["-C", "opt-level=3"]));
        assert!(can_be_injected(&["-C", "opt-level=0"]), "the test itself must be able to fail");
    }
}
