# These commands are what README.md, CONTRIBUTING.md and .ci/run call; `make help` lists them. The build
# itself is CMake's (CMakePresets.json).
SHELL := /bin/sh
.DEFAULT_GOAL := help
.PHONY: help deps build-deps demo build release test unit e2e interop interop-go simulation cluster-trial cost-trial totals-trial fuzz \
  asan tsan check format lint lint-scripts bench compare conformance docs install deb image dist trials last-release before-release clean

JOBS ?= $(shell nproc)
PREFIX ?= /usr/local
DESTDIR ?=
COMPONENTS ?=
AREA ?=
SANITIZERS ?=
BASE ?=
# Release 1.0.0 has no tag.
LAST ?= $(shell git describe --tags --abbrev=0 --match 'v*' HEAD^ 2>/dev/null || echo 8d011f01)
SERVER ?=
MORE_CASES ?=
MINUTES ?= 60
FUZZ_SECONDS ?= 60
PEERS ?=
ROUNDS ?= 3
BUILD := build/dev
RELEASE := build/release
DEMO_COMPONENTS = $(shell sed -n 's/^\([a-z_]*\.[a-z0-9_.]*\) ".*/\1/p' examples/tour.alloy examples/quickstart.alloy | sort -u | paste -sd,)
PROGRAM ?= $(RELEASE)/bin/alloy

# ccache: a precompiled header counts by what it was made from (cmake/compile_pch), and nothing is
# preprocessed only to look it up. Paths count from the checkout, so the cache serves other clones.
export CCACHE_SLOPPINESS := pch_defines,time_macros,include_file_mtime,include_file_ctime
export CCACHE_BASEDIR := $(CURDIR)
export CCACHE_NOHASHDIR := 1
export CCACHE_PCH_EXTSUM := 1
export CCACHE_DEPEND := 1
export CTEST_OUTPUT_ON_FAILURE := 1

