name: CI
on:
  push: {branches: [main]}
  pull_request:
  workflow_call:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false, fetch-depth: 0}
      # The servers that tests start, and the release before. What cargo builds is too large to keep.
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: |
            ~/.cargo/registry/cache
            ~/.cache/automatosx/*
            !~/.cache/automatosx/target
          key: servers-${{ hashFiles('tests/servers/**', 'tests/cluster/previous.sh', 'Cargo.lock') }}
          restore-keys: servers-
      - run: tests/servers/install.sh build && tests/cluster/previous.sh
      - run: .ci/run
