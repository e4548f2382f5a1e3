name: quick
on:
  push:
  pull_request:
permissions:
  contents: read
jobs:
  quick:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with: {go-version-file: go.mod} # the minimum; the other workflows use the newest patch
      - uses: actions/setup-node@v7
        with: {node-version: 26}
      - run: make quick
