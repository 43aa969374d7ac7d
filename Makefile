# These commands are what README.md, CONTRIBUTING.md and .ci/run call; `make help` lists them. The build
# itself is CMake's (CMakePresets.json).
SHELL := /bin/sh
.DEFAULT_GOAL := help
.PHONY: help deps demo build release test unit e2e interop asan tsan check format lint lint-scripts bench conformance docs install deb image clean

JOBS ?= $(shell nproc)
PREFIX ?= /usr/local
DESTDIR ?=
COMPONENTS ?=
BASE ?=
SERVER ?=
QUOTING_CASES ?= ../shared/conformance/cases
BUILD := build/dev
RELEASE := build/release

# ccache: a precompiled header counts by what it was made from (cmake/compile_pch), and nothing is
# preprocessed only to look it up. Paths count from the checkout, so the cache serves other clones.
export CCACHE_SLOPPINESS := pch_defines,time_macros,include_file_mtime,include_file_ctime
export CCACHE_BASEDIR := $(CURDIR)
export CCACHE_NOHASHDIR := 1
export CCACHE_PCH_EXTSUM := 1
export CCACHE_DEPEND := 1
export CTEST_OUTPUT_ON_FAILURE := 1

help: ## List the commands
	@awk -F ':.*## ' '/^[a-z0-9]+:.*## / {printf "  make %-12s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

deps: ## Install the missing Debian packages (all of them: SET=all)
	@scripts/install-dependencies $(SET)

demo: build ## Build, then run examples/tour.alloy and show data flowing
	@scripts/demo $(BUILD)/bin/alloy

build: deps ## Build the program for development (build/dev/bin/alloy)
	@cmake --preset dev
	@cmake --build $(BUILD) --target alloy -j $(JOBS)

release: deps ## Build the optimised program, build/release/bin/alloy (COMPONENTS=loki.*,...: only with these)
	@cmake --preset release $(if $(COMPONENTS),'-DALLOY_COMPONENTS=$(COMPONENTS)')
	@cmake --build $(RELEASE) --target alloy -j $(JOBS)
	@ctest --test-dir $(RELEASE) -Q -R '^hardening$$'

# Other work on the machine can disturb a test, so each gets a second try; the output keeps the first failure.
test: deps ## Build everything and run every test: unit, tidy, fuzz corpus, docs, end to end
	@cmake --preset dev
	@cmake --build $(BUILD) -j $(JOBS)
	@ctest --test-dir $(BUILD) -j $(JOBS) -LE interop --repeat until-pass:2

unit: deps ## Build and run only the quick tests (no peers)
	@cmake --preset dev
	@cmake --build $(BUILD) -j $(JOBS)
	@ctest --test-dir $(BUILD) -j $(JOBS) -LE "e2e|interop"

e2e: build ## Run only the end-to-end tests, against real peers
	@ctest --test-dir $(BUILD) -L e2e

interop: build ## Run against a real Kubernetes API server and Kafka broker; needs micromamba, Maven and Java (SERVER=kubernetes or kafka)
	@cmake --build $(BUILD) --target kafka_mock_cluster -j $(JOBS)
	@tests/interop/servers/run $(BUILD) $(SERVER)

asan: deps ## Run the unit tests under the address and undefined-behaviour sanitizers
	@cmake --preset asan
	@cmake --build build/asan --target unit_tests -j $(JOBS)
	@ctest --test-dir build/asan -j $(JOBS) -L 'unit|fuzz' --repeat until-pass:2

tsan: deps ## Run the unit tests under the thread sanitizer
	@cmake --preset tsan
	@cmake --build build/tsan --target unit_tests -j $(JOBS)
	@ctest --test-dir build/tsan -j $(JOBS) -L unit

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

# Cases that quote other projects' texts aren't part of this one; they are run where they are at hand.
conformance: build ## Run the recorded behaviour of the original (LISTED=--listed: only what must pass)
	@tests/conformance/conform run --alloy $(BUILD)/bin/alloy --baseline tests/conformance-baseline.txt \
	  $(LISTED) --cases tests/conformance/cases $(addprefix --cases ,$(wildcard $(QUOTING_CASES)))

docs: deps ## Write docs/components/ anew from the schemas and the components' own pages
	@cmake --preset dev
	@cmake --build $(BUILD) --target component_reference -j $(JOBS)
	@$(BUILD)/bin/component_reference . docs/components

install: release ## Install the release build below PREFIX (/usr/local), honouring DESTDIR
	@scripts/install $(RELEASE)/bin/alloy "$(DESTDIR)$(PREFIX)"

deb: release ## Make a Debian package of the release build, in build/packages
	@rm -f build/packages/alloy_*.deb
	@packaging/make-deb $(RELEASE)/bin/alloy build/packages

image: release ## Write a container image of the release build, build/packages/alloy.oci.tar
	@packaging/make-image $(RELEASE)/bin/alloy build/packages/alloy.oci.tar

clean: ## Remove all build folders
	@rm -rf build
