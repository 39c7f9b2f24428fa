#!/usr/bin/env bash
# Tests the files that packaging/release.sh wrote, outside the checkout: packaging/test.sh DIRECTORY [PART...]
# The parts are program, old-glibc, wheel, debian and image. The last two need root.
set -euo pipefail
release=$(realpath "$1")
cd "$(dirname "$0")/.."
repository=$PWD version=$(packaging/version.sh)

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cp packaging/tests/* LICENSE "$folder"
cd "$folder"
(cd "$release" && sha256sum --check --quiet SHA256SUMS)

install_python() {
    python3 -m venv python
    python/bin/pip install --quiet --disable-pip-version-check --no-compile \
        --constraint "$repository/e2e/clients/constraints.txt" boto3 "$@"
}

unpack_program() {
    mkdir -p program
    tar -xzf "$release/leat-$version-linux-$(uname -m).tar.gz" -C program --strip-components=1
}

test_program() {
    unpack_program
    program/leat --version | grep -Ex "leat $version \(commit [0-9a-f]{8}\)"
    for origin in '^tokio ' '^zstd-sys .*: zstd/LICENSE' '^## preact' '^leat-flink-connectors.jar: META-INF/NOTICE'; do
        grep -q "$origin" program/NOTICES.txt || { echo "the notices lack $origin"; exit 1; }
    done
    ./demo.sh "$folder/program/leat"
}

# The libraries are those of CentOS 7. With the loader in the file, the child processes of Leat use them too.
test_old-glibc() {
    unpack_program
    "$repository/e2e/conda-forge.sh" old "sysroot_linux-$(uname -m | sed s/x86_//)=2.17"
    "$repository/e2e/packages.sh" patchelf
    libraries=$(echo "$folder"/old/*/sysroot/lib64)
    patchelf --set-interpreter "$libraries/ld-2.17.so" program/leat
    ./demo.sh env LD_LIBRARY_PATH="$libraries" LD_BIND_NOW=1 "$folder/program/leat"
}

test_wheel() {
    install_python pytest "$release/leat-$version"-*.whl
    PATH=$folder/python/bin:$PATH pytest --quiet -p no:cacheprovider test_wheel.py
    grep -q '^tokio ' python/lib/*/site-packages/leat/NOTICES.txt
    ./demo.sh "$folder/python/bin/leat"
}

test_debian() {
    install_python
    "$repository/e2e/packages.sh" iproute2 systemd
    cp "$release/leat_$version"_*.deb leat.deb
    # In separate namespaces: its network, processes and changes to files disappear when the script ends.
    unshare --mount --net --pid --fork ./debian.sh "$folder"
}

# skopeo verifies the digests, in both formats that the archive has.
test_image() {
    "$repository/e2e/packages.sh" skopeo umoci
    archive=$release/leat-$version-image-$(uname -m).tar
    skopeo copy --quiet "docker-archive:$archive" dir:docker
    skopeo copy --quiet --dest-oci-accept-uncompressed-layers "oci-archive:$archive" oci:layout:leat
    umoci unpack --image layout:leat bundle
    cmp "$release/NOTICES.txt" bundle/rootfs/usr/share/doc/leat/NOTICES.txt
    chroot bundle/rootfs /usr/local/bin/leat pull --runtime-only | grep -Fx /usr/local/lib/libonnxruntime.so
    test -s bundle/rootfs/usr/share/doc/onnxruntime/ThirdPartyNotices.txt
    chroot --userspec=65532:65532 bundle/rootfs /usr/local/bin/leat-operator --version | grep -F "$version"
}

shift
[ $# -gt 0 ] || set -- program old-glibc wheel debian image
for part in "$@"; do
    echo "=== $part"
    "test_$part"
done
