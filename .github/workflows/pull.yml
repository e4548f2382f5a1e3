# The stages of .ci/run, side by side.
name: pull
on:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: pull-${{ github.ref }}
  cancel-in-progress: true
jobs:
  tests:
    strategy:
      fail-fast: false
      matrix:
        stage: [test, integration, race, lint, releases]
    runs-on: ubuntu-latest
    # Debian, because scripts/deps.sh installs with apt-get; as root, because a test uses chroot.
    container:
      image: golang:1.27-bookworm
      options: --shm-size=1g
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with: {fetch-depth: 0} # a test compares the last release's archive with its commit
      - uses: actions/setup-node@v7
        with: {node-version: 26}
      - uses: mamba-org/setup-micromamba@v3 # for what Debian lacks
        with: {init-shell: none}
      - uses: actions/cache@v6
        with:
          path: |
            /go/pkg/mod
            ~/.cache/go-build
            ~/.cache/herald/releases
          key: ${{ matrix.stage }}-${{ hashFiles('go.mod', 'go.sum', 'scripts/goenv.sh', 'tests/release/releases.txt') }}
          restore-keys: ${{ matrix.stage }}-
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run "$STAGE"
        env: {STAGE: "${{ matrix.stage }}"}
      - if: failure()
        uses: actions/upload-artifact@v7
        with: {name: "artefacts-${{ matrix.stage }}", path: artefacts, if-no-files-found: ignore}
