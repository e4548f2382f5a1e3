#!/bin/sh
# compat.sh: runs the tests that depend on how Redis behaves on REDIS_SERVER (valkey-server), or those of
# the packages in COMPAT. REDIS_TOPOLOGY is for gateways, which get a REDIS_URL: the tests of other
# packages start the Cluster that they need, or speak to one server.
set -eu
cd "$(dirname "$0")/.."
. scripts/goenv.sh

packages='./internal/publishing/broker ./internal/fallback ./limiter ./patterns/... ./internal/stream/presence ./internal/publishing ./sessions/... ./tests/e2e ./tests/model
	./internal/operate/backup ./internal/publishing/broadcast ./internal/queue/delayed ./internal/delivery/... ./internal/channel/... ./internal/inbox ./internal/redis/janitor ./internal/login
	./internal/membership ./internal/pubsub ./internal/redis/redisx ./internal/publishing/schedule ./internal/recipients/topics'
[ -z "${REDIS_TOPOLOGY:-}" ] || packages=./tests/e2e

export REDIS_SERVER="${REDIS_SERVER:-valkey-server}" REQUIRE_TOOLS=1
"$REDIS_SERVER" --version
scripts/gotest.sh "-count=1 -p 2 ${COMPAT:-$packages}"
