# Each run plays 200 lives that no earlier run has played. `make simulate SEEDS=<seed>` repeats one.
name: simulate
on:
  schedule:
    - cron: "53 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  simulate:
    runs-on: ubuntu-latest
    container:
      image: golang:1.27-bookworm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with: {node-version: 26}
      - uses: mamba-org/setup-micromamba@v3
        with: {init-shell: none}
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: echo "SEEDS=$((1000000 + GITHUB_RUN_NUMBER * 200))-$((1000199 + GITHUB_RUN_NUMBER * 200))" >>"$GITHUB_ENV"
      - run: make simulate
