# `make` alone lists the targets. .ci/run has the stages of CI.
.DEFAULT_GOAL := help
.NOTPARALLEL:
# No target is a file.
MAKEFLAGS += --always-make

VERSION     ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
SOAK        ?= 15m
CONNECTIONS ?= 10000
FLEET       ?= 100000
MACHINE     ?= 2048
SEEDS       ?= 1-200
LIVE_SEEDS  ?= 60

help:
	@awk -F ':.*## ' '/^##@ / { printf "%s%s\n", gap, substr($$0, 5); gap = "\n" } \
		/^[a-z-]+:.*## / { printf "  %-19s %s\n", $$1, $$2 }' Makefile

##@ Everyday targets

run: ## start a gateway with an embedded Redis and the demo on 127.0.0.1:3000
	@scripts/run.sh

# The flags only make the build cheaper: the compiler collects garbage less often, and skips the debug information
# that -s would strip.
build: ## build bin/gateway for production: static and optimized
	CGO_ENABLED=0 GOGC=400 GOMEMLIMIT=1GiB go build -trimpath -gcflags=all=-dwarf=false -ldflags "-s -X main.version=$(VERSION)" -o bin/gateway ./cmd/gateway

quick: ## run the tests that need nothing installed, in about a minute
	scripts/suite.sh quick

test: ## test the packages on a real Redis, the documented commands and the main features in a browser
	@scripts/deps.sh test scripts/suite.sh test

lint: ## run the linters and type checkers for Go, JavaScript and Python
	@scripts/deps.sh lint scripts/lint.sh

integration: ## run the exhaustive tests: end to end, simulation, faults, proxies, frameworks, other browsers, Valkey
	@scripts/deps.sh integration scripts/suite.sh integration

##@ Longer and special tests

deps: ## install what all tests need, if it is missing
	@scripts/deps.sh integration

flakes: deps ## repeat the quick Go tests, then those that fill a Redis, ROUNDS=20 times beside BUSY=3 busy loops; counts failures by test
	scripts/suite.sh flakes

windows: ## check the gateway's types for Windows, as `make lint` does
	go run ./internal/testing/typecheck -platform windows/amd64 ./cmd/gateway

race: deps ## all tests of whole gateways with the race detector; `.ci/run race` has some
	scripts/gotest.sh "-count=1 -race -p 1 ./internal/app ./internal/publishing/broadcast ./tests/model ./tests/e2e ./tests/chaos ./tests/deploy ./loadtest"

installing: deps ## build a release and the image's files, and install each product as docs/install.md says
	scripts/suite.sh installing

long: deps ## build and use the manual's site, a Next.js and a Vue app, check the looks of pages, and run the longest loads
	scripts/suite.sh long

chaos: deps ## long faults while clients listen; SCENARIOS= selects from scripts/chaos.sh; REDIS_TOPOLOGY=cluster
	scripts/chaos.sh $(SCENARIOS)

soak: deps ## a day of load and faults on three nodes in SOAK=15m; fails if memory, goroutines, descriptors or keys grow; writes artefacts/soak.html
	@mkdir -p artefacts
	go test -count=1 -v -timeout 0 -run 'Soak' ./tests/chaos -chaos.soak=$(SOAK) -chaos.connections=$(CONNECTIONS) -chaos.page=$(CURDIR)/artefacts/soak.html

fleet: ## restart eight nodes on three shards under FLEET=100000 connections, in seven minutes and 8 GiB; counts losses, compares with `loadtest plan`
	REQUIRE_TOOLS=1 go test -count=1 -v -timeout 30m -run 'FleetRestartsWithoutLoss' ./tests/chaos -chaos.fleet=$(FLEET)

# `go test -v -run Year ./tests/year -year.release` plays the last release instead.
year: ## 400 days of use in minutes, on amd64; prints memory by key family; REDIS_TOPOLOGY=cluster
	REQUIRE_TOOLS=1 go test -count=1 -v -timeout 30m ./tests/year -year.long

simulate: deps ## SEEDS=1-200 simulated lives, judged by the delivery rules; every tenth on a Cluster, every tenth with kills
	REQUIRE_TOOLS=1 go test -count=1 -timeout 0 -run '^TestLives' ./tests/simulation -sim.seeds=$(SEEDS) -sim.cluster=10 -sim.kills=10

simulate-live: deps ## LIVE_SEEDS=60 seeded scenarios of live resources, with faults; half of them beside a node of the last release
	REQUIRE_TOOLS=1 go test -count=1 -timeout 0 ./tests/live -live.seeds=$(LIVE_SEEDS) -live.mixed

