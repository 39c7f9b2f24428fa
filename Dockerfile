# The image from the recipe in packaging/image, for machines that have only Docker:
# docker build --build-arg LEAT_COMMIT=$(git rev-parse HEAD) -t REGISTRY/leat:TAG .

# The libraries for applications on Apache Flink.
FROM maven:3-eclipse-temurin-25 AS flink
WORKDIR /src
COPY operator/flink .
RUN mvn --quiet --batch-mode package

FROM rust:1.100-slim-bookworm AS build
# The image gets its glibc and its certificates from this stage.
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates libc6 protobuf-compiler python3-pip
WORKDIR /src
COPY . .
ARG LEAT_COMMIT
RUN cargo build --release --locked --package dataplane --package operator
COPY --from=flink /src/target/leat-flink.jar /src/target/leat-flink-connectors.jar /flink/
RUN packaging/notices.py /flink/*.jar >NOTICES.txt
RUN target/release/leat pull --runtime-only --data-dir /data >runtime.txt
RUN cargo run --locked --package container-image -- --onnx-runtime "$(cat runtime.txt)" \
    --programs target/release --flink /flink --notices NOTICES.txt --unpacked /image

FROM scratch
COPY --from=build /image /
ENV PATH=/usr/local/bin
WORKDIR /home/nonroot
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/leat"]
