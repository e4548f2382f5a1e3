#!/bin/sh
# lint.sh: runs the linters and type checkers of Go, JavaScript and Python. They use the build of `make test`.
set -eu
cd "$(dirname "$0")/.."
. scripts/goenv.sh

unformatted=$(find . -name node_modules -prune -o -name '*.go' -exec gofmt -l {} +)
[ -z "$unformatted" ] || { printf "not gofmt'd:\n%s\n" "$unformatted" && exit 1; }

echo "the project's rules"
scripts/gotest.sh '-count=1 -vet=off ./internal/testing/rules'

export GOGC=400 GOMEMLIMIT=3GiB

check() {
	go vet "$@"
	go run honnef.co/go/tools/cmd/staticcheck@v0.8.2 "$@"
}

echo "go vet and staticcheck"
check ./...

# These have files which that build leaves out. A list of files spares compiling every dependency with the tags.
for dir in internal/base/failpoint internal/stream/transport internal/testing/gatewaytest; do
	files=$(go list -tags race,failpoints -f "{{range .GoFiles}}$dir/{{.}} {{end}}{{range .TestGoFiles}}$dir/{{.}} {{end}}" ./$dir)
	# shellcheck disable=SC2086 # a list of paths
	check $files
done

echo "types for macOS and Windows"
go run ./internal/testing/typecheck -platform darwin/arm64 -tests ./...
go run ./internal/testing/typecheck -platform windows/amd64 ./cmd/gateway

echo "JavaScript and Python"
scripts/jslint.sh
scripts/pylint.sh
