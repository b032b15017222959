# The checks that are too slow for every change. A release runs them too.
name: Nightly
on:
  schedule: [{cron: "17 2 * * *"}]
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read

jobs:
  release-check:
    strategy:
      fail-fast: false
      matrix:
        include:
          - {runner: ubuntu-24.04, checks: ""} # all of them
          - {runner: ubuntu-24.04-arm, checks: image packages}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 240
    steps:
      # The rollout test builds the previous release from the history.
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: ./.github/actions/setup
        with: {cache: release-check}
      - name: Choose a new seed for the simulation and the property tests
        run: |
          echo "SEED=$GITHUB_RUN_ID" >>"$GITHUB_ENV"
          echo "To repeat the tests of this run: tests/run.sh --full --seed $GITHUB_RUN_ID" | tee -a "$GITHUB_STEP_SUMMARY"
      - run: make release-check CHECKS="${{ matrix.checks }}"
      # Advisories appear without any change here, so they are checked every night as well.
      - run: make advisories
        if: ${{ !cancelled() }}
      - name: Leave only dependencies in the cache
        run: |
          sudo chown --recursive "$USER" ~/.cache/automatosx # the Kubernetes check ran as root
          cargo clean --workspace
          cargo clean --workspace --profile dist
