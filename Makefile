# Everything that is done to this project by hand or by CI. `make` lists it.
# Needed: Go. `.ci/install release` installs the Debian packages for the other tests, and
# CONTRIBUTING.md lists them.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-builtin-rules

# Tools are pinned here and in .ci/helm, not in go.mod, whose dependencies are those of the
# binary: golangci-lint alone would add hundreds.
GOLANGCI_LINT := GOGC=200 .ci/tool golangci-lint github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.12.2
GOVULNCHECK   := go run golang.org/x/vuln/cmd/govulncheck@v1.9.0
ACTIONLINT    := .ci/tool actionlint github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
MYSQLD        := e2e/external/install mysqld mysql-server=8.4 mysql-client=8.4
NODE_VERSION  := 22.22.3
NODE          := e2e/.cache/nodejs-$(NODE_VERSION)
NODE_TOOLS    := .ci/node/node_modules/.package-lock.json

# Grafana's libraries do not load in the Node of Debian 12.
export PATH := $(CURDIR)/$(NODE)/bin:$(PATH)

# The linter's cache holds absolute paths, but its keys do not. In a shared cache, the exceptions of one checkout would
# not match the findings of another. It is inside the build cache, so that whatever keeps one keeps both.
lint fmt: export GOLANGCI_LINT_CACHE ?= $(shell go env GOCACHE)/lint$(CURDIR)

# All build tags, so that no file escapes a check.
TAGS := slow,e2e,chaos,controls,kubernetes

# The transactions, stores and views. The longest are first, so that no core idles at the end.
RACE_CORE := ./kafka/exactlyonce ./views ./views/internal/... ./kafka/tablestore ./desk/store ./kafka ./kafka/sourceprogress ./kafka/syncproducer ./kafka/txn

