# What the collector of the tests is built of.
dist:
  name: collector
  output_path: OUTPUT
  module: leat.dev/collector
receivers:
  - gomod: github.com/open-telemetry/opentelemetry-collector-contrib/receiver/splunkhecreceiver v0.145.0
  - gomod: github.com/open-telemetry/opentelemetry-collector-contrib/receiver/awsfirehosereceiver v0.145.0
exporters:
  - gomod: github.com/open-telemetry/opentelemetry-collector-contrib/exporter/fileexporter v0.145.0
extensions:
  - gomod: github.com/open-telemetry/opentelemetry-collector-contrib/extension/ackextension v0.145.0
