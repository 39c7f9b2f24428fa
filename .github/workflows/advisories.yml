name: Advisories
on:
  # Advisories also appear for dependencies that have not changed.
  schedule:
  - cron: "17 5 * * *"
  pull_request:
    paths: [Cargo.lock, .deny.toml]
  workflow_call:
permissions:
  contents: read
jobs:
  rustsec:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
    - uses: actions/checkout@v5
    - run: e2e/deny.sh advisories
