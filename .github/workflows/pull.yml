# The parts of `make test`, side by side.
name: pull
on:
  pull_request:
permissions:
  contents: read
concurrency:
  group: pull-${{ github.ref }}
  cancel-in-progress: true
jobs:
  lint:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with: {go-version-file: go.mod}
      - uses: actions/setup-node@v4
        with: {node-version: 22}
      - uses: mamba-org/setup-micromamba@v2 # for ruff and mypy
        with: {init-shell: none}
      - run: scripts/deps.sh lint
      - run: make lint
      - run: make windows
  race:
    runs-on: ubuntu-latest
    # Debian, because scripts/deps.sh installs with apt-get; as root, because a test uses chroot.
    container:
      image: golang:1.26.8-bookworm
      options: --shm-size=1g
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: {node-version: 22}
      - uses: mamba-org/setup-micromamba@v2 # for Traefik
        with: {init-shell: none}
      - uses: actions/cache@v4
        with:
          path: |
            /go/pkg/mod
            ~/.cache/go-build
          key: race-${{ hashFiles('go.mod', 'go.sum') }}
          restore-keys: race-
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make deps
      - run: make race
      - if: failure()
        uses: actions/upload-artifact@v4
        with: {name: artefacts, path: artefacts, if-no-files-found: ignore}
