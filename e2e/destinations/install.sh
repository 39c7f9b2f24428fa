#!/usr/bin/env bash
# Installs the destination servers for the tests of delivery streams, outside the repository. Skips servers that are
# already installed. Servers from Python packages are in e2e/.venv (see e2e/setup.sh).
set -euo pipefail
cd "$(dirname "$0")"

source ../short-lived.sh
# Search engines run as the user `nobody`, so the files must be readable for all users.
cache=${LEAT_E2E_SERVERS:-/var/tmp/leat-e2e-servers}
mkdir -p "$cache"

# Maven Central has complete archives of Elasticsearch and OpenSearch, for their own integration tests.
search() {
    local group=$1 name=$2 version=$3
    [ -x "$cache/$name-$version/bin/$name" ] && return
    local download
    download=$(mktemp -d)
    mvn -q -B dependency:copy -Dartifact="$group:$name:$version:zip" -DoutputDirectory="$download"
    unzip -q "$download/$name-$version.zip" -d "$download"
    chmod -R a+rX "$download/$name-$version"
    mv "$download/$name-$version" "$cache/"
    rm -r "$download"
}
search org.elasticsearch.distribution.integ-test-zip elasticsearch 8.19.21
search org.opensearch.distribution.integ-test-zip opensearch 3.6.0

# Apache Iceberg's own REST catalog, an archive with all its dependencies.
iceberg=iceberg-open-api-1.10.0.jar
if [ ! -f "$cache/$iceberg" ]; then
    download=$(mktemp -d)
    mvn -q -B dependency:copy -Dartifact=org.apache.iceberg:iceberg-open-api:1.10.0 -DoutputDirectory="$download"
    mv "$download/$iceberg" "$cache/"
    rm -r "$download"
fi

# Iceberg's reader of tables, which is not in the catalog's archive.
if ! cmp -s iceberg-reader/pom.xml "$cache/iceberg-reader/pom.xml"; then
    mvn -q -B -f iceberg-reader/pom.xml dependency:copy-dependencies -DincludeScope=runtime \
        -DoutputDirectory="$cache/iceberg-reader"
    cp iceberg-reader/pom.xml "$cache/iceberg-reader/"
fi
if ! cmp -s iceberg-reader/Read.java "$cache/iceberg-reader/Read.java"; then
    javac -proc:none -cp "$cache/iceberg-reader/*:$cache/$iceberg" -d "$cache/iceberg-reader" iceberg-reader/Read.java
    cp iceberg-reader/Read.java "$cache/iceberg-reader/"
fi

# The OpenTelemetry Collector with receivers for Splunk's and Firehose's requests.
if ! cmp -s collector.yaml "$cache/collector/built.yaml"; then
    mkdir -p "$cache/collector"
    GOBIN=$cache/collector go install go.opentelemetry.io/collector/cmd/builder@v0.145.0
    work=$(mktemp -d)
    sed "s|OUTPUT|$work|" collector.yaml > "$work/builder.yaml"
    "$cache/collector/builder" --config "$work/builder.yaml" >/dev/null
    mv "$work/collector" "$cache/collector/collector"
    rm -r "$work"
    cp collector.yaml "$cache/collector/built.yaml"
fi

# Emulators of object stores and of Kinesis.
(cd gcs && go build -o "$cache/gcs" .)
for package in azurite@3.35.0 kinesalite@3.3.3; do
    home=$cache/${package/@/-}
    [ -d "$home/node_modules/.bin" ] && continue
    mkdir -p "$home"
    npm install --silent --no-audit --no-fund --omit=optional --prefix "$home" "$package"
done
