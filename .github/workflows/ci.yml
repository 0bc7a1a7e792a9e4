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
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The compatibility tests build earlier releases.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v7 # Debian's Node.js is too old for the linters and the tests of single sign-on.
        with:
          node-version: '26'
      - uses: actions/cache@v6
        with:
          path: |
            /go
            ~/.cache
          key: ${{ matrix.step }}-${{ hashFiles('go.sum', '.ci/**') }}
          restore-keys: ${{ matrix.step }}-
      - run: .ci/install
      - run: .ci/run ${{ matrix.step }}
