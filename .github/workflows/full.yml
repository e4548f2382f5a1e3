# What is too slow for the stages of .ci/run, which pull.yml runs in the same night.
name: full
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  full:
    runs-on: ubuntu-latest
    # Debian, because scripts/deps.sh installs with apt-get; as root, because a test uses chroot.
    container:
      image: golang:1.27-bookworm
      options: --shm-size=1g
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with: {node-version: 26}
      - uses: mamba-org/setup-micromamba@v3 # for what Debian lacks
        with: {init-shell: none}
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make race
      - run: make installing
      - run: make long
      - run: make chart
      - if: failure()
        uses: actions/upload-artifact@v7
        with: {name: artefacts, path: artefacts, if-no-files-found: ignore}
  # Valkey instead of Redis: one server, with Sentinels, and as a cluster.
  compat:
    strategy:
      fail-fast: false
      matrix:
        topology: ["", sentinel, cluster]
    runs-on: ubuntu-latest
    container:
      image: golang:1.27-bookworm
      options: --shm-size=1g
    timeout-minutes: 60
    env:
      REDIS_TOPOLOGY: ${{ matrix.topology }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with: {node-version: 26}
      - uses: mamba-org/setup-micromamba@v3
        with: {init-shell: none}
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make compat
  # Not part of `make integration`: Debian has no Kvrocks, and conda-forge's is a download of 250 MB.
  kvrocks:
    runs-on: ubuntu-latest
    container:
      image: golang:1.27-bookworm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3
        with: {init-shell: none}
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: micromamba create -y -p "$RUNNER_TEMP/kvrocks" -c conda-forge kvrocks=2.14
      - run: make kvrocks REDIS_SERVER="$RUNNER_TEMP/kvrocks/bin/kvrocks"
  # A day in production, in 15 minutes. Its report has charts of what the gateways need.
  soak:
    runs-on: ubuntu-latest
    container:
      image: golang:1.27-bookworm
      options: --shm-size=1g
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with: {node-version: 26}
      - uses: mamba-org/setup-micromamba@v3
        with: {init-shell: none}
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make soak SOAK=15m
      - if: always()
        uses: actions/upload-artifact@v7
        with: {name: soak, path: artefacts, if-no-files-found: ignore}
