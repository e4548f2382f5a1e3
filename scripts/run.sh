#!/bin/sh
# run.sh [ARGUMENTS...]: runs the gateway like `go run ./cmd/gateway`, but with the compiler flags of the tests. That
# compiles about a third faster, and `make test` then reuses it. For production, use `make build`.
set -eu
cd "$(dirname "$0")/.."
. scripts/goenv.sh

# The commands that the gateway suggests then use this compilation too.
export GATEWAY_INVOCATION=scripts/run.sh

# `go run` would not pass on a SIGTERM, so the gateway would outlive this process.
program=${GATEWAY_PROGRAM:-bin/gateway-dev}
go build -buildvcs=false -o "$program" ./cmd/gateway
exec "$program" "$@"
