name: Tests
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  core:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
    - uses: actions/checkout@v5
    - uses: ./.github/actions/setup
    # The test cluster needs root.
    - run: sudo --preserve-env env "PATH=$PATH" .ci/run
    - if: failure()
      uses: actions/upload-artifact@v4
      with:
        name: test-logs-${{ matrix.runner }}
        path: target/test-logs
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
    - uses: actions/checkout@v5
    - uses: ./.github/actions/setup
    # Without root, these tests use kind.
    - run: e2e/test.sh --strict --filterset 'binary_id(e2e::test-cluster) & test(/^(chart|operator)::/)'
    - name: Install with the Dockerfile, and write and read records
      run: |
        docker build --build-arg LEAT_COMMIT="$GITHUB_SHA" -t leat.dev/leat:local .
        kind create cluster
        kind load docker-image leat.dev/leat:local
        helm install leat charts/leat -n leat-system --create-namespace --wait \
          --set image.tag=local,seccomp.installer.enabled=true,tests.accessKey.create=true
        helm test leat -n leat-system
