#!/usr/bin/env bash
# Puts the parts of a container image with Apache Flink into target/flink: Flink, a Java runtime, PyFlink, and the
# tests' applications. Also builds Leat's own libraries for Flink. Skips what exists.
set -euo pipefail
cd "$(dirname "$0")/../.."
flink=1.20.5 plugin=1.20.1 target=$PWD/target/flink
source e2e/short-lived.sh
mkdir -p "$target"

if [ ! -e "$target/home/opt/flink-python-$flink.jar" ]; then
    # From the makers of Flink, without its scripts.
    e2e/.venv/bin/uv pip install --quiet --python e2e/.venv pip setuptools wheel
    e2e/.venv/bin/python -m pip download --quiet --no-deps --no-build-isolation --no-binary :all: --dest "$target" \
        "apache-flink-libraries==$flink"
    rm -rf "$target/unpacked" && mkdir "$target/unpacked"
    tar -xzf "$target"/apache*"$flink.tar.gz" -C "$target/unpacked" --strip-components=2 --wildcards \
        '*/deps/lib' '*/deps/bin' '*/deps/plugins/metrics-prometheus' '*/deps/opt/flink-python-*'
    mvn -q -B dependency:copy -Dartifact="org.apache.flink:flink-s3-fs-hadoop:$plugin" \
        -DoutputDirectory="$target/unpacked/opt"
    rm -rf "$target"/apache*.tar.gz "$target/home" "$target/image.tar"
    mv "$target/unpacked" "$target/home"
fi
if [ ! -e "$target/avro" ]; then
    mvn -q -B dependency:copy -Dartifact=org.apache.flink:flink-sql-avro:1.20.0 -DoutputDirectory="$target/avro"
fi
if [ ! -e "$target/pyflink" ]; then
    # Without Apache Beam and pandas, which only functions in Python need.
    e2e/.venv/bin/uv pip install --quiet --python e2e/.venv --python-version 3.11 --no-deps --target "$target/pyflink.new" \
        "apache-flink==$flink" py4j==0.10.9.7 cloudpickle==3.1.1 python-dateutil==2.9.0.post0 six==1.17.0 pytz==2025.2 \
        ruamel.yaml==0.18.10 avro-python3==1.10.2 setuptools==80.9.0
    mv "$target/pyflink.new" "$target/pyflink"
fi
if [ ! -e "$target/java" ]; then
    # Flink 1.20 supports no later Java.
    e2e/packages.sh openjdk-17-jdk-headless
    modules=java.se,jdk.crypto.ec,jdk.httpserver,jdk.jfr,jdk.management,jdk.naming.dns,jdk.security.auth,jdk.security.jgss,jdk.unsupported,jdk.zipfs
    # Tests start Flink a dozen times, each for a minute. Without the optimising compiler, without checks of bytecode and
    # with an archive of classes, a start takes less processor time.
    "/usr/lib/jvm/java-17-openjdk-$(dpkg --print-architecture)/bin/jlink" \
        --add-modules "$modules" --no-header-files --no-man-pages --output "$target/java" \
        --add-options="-XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote -XX:-PrintWarnings"
    "$target/java/bin/java" -Xshare:dump >/dev/null
fi
if [ ! -e "$target/libjemalloc.so.2" ]; then
    # As in Flink's own image.
    e2e/packages.sh libjemalloc2
    rm -f "$target/image.tar"
    cp "/usr/lib/$HOSTTYPE-linux-gnu/libjemalloc.so.2" "$target/"
fi
for project in operator/flink e2e/flink; do
    sources=$(find "$project/pom.xml" "$project/src" -type f -exec sha256sum {} + | sort)
    if [ "$sources" != "$(cat "$project/target/built" 2>/dev/null || true)" ]; then
        (cd "$project" && mvn -q -B package)
        echo "$sources" >"$project/target/built"
    fi
done
