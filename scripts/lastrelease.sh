#!/bin/sh
# lastrelease.sh COMMIT VERSION: adds a release to tests/release/releases.txt, and replaces
# tests/release/last/herald.tar.gz with its Go source without tests, its browser client, its SDKs with
# their test drivers, and the documents that describe its interfaces. With that archive the last
# release is guarded even in a clone without history.
# Run it after a release, and commit both files. Needs GNU tar.
set -eu
[ $# -eq 2 ] || { echo "usage: $0 COMMIT VERSION" >&2; exit 2; }
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

commit=$(git rev-parse --verify "$1^{commit}")
time=$(git log -1 --format=%ct "$commit")
git archive "$commit" | tar -x -C "$work"
(
	cd "$work"
	module=$(go list -m)
	# The programs, the public packages, and what these import.
	public="./cmd/gateway ./loadtest ./sdk ./limiter ./sessions ./patterns/cache ./patterns/lock ./patterns/idempotent"
	# shellcheck disable=SC2086 # a list of words
	go list -deps -f '{{if .Module}}{{if .Module.Main}}{{$dir := .ImportPath}}{{range .GoFiles}}{{$dir}}/{{.}}
{{end}}{{range .EmbedFiles}}{{$dir}}/{{.}}
{{end}}{{end}}{{end}}' $public >imported
	sed -n "s|^$module/||p" imported >listed
	for name in go.mod go.sum docs/openapi.yaml \
		docs/reference/metrics.md docs/reference/redis-keys.md \
		web/client/package.json web/client/dist sdk/python tests/sdk/testdata; do
		[ ! -e "$name" ] || find "$name" -type f >>listed
	done
	LC_ALL=C sort -u listed >files
)
tar -C "$work" --owner=0 --group=0 --numeric-owner --mode=u=rw,go=r --mtime="@$time" --no-recursion -cf - -T "$work/files" |
	gzip -9n >tests/release/last/herald.tar.gz
grep -qxF "$2 $commit" tests/release/releases.txt || echo "$2 $commit" >>tests/release/releases.txt
