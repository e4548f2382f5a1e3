#!/usr/bin/env bash
# bench.sh: runs the micro-benchmarks of the last release and of the working tree, and compares them. The
# results are in artefacts/bench-release.txt and artefacts/bench.txt.
#
# BENCH selects benchmarks, and PACKAGES selects packages. If the release has them in other folders, name those in
# RELEASE_PACKAGES. Each benchmark runs COUNT times for BENCHTIME.
# benchstat needs six runs to tell a difference from noise.
set -euo pipefail
cd "$(dirname "$0")/.."
mkdir -p artefacts

# measure DIRECTORY FILE
measure() {
	# shellcheck disable=SC2086 # PACKAGES is a list of words
	go test -C "$1" -run '^$' -bench "${BENCH:-.}" -benchmem -benchtime="${BENCHTIME:-200ms}" \
		-count="${COUNT:-6}" -timeout 2h ${PACKAGES:-./...} |
		grep --line-buffered -v 'no test files' |
		sed 's|^pkg: .*/|pkg: |' | # so that benchstat pairs a package that has moved
		tee "$2"
}

# The archive in tests/release/last has no tests, so the release's benchmarks come from the history.
read -r version commit < <(tail -n 1 tests/release/releases.txt)
if ! git cat-file -e "$commit" 2>/dev/null; then
	echo "This clone lacks release $version, so there is nothing to compare with. Run: git fetch --unshallow" >&2
	exit 1
fi

release=$(mktemp -d)
trap 'rm -rf "$release"' EXIT
git archive "$commit" | tar -x -C "$release"

PACKAGES=${RELEASE_PACKAGES:-${PACKAGES:-}} measure "$release" artefacts/bench-release.txt
measure . artefacts/bench.txt

go run golang.org/x/perf/cmd/benchstat@v0.0.0-20260929162123-406019bb8b68 \
	"$version=artefacts/bench-release.txt" now=artefacts/bench.txt
