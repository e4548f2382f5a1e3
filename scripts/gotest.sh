#!/bin/sh
# gotest.sh ARGUMENTS...: runs `go test` once for each argument, which holds the words of one command
# line ("-race ./a ./b"). The runs follow each other, and share the gateways that they build.
# A package that takes longer than TIMEOUT (30m) fails with the stacks of its goroutines.
#
# Prints a line for each package when it ends, with the output of its failed tests, and what is running after
# 20 seconds without one. Then prints the ten slowest tests, the skipped ones by reason, and the totals. Exits
# with 1 if a run fails. RESULTS names a file that gets a line for each test.
set -eu
scripts=$(dirname "$0")
. "$scripts/goenv.sh"
if [ -z "${GATEWAYTEST_BUILDS:-}" ]; then
	GATEWAYTEST_BUILDS=$(mktemp -d)
	export GATEWAYTEST_BUILDS
	trap 'rm -rf "$GATEWAYTEST_BUILDS"' EXIT
fi
echo "compiling the tests, which takes some minutes the first time"
go run "$scripts/../internal/testing/gotest/main.go" "$@"
