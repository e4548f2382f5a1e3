#!/bin/sh
# suite.sh quick|flakes|installing|long|test|race|releases|integration: the tests of those targets of make, and of the stages
# of .ci/run. `suite.sh compile` builds what the stages race and releases need.
#
# `make test` tells a newcomer that the whole product works. Of the end-to-end tests it has only the tour below,
# and `make integration` has the others and the simulation. Otherwise a test's name says where it runs:
#
#	TestIntegration…  is slow or needs more tools, so `make test` leaves it out
#	…_Race            has concurrent requests or several nodes, so it also runs with the race detector
#	…ARelease…        in tests/box and tests/chaos, builds a release
#
# Packages run without the race detector, and those that start goroutines also with it. Their slow tests run only with
# it. Whole gateways run without it, as users run them; `make race` runs all with it. Only the Makefile's long targets check limits on real
# time, and Web Push in a real Firefox.
#
# A plain `go test ./...` runs the end-to-end tests named TestIntegration… only with -run or a longer
# -timeout, because they do not fit into Go's default timeout.
set -eu
cd "$(dirname "$0")/.."
. scripts/goenv.sh

packages=$(go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' ./...)
packages=$(echo "$packages" | grep -Ev '^herald/(tests|loadtest|scripts|web|internal/testing/rules)(/|$)' | xargs)
# The tests of these start whole gateways in their own process.
gateways='herald/internal/app herald/internal/publishing/broadcast'
# shellcheck disable=SC2086 # lists of words
parts=$(printf '%s\n' $packages | grep -vxF "$(printf '%s\n' $gateways)" | xargs)
# Of the other packages, the race detector gets those that start goroutines or have slow tests.
for package in $parts; do
	if grep -qE '(^|\s)go (func|[a-zA-Z.]+\()|\.Go\(|AfterFunc|apptest\.|^func TestIntegration' "${package#herald/}"/*.go; then
		concurrent="${concurrent:-} $package"
	fi
done
# -count=1: results depend on programs that the test cache does not see. -vet=off: the linters run it.
plain='-count=1 -vet=off'
race='-count=1 -vet=off -p 3 -race'
# These only compute, one step after another, which the race detector slows tenfold. `make test` runs them.
sequential='Luacheck|LongTextsFillTheSizeLimit|GmailClipsNoDigest|.*KeepsImportant.*AndEveryKind|Expiries'
sequential="$sequential|ImportThatAutoWouldTrimNamesTheMaxmemory|SelectionsFollowTheModel|RecallingOneEventOfAGroup"
sequential="$sequential|SearchContinuesAfterItsBound|OnlyCountsMakesTheSameChanges|ARemovalTellsTheCountsThatAreLeft"
sequential="$sequential|ModelOfRecallsByRefAndID|TrimmedGroupsLeaveNothingBehindAMention|CountersChangeNoResult"
sequential="$sequential|NoMessageNeedsTheManualOfALibrary"
# Under the race detector, sync.Pool drops what it is given, so allocations say nothing.
sequential="$sequential|CostliestBodiesAllocateUnder64MB"
# The documented commands, two nodes, and one pass through the main features in a browser.
tour='CommandsOfTheDocuments|TwoNodesDeliverEverythingOnceInOrderByteForByte_Race|DemoInABrowser|ScenesOfTheDemo'
tour="$tour|InboxShowsWhatArrives|PreferencesPanel|PushInABrowser|TeamAppShowsItsEmail"
# Like tests/install, this compiles the whole gateway once more, as for production.
optimized='ImageRunsAlone'
# These mostly keep other programs busy: the builders of the site and of two apps, and the benchmarks' loads.
long='IntegrationSite|IntegrationProductionBuilds|NodesWritesCosts|PairAlternatesTheGateways|LoadsCountInstructions'
long="$long|(Broadcast|Cost|Data|Flood|IntegrationComment)Loads?[A-Z].*|(Integration)?ShardsMeasures.*"
# These take minutes each: pictures of every state of a page, and loads that must pass a limit.
long="$long|IntegrationLooksOf.*|IntegrationPicturesOfThePages|IntegrationAutoTakes400Days.*|IntegrationASearchReaches.*"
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

	echo "the tests that depend on Redis's memory:"
	files=$(grep -rlE --include='*_test.go' --exclude-dir=node_modules 'redistest\.(Fill|StoredBytes)\(|halfway\(' .)
	# shellcheck disable=SC2086
	tests=$(sed -nE 's/^func (Test\w+).*/\1/p' $files | paste -sd '|')
	# shellcheck disable=SC2046,SC2086
	JOBS=${JOBS:-1} scripts/flakes.sh "-test.run=^($tests|TestGateway)$" $(dirname $files | sort -u)
	;;
compile)
	# shellcheck disable=SC2086
	CGO_ENABLED=1 go list -race -export -test -deps $concurrent $gateways ./loadtest/... \
		./tests/attack ./tests/chaos ./tests/deploy ./tests/e2e ./tests/model ./tests/sdk >/dev/null
	# Last, because by then an integration test has compiled the last release.
	go test -count=1 -vet=off -run '^TestReleasesBuild$' ./tests/release
	;;
test)
	scripts/gotest.sh \
		"$plain -p 3 -skip ^TestIntegration $packages ./tests/sdk ./web" \
		"$plain -run ^Test($tour)$ ./tests/e2e"
	;;
race)
	scripts/gotest.sh \
		"$race -skip ^Test($sequential)$ ./tests/attack $concurrent $(go list ./loadtest/... | grep -vx herald/loadtest | xargs)" \
		"$race -run ^TestIntegration|_Race$ ./tests/chaos" \
		"$race -run _Race$ $gateways ./tests/model ./tests/e2e ./tests/deploy ./tests/sdk ./loadtest"
	;;
installing)
	scripts/gotest.sh "$plain ./tests/install" "$plain -run ^Test($optimized)$ ./tests/deploy"
	;;
long)
	scripts/gotest.sh "$plain -run ^Test($long)$ ./tests/e2e ./loadtest"
	;;
releases)
	scripts/gotest.sh \
		"$plain ./tests/release" \
		"$plain -p 2 -run ARelease ./tests/box ./tests/chaos"
	;;
integration)
	others="./loadtest ./tests/year ./tests/box ./tests/messaging ./tests/waiting ./tests/isolation ./tests/live ./tests/channels ./tests/gitea ./tests/deploy ./tests/model ./scripts"

	TIMEOUT=${TIMEOUT:-60m} scripts/gotest.sh \
		"$plain -p 3 -skip ^Test($tour|$optimized|$long)$|ARelease([^d]|$) ./tests/e2e ./tests/simulation ./tests/model/site $others" \
		"$plain -p 3 -run ^TestIntegration ./tests/sdk ./web $gateways" \
		"$plain -skip ^TestIntegration|ARelease ./tests/chaos"

	echo "the model tests on Valkey:"
	REDIS_SERVER=valkey-server scripts/gotest.sh "$plain -p 2 -run ^TestModel$|AudiencesFollowTheModel ./internal/inbox ./tests/model"
	;;
*) echo "usage: $0 quick|flakes|installing|long|test|race|releases|integration|compile" >&2 && exit 2 ;;
esac
