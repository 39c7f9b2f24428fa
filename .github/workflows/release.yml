name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  tests:
    uses: ./.github/workflows/tests.yml
  advisories:
    uses: ./.github/workflows/advisories.yml
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
    - uses: actions/checkout@v5
    - name: Compare the tag with the version
      run: test "$GITHUB_REF_NAME" = "v$(packaging/version.sh)"
    - uses: ./.github/actions/setup
    - name: Update the packages that go into the image
      run: sudo apt-get update && sudo apt-get install --yes ca-certificates libc6
    - run: packaging/release.sh
    - run: sudo --preserve-env env "PATH=$PATH" packaging/test.sh target/dist
    - uses: actions/upload-artifact@v4
      with:
        name: release-${{ matrix.runner }}
        path: target/dist
  draft:
    needs: [tests, advisories, build]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
    - uses: actions/download-artifact@v4
      with:
        pattern: release-*
    - name: Create a draft with the files of both processors
      env:
        GH_TOKEN: ${{ github.token }}
        GH_REPO: ${{ github.repository }}
      run: |
        mkdir dist
        for directory in release-*; do
          (cd "$directory" && sha256sum --check SHA256SUMS && rm SHA256SUMS && mv -- * ../dist)
        done
        (cd dist && sha256sum -- * >../SHA256SUMS)
        gh release create "$GITHUB_REF_NAME" --draft --verify-tag dist/* SHA256SUMS \
          --notes "Before you upgrade, read $GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/docs/upgrades.md"
