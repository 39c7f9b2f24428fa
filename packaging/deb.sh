#!/usr/bin/env bash
# Builds the Debian package into target/package: packaging/deb.sh [DIRECTORY]
# DIRECTORY contains existing programs. Without it, the script makes a release build.
set -euo pipefail
cd "$(dirname "$0")/.."

e2e/packages.sh dpkg-dev debhelper python3
if [ $# = 0 ]; then
    e2e/packages.sh protobuf-compiler
    cargo build --release --locked --package dataplane
fi
programs=${1:-target/release}
version=$(packaging/version.sh)

source=target/package/deb
rm -rf "$source"
mkdir -p "$source"
cp -r packaging/debian LICENSE "$source"
cp "$programs"/{leat,leat-bench} "$source"
packaging/notices.py >"$source/NOTICES.txt"
cat >"$source/debian/changelog" <<END
leat ($version) unstable; urgency=medium

  * Version $version.

 -- $(sed -n 's/^Maintainer: //p' packaging/debian/control)  $(date --rfc-email)
END
(cd "$source" && DEB_BUILD_OPTIONS=noautodbgsym dpkg-buildpackage --build=binary --no-sign >build.log 2>&1) || {
    cat "$source/build.log" >&2
    exit 1
}
echo "target/package/leat_${version}_$(dpkg --print-architecture).deb"
