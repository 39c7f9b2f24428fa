#!/usr/bin/env bash
# Tests both ways to install with cargo, for the last commit: pastes the commands of the README in a fresh clone, then installs
# from the clone's git URL, removes the clone, and pastes the other commands again. It builds Leat twice.
set -euo pipefail
cd "$(dirname "$0")/.."
e2e/setup.sh

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
git clone --quiet . "$folder/clone"
commit=$(git rev-parse HEAD | cut -c -8)
# Cargo keeps a checkout of each git URL in its home. This one shares only the settings and the downloaded crates.
cargo_home=${CARGO_HOME:-$HOME/.cargo}
mkdir -p "$folder/cargo" "$cargo_home/registry"
ln -s "$cargo_home"/{registry,config.toml} "$folder/cargo"
# Another Leat may use the default port. Other tests use lower ports than this one, and outgoing connections higher ones.
port=$((30000 + RANDOM % 2000))
commands=$(sed -n '/^```sh$/,/^```$/{/^```/!p}' README.md |
    sed "s/127.0.0.1:4567/127.0.0.1:$port/; s/^leat \(standalone\|demo\)/& --listen 127.0.0.1:$port/; s/^leat demo/& --seconds 3/")
unset RUSTC_WORKSPACE_WRAPPER RUSTFLAGS AWS_PROFILE
export PATH=$folder/root/bin:$PWD/e2e/.venv/bin:$PATH
export AWS_ENDPOINT_URL=http://127.0.0.1:$port AWS_CONFIG_FILE=/dev/null AWS_EC2_METADATA_DISABLED=true AWS_MAX_ATTEMPTS=10
export CARGO_HOME=$folder/cargo CARGO_INSTALL_ROOT=$folder/root CARGO_TARGET_DIR=$folder/target

# paste_in DIRECTORY COMMANDS
paste_in() {
    local started=$SECONDS printed
    printed=$(cd "$1" && bash -euo pipefail -c "trap 'kill %1; wait' EXIT; $2")
    [ "$(tail -n 1 <<<"$printed")" = hello ] || { echo "$printed"; exit 1; }
    echo "the record was read back after $((SECONDS - started)) s"
}

paste_in "$folder/clone" "$commands"

# With the files of the first build, cargo would compile nothing.
rm -r "$folder/root" "$folder/target"
install=$(grep '^cargo install' <<<"$commands")
(cd "$folder" && ${install/--path dataplane/--git file://$folder/clone dataplane})
rm -rf "$folder/clone" "$folder/target" "$folder/cargo/git"
leat --version | grep -F "commit $commit"
paste_in "$folder" "$(grep -v '^cargo install' <<<"$commands")"
