#!/bin/sh
# suite.sh quick|flakes|test|race|releases|integration: the tests of `make quick`, `make flakes` and the stages
# of .ci/run.
#
# A test's name says where it runs:
#
#	TestIntegration…  is slow or needs more tools, so `make test` leaves it out
#	…_Race            sends concurrent traffic to whole gateways, so it also runs with the race detector
#	…ARelease…        in tests/box and tests/chaos, builds a release
#
# Packages run with and without the race detector, and their slow tests only with it. Whole gateways run without
# it, as users run them. Only the Makefile's long targets check older releases' programs, limits on real time, and
# Web Push in a real Firefox.
#
# A plain `go test ./...` runs the end-to-end tests named TestIntegration… only with -run or a longer
# -timeout, because they do not fit into Go's default timeout.
set -eu
cd "$(dirname "$0")/.."
. scripts/goenv.sh

packages=$(go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' ./...)
packages=$(echo "$packages" | grep -Ev '^herald/(tests|loadtest|scripts|web|internal/testing/rules)(/|$)' | xargs)
# -count=1: results depend on programs that the test cache does not see. -vet=off: the linters run it.
plain='-count=1 -vet=off'
race='-count=1 -vet=off -p 3 -race'
# The other packages take long to compile, and -short skips nearly all of their tests.
quick="$packages ./internal/testing/rules"
short='-test.short -test.skip=^TestIntegration'

case ${1:-} in
quick)
	scripts/gotest.sh "-vet=off $short $quick"
	if command -v node >/dev/null; then
		node --test --test-reporter=dot web/client/test/*.test.mjs
	else
		echo "node is not installed: the tests of web/client did not run"
	fi
	;;
flakes)
	# shellcheck disable=SC2086
	scripts/flakes.sh "$short" $quick
	;;
test)
	scripts/gotest.sh \
		"$plain -p 3 -skip ^TestIntegration $packages" \
		"$plain -p 2 -skip ^TestIntegration ./tests/e2e ./tests/model/owed ./tests/model/site ./tests/sdk ./web"
	;;
race)
	scripts/gotest.sh \
		"$race ./tests/model $packages" \
		"$race ./tests/attack ./loadtest/..." \
		"$race -run ^TestIntegration|_Race$ ./tests/chaos" \
		"$race -run _Race$ ./tests/e2e ./tests/deploy ./tests/sdk"
	;;
releases)
	scripts/gotest.sh \
		"$plain ./tests/release" \
		"$plain -p 2 -run ARelease ./tests/box ./tests/chaos"
	;;
integration)
	scripts/gotest.sh \
		"$plain -p 2 -run ^TestIntegration ./tests/e2e ./tests/model/owed ./tests/model/site ./tests/sdk ./web" \
		"$plain -p 2 -skip ARelease ./tests/year ./tests/box ./tests/things ./tests/channels ./tests/deploy ./tests/install ./scripts" \
		"$plain -skip ^TestIntegration|ARelease ./tests/chaos"

	echo "the model tests on Valkey:"
	REDIS_SERVER=valkey-server scripts/gotest.sh "$plain -p 2 -run ^TestModel$|AudiencesFollowTheModel ./internal/store/inbox ./tests/model"
	;;
*) echo "usage: $0 quick|flakes|test|race|releases|integration" >&2 && exit 2 ;;
esac
