#!/usr/bin/env bash
# Tests both ways to install with cargo, for the last commit: pastes the commands of the README in a fresh clone, then installs
# from the clone's git URL, removes the clone, and pastes the other commands again. It takes about ten minutes.
set -euo pipefail
cd "$(dirname "$0")/.."
e2e/setup.sh python3-venv

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
git clone --quiet . "$folder/clone"
port=$(e2e/.venv/bin/python -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
# Another Leat may use the default port.
commands=$(sed -n '/^```sh$/,/^```$/{/^```/!p}' README.md |
    sed "s/127.0.0.1:4567/127.0.0.1:$port/; s/^leat standalone/& --listen 127.0.0.1:$port/")
unset RUSTC_WORKSPACE_WRAPPER
export PATH=$folder/root/bin:$PWD/e2e/.venv/bin:$PATH AWS_EC2_METADATA_DISABLED=true
# The second build reuses the dependencies of the first one.
export CARGO_INSTALL_ROOT=$folder/root CARGO_TARGET_DIR=$folder/target

# paste_in DIRECTORY COMMANDS
paste_in() {
    local started=$SECONDS printed
    printed=$(cd "$1" && bash -euo pipefail -c "trap 'kill %1; wait' EXIT; $2")
    [ "$(tail -n 1 <<<"$printed")" = hello ] || { echo "$printed"; exit 1; }
    echo "the record was read back after $((SECONDS - started)) s"
}

paste_in "$folder/clone" "$commands"

rm -r "$folder/root"
install=$(grep '^cargo install' <<<"$commands")
(cd "$folder" && ${install/--path dataplane/--git file://$folder/clone dataplane})
rm -rf "$folder/clone" "$folder/target"
paste_in "$folder" "$(grep -v '^cargo install' <<<"$commands")"
