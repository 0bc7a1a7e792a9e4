name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  step:
    name: ${{ matrix.step }}
    runs-on: ubuntu-latest
    # .ci/install uses Debian's packages, and the fault tests need root, namespaces and loop devices.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        step: [lint, api, systems, tests, actions, long, browser, faults, race]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The compatibility tests build earlier releases.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/cache@v4
        with:
          path: |
            /go
            ~/.cache
          key: ${{ matrix.step }}-${{ hashFiles('go.sum', '.ci/**') }}
          restore-keys: ${{ matrix.step }}-
      - run: .ci/install
      - run: .ci/run ${{ matrix.step }}
