# Commands to build, run, test and measure. `make` alone lists them.

SHELL := /bin/bash
export PATH := $(HOME)/.cargo/bin:/usr/local/go/bin:$(PATH)
export PROPTEST_RNG_SEED ?= 1
TARGET := $(or $(CARGO_TARGET_DIR),target)
# The everyday build, and the distribution build. CONTRIBUTING.md explains the difference.
AX := $(TARGET)/release/ax
DIST := $(TARGET)/dist/ax
CLUSTER := AX_BIN=$(abspath $(AX)) tests/cluster/cluster.sh
# Something real that every machine with this project has: the sources it is built from, and itself.
REPOS ?= $(wildcard $(HOME)/.cargo/registry/src) $(CURDIR)
DATA ?= .ax-data
LISTEN ?= 127.0.0.1:7080
# What `make loadtest` asks, and how.
SERVER ?= http://127.0.0.1:7080
SCENARIO ?= smoke
# The most that the image may have, packed.
MAX_MB ?= 60
# jemalloc refuses to start if the kernel's pages are larger than those it was built for. Arm kernels use up to 64 KiB.
DIST_ENV := $(if $(filter aarch64,$(shell uname -m)),JEMALLOC_SYS_WITH_LG_PAGE=16)
# How long `make fuzz` takes for each target.
SECONDS ?= 60
# How many seeds `make simulate` runs. Its program is built together with its test, so that it shares their dependencies.
SEEDS ?= 100
SIMULATE := cargo build --workspace --test simulation && $(TARGET)/debug/simulate
# DAMAGE=1 selects the scenario in which the bucket loses data and disks fill up.
SCENARIO_FLAG := $(if $(DAMAGE),--damage)
# RELEASE=1 optimises it, shares the dependencies of `make dist`, and keeps the switches of planted bugs.
ifdef RELEASE
SIMULATE := cargo build --profile dist -p ax -p ax-simulation --bin simulate \
  --config profile.dist.package.ax-planted.debug-assertions=true && $(TARGET)/dist/simulate
endif

.DEFAULT_GOAL := help
.PHONY: help install build dist build-budget run test release-check advisories precheck check fuzz simulate planted faults lint deny installable deployable guides test-plugins image package reproducible test-kubernetes test-alerts test-rights watch watch-down pictures lighthouse bench bench-server bench-quorum loadtest cluster cluster-down cluster-status clean

help: ## List the available targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## /{printf "  make %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)
	@echo
	@echo '  make run REPOS="~/src/linux https://github.com/BurntSushi/ripgrep"   picks the repositories'

install: ## Install what building and testing need and this machine lacks
	@tests/servers/install.sh all

build: ## Build ax for everyday use: target/release/ax
	@tests/servers/install.sh build
	@tools/build.sh

# The linker would strip the debug information (Cargo.toml). Here it goes into a separate file, which debuggers and
# backtraces find by the link in the binary. If the binary already has the link, cargo did not rebuild it.
dist: ## Build ax for distribution and benchmarks, fully optimised: target/dist/ax, with ax.debug
	@tests/servers/install.sh build
	$(DIST_ENV) cargo --config 'build.rustc-wrapper="services/ax/package/rustc.sh"' \
	  rustc --locked --profile dist -p ax --bin ax -- -C strip=none
	@if ! readelf --sections --wide $(DIST) | grep -q '\.gnu_debuglink'; then \
	  objcopy --only-keep-debug $(DIST) $(DIST).debug && \
	  objcopy --strip-debug --add-gnu-debuglink=$(DIST).debug $(DIST); fi

build-budget: ## Measure a first `make run` and a rebuild of the last commit against the build budget
	@tools/build_budget.py

run: build ## Search real repositories on this machine: REPOS="PATH|URL ..."
	@$(AX) serve --listen $(LISTEN) --data $(DATA) $(foreach repo,$(REPOS),--repo $(repo))

test: install ## Run every test, against real Kafka, etcd and S3 servers that the tests start and stop
	tests/run.sh

check: precheck ## Check format, lints, unit tests and house rules
	tools/cargo.sh clippy --workspace --all-targets -- -D warnings
	cargo test --workspace --lib --bins --test tidy

release-check: install $(if $(AX_BIN),,dist) ## Run the slow checks; CHECKS="fuzz image ..." selects some, AX_BIN names a binary
	@$(if $(AX_BIN),AX_BIN=$(AX_BIN),AX_BIN=$(DIST) MAX_MB=$(MAX_MB)) tests/release_check.sh $(CHECKS)

fuzz: ## Fuzz what reads bytes from outside, SECONDS=60 for each target, two at a time
	@tests/servers/install.sh build
	tests/fuzz/fuzz.sh $(SECONDS)

simulate: ## Run a cluster under faults on simulated time: SEEDS=100, or SEED=7 [BUG=NAME] for one with its trace
	@tests/servers/install.sh build
	@$(SIMULATE) $(SCENARIO_FLAG) $(if $(SEED),trace $(SEED) $(BUG),seeds $(SEEDS))

