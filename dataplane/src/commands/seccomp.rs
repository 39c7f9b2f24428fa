//! Installs a seccomp profile in the kubelet's directory of profiles.

use anyhow::Context;

use crate::args::InstallSeccompArgs;

pub(crate) fn run(args: &InstallSeccompArgs) -> anyhow::Result<()> {
    let profile = std::fs::read_to_string(&args.from);
    let profile = profile.with_context(|| format!("read {}", args.from.display()))?;
    serde_json::from_str::<serde_json::Value>(&profile)
        .with_context(|| format!("parse the seccomp profile {}", args.from.display()))?;
    storage::crashsafe::write_file(&args.to, profile.as_bytes())
        .with_context(|| format!("write {}", args.to.display()))
}
