name: Set up
description: Installs the pinned Rust version and micromamba, and restores test servers and compiled dependencies.
inputs:
  cache:
    description: The name of the cache. Jobs that compile with different profiles need different caches.
    required: true
runs:
  using: composite
  steps:
    # A new Rust version brings new lints, so it is raised by a commit. release.yml names the same version.
    - name: Install Rust
      shell: bash
      run: |
        version=1.95.0
        rustup toolchain install "$version" --profile minimal --component clippy,rustfmt
        echo "RUSTUP_TOOLCHAIN=$version" >>"$GITHUB_ENV"
        echo "CARGO_TARGET_DIR=$HOME/.cache/automatosx/target" >>"$GITHUB_ENV"
        echo "CARGO_INCREMENTAL=0" >>"$GITHUB_ENV"
    # With micromamba, the install scripts download tools instead of compiling them.
    - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      with: {init-shell: none}
    # Ubuntu restricts user namespaces, in which the tests mount small file systems and start the image.
    # It also restricts perf, which one test uses.
    - name: Allow user namespaces and profiling
      shell: bash
      run: sudo sysctl --write kernel.apparmor_restrict_unprivileged_userns=0 kernel.perf_event_paranoid=2
    - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: |
          ~/.cargo/registry
          ~/.cache/automatosx
        key: ${{ inputs.cache }}-${{ runner.arch }}-${{ env.RUSTUP_TOOLCHAIN }}-${{ hashFiles('Cargo.toml', 'Cargo.lock', 'tests/servers/**', 'tests/cluster/previous.sh') }}
        restore-keys: ${{ inputs.cache }}-${{ runner.arch }}-${{ env.RUSTUP_TOOLCHAIN }}-
