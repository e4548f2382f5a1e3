name: fuzz
on:
  schedule:
    - cron: "41 3 * * 0"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  fuzz:
    runs-on: ubuntu-latest
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with: {go-version: "1.27", check-latest: true}
      - run: make fuzz FUZZTIME=2m
      - if: failure()
        uses: actions/upload-artifact@v7
        with: {name: failing-inputs, path: "**/testdata/fuzz/**", if-no-files-found: ignore}