# The other packages in which a race is possible: their code or tests start a goroutine, synchronize, or use a server.
# A sync.Once alone does not count.
CONCURRENCY := ^[[:space:]]*go |\.Go\(|AfterFunc|"sync/|sync\.[^O]|httptest|clitest|kafkatest|kfake|sarama|goka|/kafka"
WITH_CONCURRENCY = $(sort $(dir $(shell grep -rlE '$(CONCURRENCY)' --include=*.go --exclude-dir=testdata \
	./api ./cmd ./codecs ./desk ./gokaclient ./health ./internal ./kafka ./notify ./operations ./processors ./views ./e2e/bench ./e2e/process)))
RACE_REMAINING = $(patsubst deliverystat/%,./%,$(filter-out $(shell go list $(RACE_CORE)),$(shell go list $(WITH_CONCURRENCY))))

# Packages below e2e that need a real Kafka.
ON_KAFKA = $(addprefix ./,$(sort $(dir $(shell grep -rl '^//go:build e2e$$' --include=*_test.go e2e))))

# The suites that need more than Kafka. e2e-service runs the rest of ON_KAFKA, so a new package cannot be left out.
SUITES := board databases integrations upgrade

# The targets SUITE.ci, SUITE.release and SUITE.extended set PART. Without it, a suite runs all its tests.
PART :=
SELECTED = $(if $(PART),"$$(.ci/select $(PART))")

# $(call E2E,N) runs N tests at once. Most tests wait for timers, but they all start together, so each gets long waits.
E2E = E2E_PATIENT=1 go test -tags e2e -count=1 -p 1 -parallel $1 -timeout 90m $(SELECTED) $(TESTFLAGS) $(E2EFLAGS)

# $(call TESTS_IN,FILES) selects all tests of some files, whatever their names are.
TESTS_IN = -run '^($(or $(call TEST_NAMES,$1),$(error no tests in the files "$1")))$$'
TEST_NAMES = $(shell grep -ho '^func Test[[:alnum:]_]*' $1 </dev/null | cut -c6- | paste -sd '|' -)

# The test files of kafka/exactlyonce that need a real Kafka. The slow tier runs the others.
EXACTLY_ONCE = $(shell grep -l '^//go:build e2e$$' kafka/exactlyonce/*_test.go)

# Tests with a broker in memory mostly wait, so more of them run at once than there are cores.
WAITING := -p 3 -parallel 4

FUZZTIME ?= 30s
CHECKS   ?= 2000
PREVIOUS ?= 1cd76950

# Further flags of go test, such as -v.
TESTFLAGS ?=

# What .ci/run leaves out. The release workflow requires both lists.
BEFORE_RELEASE := test-race test-month test-report-sql test-report-trino test-mishaps test-job-cases schemathesis e2e-service.release $(SUITES:%=e2e-%.release) chaos.release kubernetes
EXTENDED       := test-fresh-seeds test-every-order e2e-extended chaos.extended controls test-race-remaining check-image

.PHONY: help
help: ## List the targets
	@awk 'BEGIN {FS = ":.*## "} /^[a-z0-9%-]+:.*## / {printf "  \033[36m%-21s\033[0m %s\n", $$1, $$2}' $(MAKEFILE_LIST)

# The profile saves CPU time. Other builds omit it, so that go run and tests share the build cache.
.PHONY: build
build: ## Build bin/deliverystat with the release flags (the first build takes minutes)
	go build -trimpath -pgo cmd/deliverystat/release.pgo -o bin/deliverystat ./cmd/deliverystat

.PHONY: run
run: ## Run the demo: broker, simulator and service in one process
	go run ./cmd/deliverystat demo

.PHONY: test
test: ## The default tier: the quick tests, and 10 cases of each property
	go test ./...

# Most tests have tiny heaps, and would collect garbage all the time.
.PHONY: test-newcomer
test-newcomer: ## The default tier as an ordinary user, in a copy of the source with a space and Korean letters in its path
	GOGC=400 .ci/newcomer

.PHONY: test-slow
test-slow: check-controls ## The slow tier: all tests without a real server, and 100 cases of each property; checks that the mutations still apply
	GOGC=400 go test -tags slow $(WAITING) -timeout 30m $(TESTFLAGS) ./...

.PHONY: check-controls
check-controls:
	go test -tags controls -run '^TestControlsFollowTheSource$$' $(TESTFLAGS) ./e2e/controls

.PHONY: test-anytime
test-anytime: ## The default tier beside four busy loops, around midnight and in other time zones (compiles everything anew)
	.ci/anytime ./...

.PHONY: test-ci
test-ci: ## The tests of the scripts in .ci, which ./... leaves out
	go test -count=1 $(TESTFLAGS) ./.ci # the cache would not see a change of a script

.PHONY: test-race
test-race: ## The transactions, stores and views, with the race detector and 10 cases of each property
	GOGC=400 RAPID_CHECKS=10 go test -race -short -shuffle=on $(WAITING) -timeout 30m -tags slow $(TESTFLAGS) $(RACE_CORE)

# With the detector, these tests compute more than they wait. More of them at once would only make sessions time out.
.PHONY: test-race-remaining
test-race-remaining: ## The other packages with any concurrency, with the race detector and 10 cases of each property
	GOGC=400 RAPID_CHECKS=10 E2E_PATIENT=1 go test -race -short -shuffle=on -timeout 60m -tags slow $(TESTFLAGS) $(RACE_REMAINING)

.PHONY: test-property
test-property: ## The properties, with a random seed and more cases (CHECKS=2000)
	selection=$$(.ci/properties); \
		GOGC=400 RAPID_SEED=0 RAPID_CHECKS=$(CHECKS) go test -tags slow -count=1 $(WAITING) -timeout 150m $$selection

.PHONY: test-fresh-seeds
test-fresh-seeds: ## The same with a random seed, and the 100 cases of the slow tier
	$(MAKE) test-property CHECKS=100

.PHONY: test-every-order
test-every-order: ## Every order of arrival of up to four records; the slow tier tries three
	GOGC=400 go test -count=1 -v -timeout 4h $(call TESTS_IN,processors/everyorder_test.go) ./processors -records=4

.PHONY: test-report-sql
test-report-sql: ## The manual's SQL in DuckDB gives the reference model's deliveries from an archive, and the figures of report (needs python3)
	go test -tags e2e -count=1 $(call TESTS_IN,processors/reportsql_test.go) ./processors

.PHONY: test-report-trino
test-report-trino: ## The manual's SQL for Trino gives the results of DuckDB (installs 750 MB)
	go test -tags e2e -count=1 -timeout 30m $(TESTFLAGS) $(call TESTS_IN,processors/reporttrino_test.go) ./processors

.PHONY: test-mishaps
test-mishaps: ## Each mishap of a feed is repaired as printed; the slow tier tries three
	GOGC=400 go test -count=1 ./operations/repair/reconcile -run TestEachMishap -all-mishaps

.PHONY: test-job-cases
test-job-cases: ## The wrong rows that the scheduled repair copies, and the losses that it leaves, on five seeds; the slow tier tries one
	GOGC=400 go test -count=1 -v -timeout 30m ./operations/repair/reconcile -run TestTheJobCopiesNoMistakeAndLeavesNoLoss -case-seeds=5

.PHONY: test-month
test-month: ## Precision and recall of the notifications in a month of four companies and through the faults of a carrier, and of the scheduled repair; the slow tier tries a sample
	go test -count=1 -v -timeout 4h ./processors -run 'TestAMonthOfACompany|TestTheFaultOfACarrier' -all-companies
	GOGC=400 go test -count=1 -v -timeout 1h ./operations/repair/reconcile -run 'TestTheJob(Heals|CopiesNoMistakeThat)' -whole-month

.PHONY: fuzz
fuzz: ## Each fuzz target in turn (FUZZTIME=30s)
	@for package in $$(go list ./...); do \
		for target in $$(go test -tags slow -list '^Fuzz' $$package | grep '^Fuzz' || true); do \
			echo "== $$package $$target"; \
			go test -tags slow -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) $$package; \
		done; \
	done

.PHONY: bench
bench: ## Compare with Pathway, Kafka Streams, Flink and others (BENCHFLAGS)
	go run ./e2e/bench -only throughput,latency,day,recovery $(BENCHFLAGS)

.PHONY: bench-releases
bench-releases: bin/published ## Compare a backlog, latency and an ordinary day with the last release (BENCHFLAGS)
	go run ./e2e/bench -only throughput -systems ordinary,debezium -floors 0 -rounds 6 -more-rounds 0 -baseline $< $(BENCHFLAGS)
	go run ./e2e/bench -only latency,day -timed deliverystat,company -day-systems notifying -day-rates 10 -baseline $< $(BENCHFLAGS)

# That benchmark needs the last release as it was published, with its own CPU profile.
.PHONY: bin/published
bin/published:
	tree=$$(mktemp -d); trap 'rm -rf "$$tree"' EXIT; \
		git archive $(PREVIOUS) | tar -x -C "$$tree"; \
		go -C "$$tree" build -trimpath -pgo cmd/deliverystat/release.pgo -o $(abspath $@) ./cmd/deliverystat

.PHONY: bench-short
bench-short: ## Compare with Kafka Streams only, on a smaller backlog (BENCHFLAGS)
	go run ./e2e/bench -only throughput,latency,recovery -systems processors,deliverystat,kafka-streams -timed deliverystat,kafka-streams \
		-events 300000 -deliveries 50000 $(BENCHFLAGS)

.PHONY: bench-outbox
bench-outbox: ## One Debezium connector: events/s, and the delay from commit to counts
	mysqld=$$($(MYSQLD)); PATH=$$PATH:$${mysqld%/*} go run ./e2e/bench/outbox postgres mysql

.PHONY: bench-reconcile
bench-reconcile: ## Time and memory of import and reconcile beside verify, for 1 and 10 million rows
	go run ./e2e/bench/reconcile 1000000 10000000

# Both binaries are built without a CPU profile.
BENCH_COMMANDS = go run ./e2e/bench commands -baseline=$(abspath $<)
WITHOUT_REPLAYS := -only='^(all pages|counts|verify$$|close|explain|reconcile|import|archive|bare)'

.PHONY: bench-commands
bench-commands: bin/$(PREVIOUS) ## The commands on day 30 beside the last release, at three sizes; needs 10 GB of disk (BENCHFLAGS)
	$(BENCH_COMMANDS) -per-day=10000 $(BENCHFLAGS)
	$(BENCH_COMMANDS) -per-day=100000 $(WITHOUT_REPLAYS) $(BENCHFLAGS)
	$(BENCH_COMMANDS) -per-day=1000000 $(WITHOUT_REPLAYS) $(BENCHFLAGS)

.PHONY: bench-endings
bench-endings: ## What 30 million endings cost (BENCHFLAGS)
	go run ./e2e/bench endings $(BENCHFLAGS)

.PHONY: bench-notify
bench-notify: ## CPU time, latency and failover of notifications, with a million live deliveries (BENCHFLAGS)
	go run ./e2e/bench notify $(BENCHFLAGS)

.PHONY: bench-join
bench-join: bin/$(PREVIOUS) ## How stale a replica gets while another joins with an empty disk, beside the last release, with a million live parcels
	$(call E2E,1) -v -run TestTheStalenessWhileAReplicaJoins ./e2e/service -join-beside=$(abspath $<)

.PHONY: bench-backlog
bench-backlog: ## Two replicas in a backlog: no transaction is aborted, and closings by hand are counted in time (EVENTS=4000000)
	$(call E2E,1) -v -run TestTwoReplicasCloseDeliveriesDuringABacklog ./e2e/service -burst-events=$(or $(EVENTS),4000000)

.PHONY: bench-desk
bench-desk: ## The times of a batch of 500 claims, and of its Undo
	$(call E2E,1) -v -run TestTheTimesOfBatches ./e2e/service -bench-desk

.PHONY: bench-forwarding
bench-forwarding: ## Memory and CPU time for five days of events that must be forwarded, beside the same events rightly placed (PER_DAY=200000)
	$(call E2E,1) -v -run TestTheMemoryOfAForwardedBacklog ./e2e/service -forwarded-per-day=$(or $(PER_DAY),200000)

.PHONY: bench-flow
bench-flow: ## The times of /v1/flow among 30,000 and 300,000 kept deliveries and a million live parcels, and of /v1/counts meanwhile
	$(call E2E,1) -v -run TestTheTimesOfTheFlow ./e2e/service -bench-flow

.PHONY: bench-routes
bench-routes: bin/$(PREVIOUS) ## The times of counts, lists, searches, a scrape and the flow at two sizes, beside the last release
	$(call E2E,1) -v -run TestTheTimesOfTheRoutes ./e2e/service -routes-beside=$(abspath $<)

.PHONY: bench-memory
bench-memory: bin/$(PREVIOUS) ## Memory and CPU time for a million live parcels, for 100,000 and for a quiet shop, beside the last release and Kafka Streams
	$(call E2E,2) -v -run 'TestTheMemoryOf(LiveParcels|AQuietShop)' ./e2e/service -memory-beside=$(abspath $<)

.PHONY: bench-demo
bench-demo: ## Time and memory of demo --topic beside demo --events, for 500,000 records (BENCHFLAGS)
	go run ./e2e/bench/demo $(BENCHFLAGS)

.PHONY: pgo
pgo: ## Record the CPU profile for profile-guided optimization, of the input and of JSON, Avro and Debezium sources (BENCHFLAGS)
	rm -rf bin/profile
	go run ./e2e/bench -only throughput -systems ordinary,deliverystat,avro,debezium -floors 0 -more-rounds 0 -profile-seconds 12 -profile bin/profile $(BENCHFLAGS)
	go tool pprof -proto bin/profile/*-cpu.pprof >cmd/deliverystat/release.pgo

.PHONY: figures
figures: ## Draw the figures of docs/reference/archive.md from a simulated month (needs python3)
	docs/reference/archive/figures

.PHONY: e2e
e2e: e2e-service e2e-exactlyonce $(addprefix e2e-,$(SUITES)) ## All black-box tests on a real Kafka (E2EFLAGS; E2E_RACE=1 builds with -race)

%.ci:
	$(MAKE) $* PART=ci
%.release:
	$(MAKE) $* PART=release
%.extended:
	$(MAKE) $* PART=extended

.PHONY: e2e-ci
e2e-ci: PART := ci
e2e-ci: $(NODE_TOOLS) ## The end-to-end tests in e2e/ci.txt
	$(call E2E,8) $(ON_KAFKA)

.PHONY: e2e-extended
e2e-extended: PART := extended
e2e-extended: $(NODE_TOOLS) ## The end-to-end tests in e2e/extended.txt
	mysqld=$$($(MYSQLD)); PATH=$$PATH:$${mysqld%/*} $(call E2E,8) $(ON_KAFKA)

.PHONY: e2e-service
e2e-service: ## Counts, warnings, repairs, notifications and logins; the helpers of the suites
	$(call E2E,10) $(filter-out $(SUITES:%=./e2e/%/),$(ON_KAFKA))

.PHONY: e2e-exactlyonce
e2e-exactlyonce: ## A failure at each step of a transaction, on a real Kafka
	$(call E2E,8) $(call TESTS_IN,$(EXACTLY_ONCE)) $(E2EFLAGS) ./kafka/exactlyonce

.PHONY: e2e-board
e2e-board: $(NODE_TOOLS) ## The board in Chromium
	$(call E2E,4) ./e2e/board

# Each test runs a database and Kafka Connect, so fewer of them run at once.
.PHONY: e2e-databases
e2e-databases: ## Outboxes and change streams on PostgreSQL and MySQL 8.4, and a failover of PostgreSQL 17
	mysqld=$$($(MYSQLD)); PATH=$$PATH:$${mysqld%/*} $(call E2E,2) ./e2e/databases

.PHONY: e2e-integrations
e2e-integrations: $(NODE_TOOLS) ## Prometheus, the archive, a schema registry, generated clients and the examples
	$(call E2E,6) ./e2e/integrations

.PHONY: e2e-upgrade
e2e-upgrade: bin/$(PREVIOUS) ## The stored data of all releases, the migration, and the rolling upgrade from the last release
	$(call E2E,6) ./e2e/upgrade

.PHONY: upgrade outbox
upgrade: e2e-upgrade ## Short for e2e-upgrade
outbox: e2e-databases ## Short for e2e-databases

.PHONY: capture
capture: ## Save what a release stores as golden data (BINARY=its path, RELEASE=its name)
	E2E_BINARY=$(abspath $(BINARY)) go test -tags e2e -count=1 -timeout 40m -run '^TestCapture$$' ./e2e/upgrade -capture=$(RELEASE)

bin/$(PREVIOUS):
	tree=$$(mktemp -d); trap 'rm -rf "$$tree"' EXIT; \
		git archive $(@F) | tar -x -C "$$tree"; \
		go -C "$$tree" build -o $(abspath $@) ./cmd/deliverystat

.PHONY: chaos
chaos: ## Inject each failure, and a mixed schedule, on three brokers (SEED, DURATION=45s, CHAOSFLAGS)
	go test -tags chaos -count=1 -parallel 6 -v -timeout 90m $(SELECTED) $(TESTFLAGS) $(CHAOSFLAGS) ./e2e/chaos

.PHONY: soak
soak: ## A long mixed schedule of failures (SEED, DURATION=20m; SOURCE=1 writes to a source)
	DURATION=$${DURATION:-20m} go test -tags chaos -count=1 -v -timeout 2h -run TestAMixedSchedule ./e2e/chaos

.PHONY: soak-compose
soak-compose: ## Watch the commands of Docker Compose as processes for 40 minutes: moving gauges, no alert, flat memory
	$(call E2E,1) -v -run TestTheComposeFile ./e2e/integrations -compose-minutes=40

.PHONY: controls
controls: ## Mutation tests: break each exactness rule, and check that a test fails
	go test -tags controls -count=1 -v -timeout 90m ./e2e/controls

.PHONY: schemathesis
schemathesis: ## Check a running service against its OpenAPI description
	.ci/schemathesis

.PHONY: rules
rules: ## Check and unit-test the Prometheus rules (needs promtool)
	promtool check rules deploy/prometheus/recording.yaml deploy/prometheus/alerts.yaml deploy/prometheus/operations.yaml
	GOGC=800 promtool test rules deploy/prometheus/*_test.yaml

.PHONY: chart
chart: ## Validate the Helm chart and the manifests against schemas (needs python3)
	.ci/chart

.PHONY: kubernetes
kubernetes: ## Install, upgrade and scale the chart in a real cluster (root; e2e/kubernetes/doc.go)
	PREVIOUS=$(PREVIOUS) go test -tags kubernetes -count=1 -v -timeout 90m $(TESTFLAGS) ./e2e/kubernetes

.PHONY: image
image: ## Build the container image into bin/image, without a container engine
	deploy/image/build bin/image

.PHONY: check-image
check-image: ## Check that the image is reproducible, holds only the binary, and can be pushed
	GOGC=400 .ci/image

.PHONY: release
release: ## What a release publishes, into bin/release (optionally TAG=vX.Y.Z)
	deploy/release $(TAG)

.PHONY: cover
cover: ## Coverage of the tests, as coverage.html
	go test -tags slow -timeout 30m -coverpkg=./... -coverprofile=coverage.out ./...
	go tool cover -html=coverage.out -o coverage.html
	go tool cover -func=coverage.out | tail -1

.PHONY: vet
vet: ## The go vet of the installed toolchain, for every build tag
	go vet -tags $(TAGS) ./...

.PHONY: lint
lint: ## golangci-lint, which includes go vet, for every build tag; the workflows
	$(GOLANGCI_LINT) run --build-tags $(TAGS) --timeout 0 ./... ./.ci # .ci/run gives it only idle CPU time
	$(ACTIONLINT)
	! grep -rE 'uses: [^./]' .github/workflows | grep -vE '@[0-9a-f]{40} # v[0-9.]+$$' # not pinned

.PHONY: lint-js
lint-js: $(NODE_TOOLS) ## ESLint and strict type checks of the board's modules
	.ci/node/node_modules/.bin/eslint --config .ci/node/eslint.config.js --max-warnings 0 api/board e2e .ci/node --no-error-on-unmatched-pattern
	node .ci/node/typecheck.js

.PHONY: node-tools
node-tools: $(NODE_TOOLS)

$(NODE)/bin/node:
	.ci/conda "$(CURDIR)/$(NODE)" nodejs=$(NODE_VERSION)

$(NODE_TOOLS): .ci/node/package-lock.json | $(NODE)/bin/node
	cd .ci/node && npm ci

.PHONY: fmt
fmt: ## Format all Go files
	$(GOLANGCI_LINT) fmt

.PHONY: vuln
vuln: ## Scan for known vulnerabilities
	$(GOVULNCHECK) ./...

.PHONY: generate
generate: ## Regenerate the generated files
	go generate ./...

.PHONY: zones
zones: ## Refresh the embedded time zone database (needs python3 with pip)
	internal/timeparse/zoneinfo/refresh

.PHONY: check-generate
check-generate: ## Fail if a generated file or go.mod is not current
	.ci/check-generated

.PHONY: ci
ci: ## What CI runs
	.ci/run

.PHONY: before-release
before-release: ## Each real component, each fault once, and the upgrade (root; .ci/install release)
	.ci/each $(BEFORE_RELEASE)

.PHONY: extended
extended: ## Mutants, the remaining race tests, variants and large inputs (.ci/install release)
	.ci/each $(EXTENDED)

# For the matrix of the release workflow.
.PHONY: list-release-targets
list-release-targets:
	@echo $(BEFORE_RELEASE) $(EXTENDED)

.PHONY: clean
clean: ## Delete what was built, fetched or left by failed tests
	rm -rf bin state coverage.out coverage.html e2e/.cache .ci/node/node_modules
