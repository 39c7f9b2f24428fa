# All programs in one image: `docker build -t REGISTRY/leat:0.1.0 .`
# The operator starts stream pods by arguments alone, so the entry point is the data plane.
FROM rust:1.95-slim-bookworm AS build
RUN apt-get update && apt-get install --yes --no-install-recommends protobuf-compiler
WORKDIR /src
COPY . .
RUN cargo build --release --locked --package dataplane --package operator

# The libraries for applications on Apache Flink.
FROM maven:3-eclipse-temurin-17 AS flink
WORKDIR /src
COPY operator/flink .
RUN mvn --quiet --batch-mode package

# glibc of the same Debian release, certificates, no shell; runs as user 65532.
FROM gcr.io/distroless/cc-debian12:nonroot
COPY --from=build /src/target/release/leat /src/target/release/leat-bench /src/target/release/leat-operator /usr/local/bin/
COPY --from=flink /src/target/leat-flink.jar /src/target/leat-flink-connectors.jar /usr/local/share/leat/
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/leat"]
