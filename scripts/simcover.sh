#!/bin/sh
# simcover.sh SEEDS [FLAG...]: the gateway's statement coverage under the simulation, by package.
# `go tool cover -html artefacts/simulation.cover` then shows what no life has reached.
set -eu
cd "$(dirname "$0")/.."
. scripts/goenv.sh

seeds=${1:?usage: $0 SEEDS [FLAG...]}
shift

packages=herald/internal/fallback,herald/internal/fallback/sendpolicy,herald/internal/delivery,herald/internal/publishing/broadcast

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/sources" "$work/counters" artefacts

# The cover tool ignores overlays, so a copy of the sources gets the movable clock. Only a covered main writes counters.
git ls-files --cached --others --exclude-standard | tar -c -T - | tar -x -C "$work/sources"
cp internal/testing/gatewaytest/testdata/clock* "$work/sources/cmd/gateway"
go build -C "$work/sources" -buildvcs=false -cover -coverpkg="herald/cmd/gateway,$packages" -o "$work/gateway" ./cmd/gateway

status=0
REQUIRE_TOOLS=1 go test -count=1 -vet=off -timeout 0 -run '^TestLives' ./tests/simulation \
	-sim.seeds="$seeds" -sim.shrink=0 -sim.program="$work/gateway" -sim.cover="$work/counters" "$@" || status=$?

go tool covdata textfmt -i "$work/counters" -pkg "$packages" -o artefacts/simulation.cover
go tool covdata percent -i "$work/counters" -pkg "$packages"
exit "$status"
