# Settings for tools and test programs that run for a short time. Optimising them would take longer than it saves.

export MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms256m -XX:-PrintWarnings -XX:+UnlockDiagnosticVMOptions \
-XX:-BytecodeVerificationRemote"
# Python compiles each module when it is first imported, and must keep the result.
unset PYTHONDONTWRITEBYTECODE
# Less garbage collection. Programs in Go are compiled without optimisation, inlining and debug information. The
# other settings are those of the OpenTelemetry Collector's builder, so that the clients and emulators share its compiled
# packages.
export GOGC=400 CGO_ENABLED=0
export GOFLAGS="${GOFLAGS:-} -buildvcs=false -trimpath '-gcflags=all=-N -l -dwarf=false' -ldflags=-w"