simulate-cover: deps ## the statements of the gateway that the lives of SEEDS=1-200 reach; writes artefacts/simulation.cover
	scripts/simcover.sh $(SEEDS)

fill: ## fill a data directory for a machine of MACHINE=2048 MiB; rewrite, back up, trim and restore it
	REQUIRE_TOOLS=1 go test -count=1 -v -timeout 0 -run FitsItsMachine ./tests/box -fill.machine=$(MACHINE)

browsers: deps ## ten tabs in three browsers, 2,000 notifications and many faults, Web Push in Firefox: minutes
	go test -count=1 -v -timeout 30m -run 'TenTabsHaveOneConnection|PageThatMissedThousands' ./tests/e2e -tabs.long -bulk.long
	go test -count=1 -v -run 'WebPushInFirefox' ./tests/e2e -push.long
	go test -count=1 -run 'TabsThroughARandomWalk' ./web -walk.long

rebalance: deps ## add a fourth node behind HAProxy and nginx, by round robin, least connections and affinity: minutes
	REQUIRE_TOOLS=1 go test -count=1 -v -timeout 30m -run 'NewNodeTakesItsShare|RebalancingBacksOff' ./tests/deploy -rebalance.long

attack: deps ## hostile bytes at running gateways, 10,000 broken connections, what a bystander notices
	go test -count=1 -v -timeout 30m ./tests/attack -attack.long

fuzz: ## every fuzz target for FUZZTIME=30s each
	scripts/fuzz.sh

compat: deps ## the tests that depend on Redis, on REDIS_SERVER=/path (default: Valkey), REDIS_TOPOLOGY=cluster
	scripts/compat.sh

kvrocks: ## the model test, live lists, kill -9 and the doctor on Apache Kvrocks: REDIS_SERVER=/path, or the one on PATH
	"$${REDIS_SERVER:=kvrocks}" --version | grep '^kvrocks'
	REDIS_SERVER="$${REDIS_SERVER:-kvrocks}" REQUIRE_TOOLS=1 scripts/gotest.sh '-count=1 -run ^TestModel$$|Kvrocks ./internal/inbox ./tests/e2e' \
		'-count=1 -run PageGets|ListKeeps|RetriedAppend|LifeOfAList|VisitorGets ./internal/live'

chart: ## examine the Helm chart and the manifests with the code of Helm, which compiles for minutes
	go test -C tests/chart -count=1 ./...

vulncheck: ## look for known vulnerabilities; not among the tests, since a new advisory would fail any commit
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...

##@ Benchmarks

bench: deps ## micro-benchmarks against the last release; BENCH=, PACKAGES= and COUNT= select
	scripts/bench.sh

bench-compare: ## the gateway beside a Node baseline, socket.io and nchan, in 22 minutes
	scripts/deps.sh compare && REQUIRE_TOOLS=1 go test -count=1 -tags compare -run '^Test(Peers|Comparison)' ./loadtest ./loadtest/target
	mkdir -p artefacts && go run ./loadtest compare --json artefacts/compare.json --html artefacts/compare.html

bench-release: ## normal use and its parts against the last release, in about 15 minutes; LOADS=normal,keyed selects
	scripts/pair.sh $(LOADS)

bench-instructions: ## Redis's instructions per operation against the last release; needs valgrind; LOADS= selects
	scripts/pair.sh $(or $(LOADS),count-cluster-keyed count-cluster-normal count-batch count-keyed count-normal count-group)

bench-features: ## round trips, commands, bytes and time of the less used features at two sizes, in two minutes; FEATURE=import selects
	REQUIRE_TOOLS=1 go test -count=1 -v -timeout 30m -run 'MeasureFeatures/$(FEATURE)' ./tests/box -measure

##@ Releases and upkeep

release: ## dist/: archives for linux and darwin, amd64 and arm64, their modules, and SHA256SUMS
	scripts/release.sh $(VERSION)

site: ## the manual as a website with search, in site/dist
	@scripts/deps.sh site node site/build.js

screenshots: deps ## take the manual's pictures in artefacts/img; PICTURES="inbox toast" copies those to docs/img
	mkdir -p artefacts/img
	go test -count=1 -run 'PicturesOfThePages|Screenshots|FailuresPageGroups' ./tests/e2e -pictures $(CURDIR)/artefacts/img
	$(if $(PICTURES),cp $(PICTURES:%=artefacts/img/%.png) docs/img)

clean: ## remove the files that builds and tests leave
	rm -rf bin dist site/dist site/.pages artefacts coverage.out
	find . -name node_modules -prune -o \( -name '*.test' -o -name '*.prof' \) -type f -exec rm -f {} +
