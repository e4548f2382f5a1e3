# `make` alone lists the targets. CI runs `make quick` on each push, and the parts of `make test`
# on each pull request and each night.
.DEFAULT_GOAL := help
.NOTPARALLEL:
.PHONY: run quick test race windows lint bench bench-baseline bench-compare bench-release chaos soak browsers attack chart fuzz released compat kvrocks deps build release notices clean help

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

# Packages whose tests take longest. They start first, so that none of them runs on alone.
# tests/e2e and tests/chaos each fill two cores, so the second starts when the first is about over.
LONGEST := ./tests/e2e ./broker ./web ./server ./tests/release ./tests/chaos ./tests/deploy ./tests/install ./loadtest ./tests/attack ./tests/sdk
# Packages that also run without the race detector: internal/transport compiles other code under it.
WITHOUT_RACE := ./internal/transport ./stream ./server
# Packages that are tested at once. On two cores, more are hardly faster, and starve the tests' processes.
PACKAGES ?= 2

run: ## start a gateway with an embedded Redis on 127.0.0.1:3000
	go run ./cmd/gateway

quick: ## go vet, tests that start no processes, node --test: about a minute, nothing to install
	go vet ./...
	scripts/gotest.sh "-short -vet=off ./..."
	@if command -v node >/dev/null; then node --test --test-reporter=dot web/client/test/*.test.mjs; \
	else echo "node is not installed: the tests of web/client did not run"; fi

# With the flags of a release, the linters, the tests, the image and the archive share one compilation.
# It needs no debug information. Without inlining, our packages compile in half the time, because each
# has wrappers for all of go-redis's methods (docs/install.md). A test of limiter counts allocations
# that inlining removes.
FAST_COMPILER := -gcflags=all=-dwarf=false "-gcflags=herald/...=-dwarf=false -l" -gcflags=herald/limiter=-dwarf=false "-toolexec=env GOGC=400"
test race windows lint: export CGO_ENABLED := 0
test race windows lint: export GOFLAGS := -trimpath $(FAST_COMPILER) $(shell go env GOFLAGS)

# Installing mostly waits for the network and the disk, so the linters run meanwhile.
test: ## install missing tools, lint, run every test
	@scripts/deps.sh lint
	@scripts/deps.sh & installing=$$!; $(MAKE) --no-print-directory lint windows; linted=$$?; \
	wait $$installing && exit $$linted
	@$(MAKE) --no-print-directory race

# -count=1: results depend on programs that the test cache does not see. -vet=off: lint has run
# it. By default the race detector makes every process sleep for a second before it exits.
race: ## every test under the race detector
	@builds=$$(mktemp -d); trap 'rm -rf "$$builds"' EXIT; \
	GATEWAYTEST_BUILDS="$$builds" GORACE="atexit_sleep_ms=0 $$GORACE" scripts/gotest.sh \
		"-race -vet=off -count=1 -p $(PACKAGES) -timeout $(TIMEOUT) $(LONGEST) ./..." \
		"-vet=off -count=1 -p 1 -timeout $(TIMEOUT) $(WITHOUT_RACE)"

windows: ## check that the gateway compiles for Windows, without the optimiser
	GOOS=windows GOARCH=amd64 go build -gcflags='all=-N -l -dwarf=false' -ldflags=-w -o /dev/null ./cmd/gateway

lint: ## gofmt, oxlint, tsc, ruff, mypy, go vet, staticcheck, govulncheck
	@unformatted=$$(find . -name node_modules -prune -o -name '*.go' -print | xargs gofmt -l) && \
		{ [ -z "$$unformatted" ] || { echo "not gofmt'd:" $$unformatted; exit 1; }; }
	scripts/jslint.sh
	scripts/pylint.sh
	go vet ./...
	go vet -tags failpoints $$(grep -rl --include='*.go' --exclude-dir=node_modules '^//go:build failpoints' . | xargs dirname | sort -u)
	GOGC=400 GOMEMLIMIT=2GiB go run $(STATICCHECK) ./...
	@$(vulncheck)

# Without network there is no vulnerability database, and the check is skipped. A
# finding or any other failure stops the target.
define vulncheck
echo "go run $(GOVULNCHECK) ./..."; \
out=$$(go run $(GOVULNCHECK) ./... 2>&1) || case $$out in \
	*"fetching vulnerabilities:"*) echo "govulncheck: skipped, its database cannot be reached" ;; \
	*) printf '%s\n' "$$out"; exit 1 ;; \
esac
endef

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
	REQUIRE_TOOLS=1 go test -count=1 -tags compare -run 'TestPeers|TestComparison' ./loadtest ./loadtest/target
	go run ./loadtest compare --json artefacts/compare.json --html artefacts/compare.html

bench-release: ## normal use and its parts against the last release, in about 15 minutes; LOADS=normal,keyed selects
	@dir=$$(mktemp -d); trap 'rm -rf "$$dir"' EXIT; \
	tar -xzf "$$(ls tests/release/testdata/herald-*.tar.gz | sort -V | tail -n 1)" -C "$$dir" && \
	go build -C "$$dir" -buildvcs=false -o released ./cmd/gateway && \
	go run ./loadtest pair "$$dir/released" $(if $(LOADS),--loads=$(LOADS))

chaos: deps ## minutes of faults while clients listen; prints the cost of each fault
	go test -race -count=1 -v -timeout 60m -run 'TestNothing|TestTheChecker' ./tests/chaos -chaos.long
	go test -count=1 -run 'TestAFailoverIsFollowed|TestADeadPrimary' ./internal/redisx -redisx.timed
	go test -count=1 -run 'TestOfManyRecalled|TestTwoNodesDeliver|TestScheduled(SurvivesKills|OnceThroughKills|ForTheSameSecond)' ./tests/e2e -recalls.long -bulk.long
	go test -count=1 -run '^TestModel$$' ./broker -long
	go test -count=1 ./tests/model -model.steps 3000 -model.seed $$(date +%s)

# The length of `make soak`, and the connections, which are fewer if files are limited.
SOAK        ?= 15m
CONNECTIONS ?= 10000

soak: deps ## a day in production in SOAK=15m, with 10,000 connections; writes artefacts/soak.html
	@mkdir -p artefacts
	go test -count=1 -v -timeout 0 -run TestSoak ./tests/chaos -chaos.soak=$(SOAK) \
		-chaos.connections=$(CONNECTIONS) -chaos.page=$(CURDIR)/artefacts/soak.html

browsers: deps ## ten tabs in three browsers, 2,000 notifications and many faults: minutes
	go test -count=1 -v -timeout 30m -run 'TestTenTabsHaveOneConnection|TestPageThatMissedThousands' ./tests/e2e -tabs.long -bulk.long
	go test -count=1 -run TestTabsThroughARandomWalk ./web -walk.long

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

compat: ## the tests that depend on Redis, on REDIS_SERVER=/path (default: Valkey), REDIS_TOPOLOGY=cluster
	@builds=$$(mktemp -d); trap 'rm -rf "$$builds"' EXIT; export GATEWAYTEST_BUILDS="$$builds"; \
	server=$${REDIS_SERVER:-$$(scripts/valkey.sh artefacts/valkey)} && "$$server" --version && \
	REDIS_SERVER="$$server" REQUIRE_TOOLS=1 scripts/gotest.sh "-count=1 -p 2 -timeout $(TIMEOUT) $(COMPAT)"

kvrocks: ## the model test, kill -9 and the doctor on Apache Kvrocks: REDIS_SERVER=/path, or the one on PATH
	@builds=$$(mktemp -d); trap 'rm -rf "$$builds"' EXIT; export GATEWAYTEST_BUILDS="$$builds"; \
	server=$${REDIS_SERVER:-kvrocks} && "$$server" --version | grep '^kvrocks' && \
	REDIS_SERVER="$$server" REQUIRE_TOOLS=1 scripts/gotest.sh "-count=1 -timeout $(TIMEOUT) -run ^TestModel\$$|^TestKvrocks ./broker ./tests/e2e"

deps: ## install redis-server, luacheck, four proxies, Prometheus, three browsers and npm's packages, if missing
	@scripts/deps.sh

build: ## bin/gateway, static
	CGO_ENABLED=0 go build -trimpath -ldflags "$(LDFLAGS)" -o bin/gateway ./cmd/gateway

release: ## dist/: archives for linux and darwin, amd64 and arm64, their modules, and SHA256SUMS
	scripts/release.sh $(VERSION)

notices: ## THIRD_PARTY_NOTICES, from the licences of what the gateway links
	scripts/notices.sh >THIRD_PARTY_NOTICES

clean: ## remove the files that builds and tests leave
	rm -rf bin dist artefacts coverage.out
	find . -name node_modules -prune -o \( -name '*.test' -o -name '*.prof' \) -type f -exec rm -f {} +

help:
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "%-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
