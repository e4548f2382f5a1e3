#!/usr/bin/env bash
# chaos.sh [SCENARIO...]: the long versions of the fault scenarios and model tests, which also check limits on
# real time. Without an argument it runs them all, and goes on after a failure.
#
#	make chaos SCENARIOS='email restarts'
#	make chaos SCENARIOS=faults FAULT=SIGSTOP    the faults of tests/chaos whose names match
#	make chaos RACE=1                            with the race detector, which takes several times as long
#
# With REDIS_TOPOLOGY the default leaves out the scenarios that choose their own servers, which include Clusters.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/goenv.sh
. scripts/steps.sh

# long ARGUMENTS...: runs go test, and also fails if -run matches nothing.
long() {
	if [ -n "${RACE:-}" ]; then
		export CGO_ENABLED=1
		set -- -race -exec 'env CGO_ENABLED=0' "$@"
	fi

	go test -count=1 -vet=off -v -timeout "${TIMEOUT:-60m}" "$@" | tee "$steps_dir/output"
	! grep -qF '[no tests to run]' "$steps_dir/output"
}

step() {
	case $1 in
	faults) long -run "NothingAcknowledgedIsLost/scenarios/${FAULT:-}" ./tests/chaos -chaos.long ;;
	checker) long -run 'TheCheckerCatches' ./tests/chaos -chaos.long ;;
	fallbacks) long -run 'NothingStaysUnnoticed' ./tests/chaos -chaos.long ;;
	email) long -run 'NothingIsMissingFromEmail' ./tests/chaos -chaos.long ;;
	inbox) long -run 'NothingInAnInboxDiverges' ./tests/chaos -chaos.long ;;
	recalls) long -run 'OfManyRecalled|TwoNodesDeliver' ./tests/e2e -recalls.long -bulk.long ;;
	scheduled) long -run 'ScheduledSurvivesKills|ScheduledOnceThroughKills|ScheduledForTheSameSecond' ./tests/e2e -recalls.long -bulk.long ;;
	restarts) long -run 'TenOrderlyRestarts' ./tests/channels -channels.long ;;
	bursts) long -run 'BurstCutsNoNodeOff' ./tests/chaos -chaos.long ;;
	broadcast) long -run 'BroadcastIsMissedOrRepeated|BroadcastGoesBackToAnOlderEdit' ./tests/chaos -chaos.long ;;
	broadcast-failover) long -run 'BroadcastIsMissedInAFailover' ./tests/chaos -chaos.long ;;
	broadcast-slots) long -run 'BroadcastIsMissedWhileSlotsMove' ./tests/chaos -chaos.long ;;
	lagging-failover) long -run 'ALaggingReplica' ./tests/chaos -chaos.long ;;
	unheard-failover) long -run 'CannotHearTheSentinels' ./tests/chaos -chaos.long ;;
	failover) long -run 'AFailoverIsFollowed|ADeadPrimary' ./internal/redis/redisx -redisx.timed ;;
	backlog) long -run 'DelaysBehind' ./internal/fallback -backlog ;;
	inbox-model) long -v=false -run '^TestModel$' ./internal/inbox -long ;;
	model) long -v=false ./tests/model -model.steps 3000 -model.seed "$(date +%s)" ;;
	esac
}

on_any_redis='faults checker fallbacks email inbox recalls scheduled restarts'
on_their_own='bursts broadcast broadcast-failover broadcast-slots lagging-failover unheard-failover failover backlog inbox-model model'

if [ $# -eq 0 ] && [ -n "${REDIS_TOPOLOGY:-}" ]; then
	# shellcheck disable=SC2086 # a list of words
	set -- $on_any_redis
fi

run_steps "$on_any_redis $on_their_own" "$@"