planted: ## Plant each bug, or BUG=NAME, and print the first seed of the simulation that finds it
	@tests/servers/install.sh build
	@$(SIMULATE) $(SCENARIO_FLAG) planted $(BUG)

faults: $(if $(AX_BIN),,build) ## Cause faults among real processes and check each answer, as root: FAULTS=100 SEED=1
	@AX_BIN=$(or $(AX_BIN),$(AX)) tests/cluster/faults.sh "$(FAULTS)" "$(SEED)"

lint: precheck deny ## Check format, lints, documentation, licences, alerts and dashboards
	tools/cargo.sh clippy --workspace --all-targets -- -D warnings
	RUSTDOCFLAGS='-D warnings' cargo doc --workspace --no-deps
	tests/watch/check.sh
	python3 tests/kubernetes/settings.py docs/configuration.md helm/automatosx/values.schema.json

precheck: ## Check what needs no compiler: format, lock files, and the lints and types of scripts
	@tests/servers/install.sh build
	cargo fmt --all --check
	cargo tree --locked --depth 0 >/dev/null
	cargo tree --locked --depth 0 --manifest-path tests/fuzz/Cargo.toml >/dev/null
	tests/lint_scripts.sh

deny: ## Check licences, bans and sources of all dependencies
	tests/servers/deny.sh licenses bans sources

advisories: ## Check all dependencies for known vulnerabilities; downloads the RustSec database
	tests/servers/deny.sh advisories

guides: $(if $(AX_BIN),,build) ## Run the commands of the plugin guides
	@AX_BIN=$(or $(AX_BIN),$(AX)) tests/release_check.sh guides

test-plugins: build ## Build each template in each language, and upgrade five of them in a cluster under load
	AX_BIN=$(abspath $(AX)) tests/plugins/languages.sh

installable: ## Install ax with `cargo install --git`, as the README describes
	tests/cargo_install.sh

deployable: $(if $(AX_BIN),,build) ## Check the chart, Terraform modules, alerts, dashboards, image and packages
	tests/watch/check.sh
	@AX_BIN=$(or $(AX_BIN),$(AX)) tests/release_check.sh chart terraform packages image

image: dist ## Make the container image, with a list of what is in it: target/package
	MAX_MB=$(MAX_MB) services/ax/package/image.sh $(DIST) $(TARGET)/package

package: dist ## Make a Debian package and a tarball, in the same folder
	services/ax/package/package.sh $(DIST) $(TARGET)/package

reproducible: ## Compile the last commit twice from nothing, and compare the images and packages
	tests/image/reproducible.sh

test-alerts: build ## Cause the fault of each alert, and follow its runbook; every panel must have data; as root
	AX_BIN=$(abspath $(AX)) tests/watch/drill.sh

test-rights: build ## Run a cluster in which each role has only the rights that the module for AWS gives it
	AX_BIN=$(abspath $(AX)) tests/terraform/rights.sh

test-kubernetes: build ## Install the chart in a real Kubernetes, upgrade it under load, kill pods; as root, some minutes
	AX_BIN=$(abspath $(AX)) tests/kubernetes/cluster.sh

pictures: build ## Take the pictures of the search page that the README shows
	AX_BIN=$(AX) tests/browser/run.sh pictures

lighthouse: build ## Score the main pages with Lighthouse, and time their first paint
	AX_BIN=$(AX) tests/browser/run.sh lighthouse

bench: ## Measure the engine on Linux 6.1 source beside ripgrep: build, index size, memory, latencies
	@tests/servers/install.sh build tools
	tests/bench/bench.sh

bench-server: dist ## Measure a whole server on Linux 6.1 source, over HTTP: reports in bench/
	@tests/servers/install.sh tools
	tests/bench/server.sh

bench-quorum: ## Measure how soon a quorum serves again after kills, pauses and partitions of its leader: FAULTS=200
	@tests/servers/install.sh build
	cargo build --workspace --example quorum_failover
	$${CARGO_TARGET_DIR:-target}/debug/examples/quorum_failover $(FAULTS)

loadtest: build ## Load a server that runs: SCENARIO=smoke|load|stress|spike|breakpoint|failover|soak SERVER=URL
	AX_BIN=$(abspath $(AX)) loadtests/run.sh $(SCENARIO) $(SERVER)

cluster: build ## Start a whole cluster on this machine, each part a real process
	@$(CLUSTER) up

watch: build ## The same with Prometheus, the alerts, Alertmanager and Jaeger beside it; `make watch-down` stops both
	@AX_BIN=$(abspath $(AX)) tests/watch/watch.sh up

watch-down: ## Stop what watches, and the cluster
	@tests/watch/watch.sh down
	@$(CLUSTER) down

cluster-down: ## Stop that cluster
	@$(CLUSTER) down

cluster-status: ## Show its processes
	@$(CLUSTER) status

clean: ## Remove what was built and what `make run` and `make cluster` kept
	cargo clean
	rm -rf .cluster .ax-data
