# `make` alone lists the targets. .ci/run calls `make test` and `make integration`.
.DEFAULT_GOAL := help
.NOTPARALLEL:
SECOND_STEPS := second-black-box second-race second-packages second-builds second-valkey
LINTERS := lint-go lint-scripts lint-other-builds
.PHONY: run quick test integration first-tier second-tier $(SECOND_STEPS) race windows lint $(LINTERS) vulncheck bench bench-baseline bench-compare bench-release bench-instructions chaos soak browsers attack chart fuzz released compat kvrocks deps build release notices screenshots clean help

STATICCHECK := honnef.co/go/tools/cmd/staticcheck@v0.8.2
GOVULNCHECK := golang.org/x/vuln/cmd/govulncheck@v1.9.0
BENCHSTAT   := golang.org/x/perf/cmd/benchstat@v0.0.0-20260908200009-22c9c6c9d4da

# Of one package's tests. A test that hangs fails with the stacks of its goroutines.
TIMEOUT  ?= 30m
FUZZTIME ?= 30s
BENCH    ?= .
BENCHTIME ?= 200ms
# Runs of each benchmark: benchstat needs six to separate a difference from noise.
COUNT    ?= 6
BASELINE := tests/bench/baseline.txt
VERSION  ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
LDFLAGS  := -s -X main.version=$(VERSION)

# Where scripts/deps.sh links the programs that Debian lacks.
export PATH := $(PATH):$(or $(XDG_CACHE_HOME),$(HOME)/.cache)/herald/bin

# `make integration` runs the tests that are named TestIntegration..., and all tests of these packages.
# `make test` runs the others.
INTEGRATION := ./tests/attack ./tests/deploy ./tests/install ./loadtest ./loadtest/% ./scripts
# Tests of programs and files, which run without the race detector. So do the gateways that they start.
BLACK_BOX := ./tests/e2e ./tests/release ./tests/sdk ./web ./scripts ./internal/testing/rules ./tests/install ./tests/deploy
# Packages whose tests take longest. They start first, so that none of them runs on alone.
LONGEST := ./tests/e2e ./tests/deploy ./tests/chaos ./broker ./loadtest ./tests/attack ./tests/release ./web \
	./internal/app ./cmd/gateway ./fallback ./patterns/lock ./publishing ./internal/pubsub ./webhook ./internal/outbox
# Packages whose tests hardly ever wait. They start last, when the others would leave a core idle.
BUSIEST := ./server ./internal/broadcast ./tests/model ./internal/inbox

# $(call packages,PATTERN) lists the packages whose tests have a line that matches, in that order.
packages = $(call in-order,$(sort $(patsubst %/,%,$(dir $(shell grep -rlE --include='*_test.go' --exclude-dir=node_modules --exclude-dir=testdata --exclude-dir=chart '$(1)' .)))))
in-order = $(filter $(1),$(LONGEST)) $(filter-out $(LONGEST) $(BUSIEST),$(1)) $(filter $(1),$(BUSIEST))
FIRST  = $(filter-out $(INTEGRATION),$(call packages,^package))
MIXED  = $(filter-out $(INTEGRATION),$(call packages,^func TestIntegration))
SECOND = $(filter $(INTEGRATION),$(call packages,^package))

run: ## start a gateway with an embedded Redis on 127.0.0.1:3000
	go run ./cmd/gateway

