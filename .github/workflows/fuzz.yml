name: Fuzz

on:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  fuzz:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: '1.27'
      - run: scripts/fuzz 2m
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failing-inputs
          path: '**/testdata/fuzz'
