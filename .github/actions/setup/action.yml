name: Set up
description: Installs the tools that the scripts of the repository expect.
runs:
  using: composite
  steps:
  - uses: mamba-org/setup-micromamba@v2
    with:
      init-shell: none
  - uses: actions/setup-node@v4
    with:
      node-version: 26
  - uses: actions/setup-python@v5
    with:
      python-version-file: .python-version
  - name: Install the Rust that Cargo.toml names
    shell: bash
    run: |
      version=$(sed -n 's/^rust-version = "\(.*\)"/\1.0/p' Cargo.toml)
      rustup toolchain install "$version" --profile minimal --component clippy,rustfmt
      printf '%s\n' "RUSTUP_TOOLCHAIN=$version" "RUSTUP_HOME=$(rustup show home)" >>"$GITHUB_ENV"
  - name: Make room for the builds
    shell: bash
    run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
