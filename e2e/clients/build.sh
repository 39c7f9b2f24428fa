#!/usr/bin/env bash
# Builds the test clients in Go, JavaScript and Java. Skips clients that have not changed.
set -euo pipefail
cd "$(dirname "$0")/sdk"
source ../../short-lived.sh

# maven DIRECTORY GOAL...
maven() {
    local directory=$1 sources built=$1/target/built
    sources=$(find "$directory" -name target -prune -o -type f -exec sha256sum {} + | sort)
    if [ "$sources" != "$(cat "$built" 2>/dev/null || true)" ]; then
        (cd "$directory" && mvn -q -B "${@:2}")
        mkdir -p "$directory/target"
        echo "$sources" >"$built"
    fi
}

(cd go && go build -o /dev/null ./...)
# A server for tests of WebRTC.
(cd turn && go build -o ../../../../target/turn/turn .)
../../npm.sh js
maven java compile exec:exec -Dexec.skip=true
mkdir -p {kcl-2,kpl-0}/src/main/java
cp {kcl,kcl-2}/src/main/java/DefaultWorker.java
sed 's/software.amazon.kinesis/com.amazonaws.services.kinesis/' kcl/src/main/java/Produce.java >kpl-0/src/main/java/Produce.java
for project in kcl-1 kcl-2 kcl kpl-0; do
    maven $project compile dependency:copy-dependencies
done
maven dynamodb dependency:copy-dependencies
maven flink compile dependency:copy-dependencies
maven video compile dependency:copy-dependencies