quick: ## go vet, tests that start no processes, node --test: about a minute, nothing to install
	go vet ./...
	scripts/gotest.sh "-short -vet=off ./..."
	@if command -v node >/dev/null; then node --test --test-reporter=dot web/client/test/*.test.mjs; \
	else echo "node is not installed: the tests of web/client did not run"; fi

# With the same flags, both tiers, the linters, the image and the release archive share one compilation,
# also between checkouts. It needs no debug information. Without inlining our packages compile in half
# the time, but a test of limiter counts allocations that inlining removes. The embedded Redis's Lua
# and regexp work on data of their own, so they need no race detector. Other packages cannot go without:
# their copies of generic code, such as sync.Map's, would replace the checked ones.
TESTING := test integration first-tier second-tier $(SECOND_STEPS) race windows lint $(LINTERS) released chaos browsers compat
CPUTIME := $(CURDIR)/scripts/cputime.sh
ifndef TEST_GOFLAGS
export TEST_GOFLAGS := -trimpath -ldflags=-w -gcflags=all=-dwarf=false "-gcflags=herald/...=-dwarf=false -l" -gcflags=herald/limiter=-dwarf=false \
	"-gcflags=github.com/chromedp/...=-dwarf=false -N -l" "-gcflags=github.com/yuin/gopher-lua/...=-dwarf=false -race=false" \
	"-gcflags=regexp=-dwarf=false -race=false" "-toolexec='$(CURDIR)/scripts/linkcache.sh' '$(CPUTIME)' build" $(shell go env GOFLAGS)
endif
$(TESTING): export GOFLAGS := $(TEST_GOFLAGS)
$(TESTING): export CGO_ENABLED := 0
$(TESTING): export GOTEST_EXEC := '$(CPUTIME)' test
# By default the race detector makes every process sleep for a second before it exits.
$(TESTING): export GORACE := atexit_sleep_ms=0 $(GORACE)

# -count=1: results depend on programs that the test cache does not see. -vet=off: lint runs it.
GOTEST := -vet=off -count=1 -timeout $(TIMEOUT)

# $(call gotest,ARGUMENTS,PACKAGES) runs the packages' tests, with the race detector unless they are
# black-box tests. Five packages at once fill two cores; more starve the tests' processes.
gotest = scripts/gotest.sh $(call one-run,-p 2 $(1),$(filter $(BLACK_BOX),$(2))) $(call one-run,-race -p 3 $(1),$(filter-out $(BLACK_BOX),$(2)))
one-run = $(if $(2),'$(GOTEST) $(1) $(2)')

# $(call tier,TIER,WHILE INSTALLING,THEN) makes targets with one directory for the programs that tests
# build, and prints what took the CPU. Installing mostly waits for the network and the disk.
define tier
@scratch=$$(mktemp -d); trap 'rm -rf "$$scratch"' EXIT; \
export GATEWAYTEST_BUILDS="$$scratch" CPU_LOG="$$scratch/cpu"; \
scripts/deps.sh $(1) & installing=$$!; $(MAKE) --no-print-directory $(2); checked=$$?; \
wait $$installing && [ $$checked = 0 ] && $(MAKE) --no-print-directory $(3); status=$$?; \
'$(CPUTIME)'; exit $$status
endef

test: ## linters, package and end-to-end tests, the last release's guard; installs Redis and Chromium
	$(call tier,test,lint-go,lint-scripts first-tier)

integration: ## proxies, frameworks, other browsers, attacks, older releases, more faults; installs them
	$(call tier,integration,windows lint-other-builds,second-tier)

# The race detector runs with the second tier's fault scenarios, those of TRAFFIC, and in `make race`.
first-tier: BLACK_BOX += ./tests/chaos
first-tier:
	@$(call gotest,-skip ^TestIntegration,$(FIRST))

# Two steps run at a time, the longest first, so that no core waits for the last package of a step.
second-tier:
	@echo $(SECOND_STEPS) | xargs -P 2 -n 1 $(MAKE) --no-print-directory

second-black-box:
	@$(call gotest,-run ^TestIntegration,$(filter $(BLACK_BOX),$(MIXED)))

second-race:
	@$(call gotest,-run ^TestIntegration,$(filter-out $(BLACK_BOX),$(MIXED)))

second-packages:
	@$(call gotest,,$(SECOND))

# Some tests of the first tier run again with another build. internal/transport compiles other code under
# the race detector, so it and its users also run without. Those with concurrent traffic run with it.
TRAFFIC := TwoNodesDeliver|Drain|Revok|BadNeighbours|SlowReader|RedisRestart|PausedNode|WhileClientsAreConnected|ConcurrentRetries|Scenarios|StaysUnnoticed|InAnInboxDiverges|NotifiesSystemd
second-builds:
	@scripts/gotest.sh '$(GOTEST) -p 1 -skip ^TestIntegration ./server ./stream ./internal/transport' \
		'$(GOTEST) -race -p 2 -skip ^TestIntegration -run $(TRAFFIC) ./tests/e2e ./tests/sdk ./tests/chaos ./tests/deploy'

# The first tier has run the same Go code under the race detector.
second-valkey:
	@echo "the model tests on Valkey:"
	@REDIS_SERVER=valkey-server scripts/gotest.sh '$(GOTEST) -p 1 -run ^TestModel$$|AudiencesFollowTheModel ./internal/inbox ./tests/model'

race: deps ## all end-to-end tests and fault scenarios with the race detector in their gateways
	scripts/gotest.sh '$(GOTEST) -race -p 1 ./tests/e2e ./tests/chaos ./tests/deploy'

windows: ## check that the gateway compiles for Windows, without the optimiser
	GOOS=windows GOARCH=amd64 go build -gcflags='all=-N -l -dwarf=false' -o /dev/null ./cmd/gateway

lint: $(LINTERS) ## gofmt, go vet, staticcheck, oxlint, tsc, ruff, mypy

# $(call staticcheck,VARIABLES,PACKAGES)
define staticcheck
@bin=$$(mktemp -d); trap 'rm -rf "$$bin"' EXIT; echo staticcheck $(2); \
GOBIN="$$bin" go install $(STATICCHECK) && GOGC=400 GOMEMLIMIT=2GiB $(1) scripts/cputime.sh staticcheck "$$bin/staticcheck" $(2)
endef

# Go's linters compile every package with its tests. With -race that is the build that the tests use.
lint-go:
	@unformatted=$$(find . -name node_modules -prune -o -name '*.go' -print | xargs gofmt -l) && \
		{ [ -z "$$unformatted" ] || { echo "not gofmt'd:" $$unformatted; exit 1; }; }
	CGO_ENABLED=1 go vet -race ./...
	$(call staticcheck,CGO_ENABLED=1 GOFLAGS="$$GOFLAGS -race",./...)

lint-scripts:
	scripts/cputime.sh "oxlint and tsc" scripts/jslint.sh
	scripts/cputime.sh "ruff and mypy" scripts/pylint.sh

# The files that lint-go's build tags leave out. For them the linters analyse the standard library again.
OTHER_BUILDS := ./internal/failpoint ./internal/transport ./internal/testing/gatewaytest
lint-other-builds:
	go vet -tags failpoints $(OTHER_BUILDS)
	$(call staticcheck,,-tags failpoints $(OTHER_BUILDS))

# Not part of the tests: a new advisory would fail a commit that has changed nothing.
vulncheck: ## look for known vulnerabilities in what we link; needs the network
	go run $(GOVULNCHECK) ./...

bench: deps ## micro-benchmarks, beside the stored ones if there are any; BENCH= and COUNT= select
	@mkdir -p artefacts
	$(call benchmarks,artefacts/bench.txt)
	@[ ! -f $(BASELINE) ] || go run $(BENCHSTAT) $(BASELINE) artefacts/bench.txt

bench-baseline: deps ## store what `make bench` compares with; on a quiet machine
	@mkdir -p $(dir $(BASELINE))
	$(call benchmarks,$(BASELINE))

# The machine is in a comment, because benchstat compares only results with equal
# settings. The last line FAILED tells a failed benchmark from a successful tee.
define benchmarks
@{ echo "# $$(uname -srm), $$(nproc) cores, $$(awk '/^MemTotal/ { printf "%.1f GiB", $$2 / 1048576 }' /proc/meminfo), $$(go env GOVERSION), $$(date -u +%F)"; \
	go test -run '^$$' -bench '$(BENCH)' -benchmem -benchtime=$(BENCHTIME) -count=$(COUNT) -timeout 2h ./... || echo FAILED; } | grep -v 'no test files' | tee $(1)
@[ "$$(tail -n 1 $(1))" != FAILED ]
endef

bench-compare: ## the gateway beside a Node baseline, socket.io and nchan, in 15 minutes
	@scripts/deps.sh compare
	@mkdir -p artefacts
	REQUIRE_TOOLS=1 go test -count=1 -tags compare -run '^Test(Peers|Comparison)' ./loadtest ./loadtest/target
	go run ./loadtest compare --json artefacts/compare.json --html artefacts/compare.html

COUNTED := count-cluster-keyed,count-cluster-normal,count-keyed,count-normal,count-group

bench-release: ## normal use and its parts against the last release, in about 15 minutes; LOADS=normal,keyed selects
	@dir=$$(mktemp -d); trap 'rm -rf "$$dir"' EXIT; \
	tar -xzf "$$(ls tests/release/testdata/herald-*.tar.gz | sort -V | tail -n 1)" -C "$$dir" && \
	go build -C "$$dir" -buildvcs=false -o released ./cmd/gateway && \
	go run ./loadtest pair "$$dir/released" $(if $(LOADS),--loads=$(LOADS))

bench-instructions: ## Redis's instructions per operation against the last release; needs valgrind; LOADS=count-keyed selects
	@$(MAKE) --no-print-directory bench-release LOADS=$(or $(LOADS),$(COUNTED))

# With REDIS_TOPOLOGY it leaves out the tests that choose their own servers, which include Clusters.
chaos: deps ## minutes of faults while clients listen; prints the cost of each; REDIS_TOPOLOGY=cluster
	CGO_ENABLED=1 go test -race -exec 'env CGO_ENABLED=0' -count=1 -v -timeout 60m -run 'Nothing|TheChecker' $(if $(REDIS_TOPOLOGY),-skip NothingOfABroadcast) ./tests/chaos -chaos.long
	go test -count=1 -run 'OfManyRecalled|TwoNodesDeliver|ScheduledSurvivesKills|ScheduledOnceThroughKills|ScheduledForTheSameSecond' ./tests/e2e -recalls.long -bulk.long
ifndef REDIS_TOPOLOGY
	go test -count=1 -run 'AFailoverIsFollowed|ADeadPrimary' ./internal/redisx -redisx.timed
	go test -count=1 -run '^TestModel$$' ./internal/inbox -long
	go test -count=1 -v -run 'DelaysBehind' ./fallback -backlog
	go test -count=1 -timeout $(TIMEOUT) ./tests/model -model.steps 3000 -model.seed $$(date +%s)
endif

# The length of `make soak`, and the connections, which are fewer if files are limited.
SOAK        ?= 15m
CONNECTIONS ?= 10000

soak: deps ## a day in production in SOAK=15m, with 10,000 connections; writes artefacts/soak.html
	@mkdir -p artefacts
	go test -count=1 -v -timeout 0 -run 'Soak' ./tests/chaos -chaos.soak=$(SOAK) \
		-chaos.connections=$(CONNECTIONS) -chaos.page=$(CURDIR)/artefacts/soak.html

browsers: deps ## ten tabs in three browsers, 2,000 notifications and many faults: minutes
	go test -count=1 -v -timeout 30m -run 'TenTabsHaveOneConnection|PageThatMissedThousands' ./tests/e2e -tabs.long -bulk.long
	go test -count=1 -run 'TabsThroughARandomWalk' ./web -walk.long

attack: deps ## hostile bytes at running gateways, 10,000 broken connections, what a bystander notices
	go test -count=1 -v -timeout 30m ./tests/attack -attack.long

released: deps ## compare with the archived releases: everything that they offer must still work
	scripts/gotest.sh "-count=1 -timeout $(TIMEOUT) ./tests/release"

chart: ## examine the Helm chart and the manifests with the code of Helm, which compiles for minutes
	cd tests/chart && go test -count=1 ./...

# By default an input that reaches new code is minimised for up to a minute, so for all of FUZZTIME.
fuzz: ## every fuzz target for FUZZTIME each
	@grep -rEo --include='*_test.go' --exclude-dir=node_modules '^func Fuzz[A-Za-z0-9_]*' . | \
	while IFS=: read -r file target; do \
		go test -run '^$$' -fuzz "^$${target#func }\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 10x "$$(dirname "$$file")" || exit 1; \
	done

# Packages whose tests depend on how Redis behaves. REDIS_TOPOLOGY is for gateways, which get a
# REDIS_URL: the tests of other packages start the cluster that they need, or speak to one server.
COMPAT ?= $(if $(REDIS_TOPOLOGY),./tests/e2e,$(REDIS_PACKAGES))
REDIS_PACKAGES := ./broker ./internal/inbox ./internal/pubsub ./internal/janitor ./internal/redisx ./internal/schedule ./limiter ./patterns/... ./presence ./publishing ./sessions/... ./tests/e2e \
	./fallback ./internal/backup ./internal/broadcast ./internal/delayed ./internal/login ./internal/membership ./internal/outbox ./internal/topics ./tests/model

compat: deps ## the tests that depend on Redis, on REDIS_SERVER=/path (default: Valkey), REDIS_TOPOLOGY=cluster
	@builds=$$(mktemp -d); trap 'rm -rf "$$builds"' EXIT; export GATEWAYTEST_BUILDS="$$builds"; \
	server=$${REDIS_SERVER:-valkey-server} && "$$server" --version && \
	REDIS_SERVER="$$server" REQUIRE_TOOLS=1 scripts/gotest.sh "-count=1 -p 2 -timeout $(TIMEOUT) $(COMPAT)"

kvrocks: ## the model test, kill -9 and the doctor on Apache Kvrocks: REDIS_SERVER=/path, or the one on PATH
	@builds=$$(mktemp -d); trap 'rm -rf "$$builds"' EXIT; export GATEWAYTEST_BUILDS="$$builds"; \
	server=$${REDIS_SERVER:-kvrocks} && "$$server" --version | grep '^kvrocks' && \
	REDIS_SERVER="$$server" REQUIRE_TOOLS=1 scripts/gotest.sh "-count=1 -timeout $(TIMEOUT) -run ^TestModel\$$|Kvrocks ./internal/inbox ./tests/e2e"

deps: ## install what both tiers of tests need, if it is missing
	@scripts/deps.sh integration

build: ## bin/gateway, static
	CGO_ENABLED=0 go build -trimpath -ldflags "$(LDFLAGS)" -o bin/gateway ./cmd/gateway

release: ## dist/: archives for linux and darwin, amd64 and arm64, their modules, and SHA256SUMS
	scripts/release.sh $(VERSION)

notices: ## THIRD_PARTY_NOTICES, from the licences of what the gateway links
	scripts/notices.sh >THIRD_PARTY_NOTICES

screenshots: deps ## the pictures of the README and the guides, in docs/img
	go test -count=1 -run 'PicturesOfThePages|ScreenshotsOfTheGuides' ./tests/e2e -pictures $(CURDIR)/docs/img

clean: ## remove the files that builds and tests leave
	rm -rf bin dist artefacts coverage.out
	find . -name node_modules -prune -o \( -name '*.test' -o -name '*.prof' \) -type f -exec rm -f {} +

help:
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "%-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
