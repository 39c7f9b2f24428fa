#!/usr/bin/env bash
# Makes all files of a release for this machine's processor: packaging/release.sh [OUTPUT [PROGRAMS]]
# OUTPUT is a directory, target/dist by default. Tests name a directory with existing PROGRAMS to skip the build.
set -euo pipefail
[[ $# -le 2 && ${1:-} != -* ]] || { sed -n '2,3s/^# //p' "$0" >&2; exit 2; }
output=$(realpath -m "${1:-$(dirname "$0")/../target/dist}")
programs=${2:+$(realpath "$2")}
cd "$(dirname "$0")/.."
umask 022

version=$(packaging/version.sh)
architecture=$(uname -m)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
files=$work/files contents=$work/leat-$version-linux-$architecture
mkdir -p "$output" "$files" "$contents"
git diff --quiet HEAD || echo "warning: the programs will name a commit, but the sources differ from it" >&2

# The short steps come first, so that a missing tool does not stop the script after the long build.
echo "=== chart"
e2e/packages.sh build-essential ca-certificates debhelper javac:default-jdk-headless mvn:maven
command -v helm >/dev/null || e2e/download.sh helm-4 || { echo "install Helm or micromamba" >&2; exit 1; }
PATH=$PATH:$PWD/target/helm-4/bin helm package charts/leat --destination "$files" >/dev/null

echo "=== libraries for Apache Flink, and licence notices"
mkdir "$work/flink"
cp -r operator/flink/{pom.xml,src} "$work/flink"
(cd "$work/flink" && mvn --quiet --batch-mode package)
packaging/notices.py "$work"/flink/target/leat-flink*.jar >"$files/NOTICES.txt"

echo "=== programs"
[ -n "$programs" ] || programs=$(packaging/build.sh)
for program in leat leat-bench leat-operator; do
    strip -o "$contents/$program" "$programs/$program"
done
cp LICENSE "$files/NOTICES.txt" "$contents"
tar --owner=0 --group=0 --sort=name -C "$work" -czf "$files/${contents##*/}.tar.gz" "${contents##*/}"

echo "=== wheel"
python3 -m venv "$work/python"
LEAT_PROGRAMS=$contents "$work/python/bin/pip" wheel --quiet --no-deps --wheel-dir "$files" packaging/python

echo "=== Debian package"
package=$(packaging/deb.sh "$contents")
mv "$package" "$files"

echo "=== image"
runtime=$(PATH=$work/python/bin:$PATH LEAT_ONNX_RUNTIME='' "$contents/leat" pull --runtime-only --data-dir "$work/data")
cargo run --quiet --locked --package container-image -- --programs "$contents" --flink "$work/flink/target" \
    --onnx-runtime "$runtime" --notices "$files/NOTICES.txt" "$files/leat-$version-image-$architecture.tar"

(cd "$files" && sha256sum -- * >../SHA256SUMS)
mv "$files"/* "$work/SHA256SUMS" "$output"
echo "=== $output"
cat "$output/SHA256SUMS"