help: ## List the commands
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / {printf "  make %-15s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

deps: ## Install the missing Debian packages for building and testing (all of them: SET=all)
	@scripts/install-dependencies $(SET)

build-deps:
	@scripts/install-dependencies build

demo: build-deps ## Build the components of examples/tour.alloy (build/demo/bin/alloy), and show data flowing
	@cmake --preset demo -DALLOY_COMPONENTS=$(DEMO_COMPONENTS)
	@cmake --build build/demo --target alloy -j $(JOBS)
	@scripts/demo build/demo/bin/alloy

build: build-deps ## Build the program for development (build/dev/bin/alloy)
	@cmake --preset dev
	@cmake --build $(BUILD) --target alloy -j $(JOBS)

release: build-deps ## Build the optimised program, build/release/bin/alloy (COMPONENTS=loki.*,...: only with these)
	@cmake --preset release '-DALLOY_COMPONENTS=$(or $(COMPONENTS),*)'
	@cmake --build $(RELEASE) --target alloy -j $(JOBS)
	@ctest --test-dir $(RELEASE) -Q -R '^hardening$$'

test: deps ## Run unit tests, end-to-end tests and recorded cases (SANITIZERS=on: unit tests and fuzz seeds under sanitizers; AREA=: only make unit)
ifdef AREA
	@$(MAKE) --no-print-directory unit
else
	@scripts/test $(JOBS) $(if $(SANITIZERS),--sanitizers)
	@$(MAKE) --no-print-directory conformance LISTED=--listed
endif

unit: deps ## Build and run only the unit tests, without sanitizers (AREA=queue: those of one layer, family or group)
	@cmake --preset dev
	@cmake --build $(BUILD) -j $(JOBS) $(if $(AREA),--target $(AREA)_test)
	@ctest --test-dir $(BUILD) -j $(JOBS) --no-tests=error $(if $(AREA),-R '^$(AREA)$$',-L 'unit|fuzz|docs')

e2e: deps release ## Run only the end-to-end tests, against real peers
	@cmake --build $(RELEASE) --target e2e_programs -j $(JOBS)
	@ctest --test-dir $(RELEASE) -j $$((3 * $(JOBS))) -L e2e

interop: deps release ## Run against a real Kubernetes API server, kubelet, Docker, Kafka and Collector; needs micromamba, Maven, Java and Go (SERVER=kubernetes, containers, kafka or collector)
	@scripts/install-dependencies trials
	@cmake --build $(RELEASE) --target e2e_programs -j $(JOBS)
	@tests/interop/servers/run $(RELEASE) $(SERVER)

interop-go: deps release ## Compare the language, OTTL, gRPC and clustering with the original's libraries; needs Go
	@cmake --build $(RELEASE) --target syntax_peer grpc_peer ottl_peer -j $(JOBS)
	@ctest --test-dir $(RELEASE) -L interop --no-tests=error

simulation: deps release ## Simulate whole pipelines with random faults, then with edits during outages (MINUTES=60 each)
	@cmake --build $(RELEASE) --target e2e_programs -j $(JOBS)
	@cd tests/e2e && ALLOY_SIMULATION_FLOODS=1 ALLOY_SIMULATION_MINUTES=$(MINUTES) ALLOY_CONTRACT_MINUTES=$(MINUTES) \
	  python3 -B -m unittest simulation_test contract_test

cluster-trial: deps release ## Share targets by load among real processes, and 1,000 simulated nodes
	@cmake --build $(RELEASE) --target cluster_load_scale -j $(JOBS)
	@cd tests/e2e && CLUSTER_TRIAL=1 python3 -B -m unittest cluster_load_test
	@$(RELEASE)/bin/cluster_load_scale

cost-trial: deps release ## Use the page Cost in a browser, with a million series
	@cd tests/e2e && ALLOY_COST_SERIES=1000000 python3 -B -m unittest aggregate_test.CostPage

totals-trial: deps release ## Compare aggregated with raw series in a real Prometheus, through seeded faults (SEED=1)
	@cd tests/e2e && ALLOY_TOTALS_ROUNDS=3 ALLOY_TOTALS_SEED=$(or $(SEED),1) python3 -B -m unittest totals_trial_test

fuzz: deps ## Search for inputs that break a parser (FUZZ_SECONDS=60 for each)
	@cmake --preset fuzz
	@scripts/fuzz $(FUZZ_SECONDS) $(JOBS)

asan: deps ## Run the unit tests under the address and undefined-behaviour sanitizers
	@cmake --preset asan
	@cmake --build build/asan --target unit_tests fuzz_corpus -j $(JOBS)
	@ALLOY_LARGE_TESTS=1 ctest --test-dir build/asan -j $(JOBS) -L 'unit|fuzz'

tsan: deps ## Run the unit tests under the thread sanitizer
	@cmake --preset tsan
	@cmake --build build/tsan --target unit_tests -j $(JOBS)
	@ALLOY_LARGE_TESTS=1 ctest --test-dir build/tsan -j $(JOBS) -L unit

check: format lint ## Check the formatting, and lint what has changed

# The linters that need no build.
lint-scripts:
	@scripts/install-dependencies check
	@scripts/lint-python
	@scripts/lint-pages

format:
	@scripts/install-dependencies check
	@scripts/format --check

lint: ## Lint what has changed since the commit BASE (default: the last day's work; BASE=--all: everything)
	@scripts/install-dependencies check
	@cmake --preset dev
	@cmake --build $(BUILD) -j $(JOBS)
	@$(BUILD)/bin/tidy_test
	@scripts/lint $(BASE)
	@$(MAKE) --no-print-directory lint-scripts

bench: ## Count the CPU instructions of each stage (BASE=COMMIT: compare, and fail if one needs 10 % more)
	@scripts/install-dependencies bench
	@cmake --preset bench
	@cmake --build build/bench --target stages -j $(JOBS)
	@bench/stages.py $(BASE)

compare: release ## Measure the program near and in the field, beside others (PEERS=NAME[:KIND]=PROGRAM,...); needs Go
	@bench/compare cost --rounds $(ROUNDS) --agents ours:alloy=$(PROGRAM),$(PEERS)
	@bench/compare backlog --rounds $(ROUNDS) --agents ours:alloy=$(PROGRAM),$(PEERS)

conformance: release ## Run the recorded behaviour of the original (LISTED=--listed: only what must pass)
	@tests/conformance/conform run --alloy $(RELEASE)/bin/alloy --baseline tests/conformance-baseline.txt \
	  $(LISTED)
	@$(if $(wildcard $(MORE_CASES)),tests/conformance/conform run --alloy $(RELEASE)/bin/alloy \
	  --baseline tests/conformance-borrowed.txt --listed --cases $(MORE_CASES),\
	  echo "The borrowed cases have not run, because MORE_CASES names no folder.")

docs: build-deps ## Write docs/components/ anew from the schemas and the components' own pages
	@cmake --preset dev
	@cmake --build $(BUILD) --target component_reference -j $(JOBS)
	@$(BUILD)/bin/component_reference . docs/components

install: release ## Install the release build below PREFIX (/usr/local), honouring DESTDIR
	@packaging/install $(RELEASE)/bin/alloy "$(PREFIX)" "$(DESTDIR)"

deb: release ## Make a Debian package of the release build, in build/packages
	@rm -f build/packages/alloy_*.deb
	@packaging/make-dist --native $(RELEASE)/bin/alloy --format deb --into build/packages

image: release ## Write a container image of the release build, in build/packages
	@packaging/make-dist --native $(RELEASE)/bin/alloy --format image --into build/packages

dist: release ## Write the tarballs, debs, rpms and images for amd64 and arm64 to build/dist; needs micromamba
	@scripts/install-dependencies dist
	@scripts/order-functions $(RELEASE)/bin/alloy
	@packaging/make-dist

trials: release ## Try build/dist in bare systems, with real servers and under qemu; needs root and micromamba
	@scripts/install-dependencies trials
	@cmake --build $(RELEASE) --target kafka_mock_cluster -j $(JOBS)
	@tests/dist/run
	@packaging/portable/try-arm64

last-release: deps release ## Build the last release and run it beside this program (LAST=COMMIT: another one)
	@rm -rf build/last-release
	@git clone -q --no-checkout . build/last-release
	@git -C build/last-release checkout -q $$(git rev-parse '$(LAST)')
	@$(MAKE) -C build/last-release release
	@cd tests/e2e && ALLOY_LAST_RELEASE=$(CURDIR)/build/last-release python3 -B -m unittest last_release

before-release: ## Run what is too slow for each change; it takes hours
	@$(MAKE) --no-print-directory -j1 last-release asan tsan interop interop-go simulation cluster-trial cost-trial totals-trial fuzz dist trials

clean: ## Remove all build folders
	@rm -rf build
