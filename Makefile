# Commands to build, run, test and measure. `make` alone lists them.

SHELL := /bin/bash
export PATH := $(HOME)/.cargo/bin:/usr/local/go/bin:$(PATH)
export PROPTEST_RNG_SEED ?= 1
TARGET := $(or $(CARGO_TARGET_DIR),target)
AX := $(TARGET)/release/ax
CLUSTER := AX_BIN=$(abspath $(AX)) tests/cluster/cluster.sh
# Something real that every machine with this project has: the sources it is built from, and itself.
REPOS ?= $(wildcard $(HOME)/.cargo/registry/src) $(CURDIR)
DATA ?= .ax-data
LISTEN ?= 127.0.0.1:7080
# What `make loadtest` asks, and how.
SERVER ?= http://127.0.0.1:7080
SCENARIO ?= smoke
# The linter compiles this project's own crates, for the tests, too. So dependencies are compiled once for both.
LINTED := RUSTC_WORKSPACE_WRAPPER=clippy-driver CLIPPY_ARGS=-Dwarnings__CLIPPY_HACKERY__
# The most that the image may have, packed.
MAX_MB ?= 60
# What the fuzz targets are built from.
FUZZED := Cargo.toml proto libs/engine libs/model libs/proto libs/query libs/syntax tests/fuzz
# How long `make fuzz` takes for each target.
SECONDS ?= 60
# How many seeds `make simulate` runs. Its program is built together with its test, so that it shares their dependencies.
SEEDS ?= 100
SIMULATE := cargo build --workspace --test simulation && $(TARGET)/debug/simulate
# With RELEASE=1 it is optimised, shares the dependencies of `make build`, and keeps the switches of planted bugs.
ifdef RELEASE
SIMULATE := cargo build --release -p ax -p ax-simulation --bin simulate \
  --config profile.release.package.ax-planted.debug-assertions=true && $(TARGET)/release/simulate
endif

.DEFAULT_GOAL := help
.PHONY: help install build run test precheck check fuzz simulate planted faults lint deny installable deployable guides test-plugins image package reproducible test-kubernetes test-alerts test-rights watch watch-down pictures lighthouse bench bench-server bench-quorum loadtest cluster cluster-down cluster-status clean

help: ## Say what each word does
	@awk -F ':.*## ' '/^[a-z-]+:.*## /{printf "  make %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)
	@echo
	@echo '  make run REPOS="~/src/linux https://github.com/BurntSushi/ripgrep"   picks the repositories'

install: ## Install what building and testing need and this machine lacks
	@tests/servers/install.sh all

# The linker would strip the debug information (Cargo.toml). Here it goes into a file of its own, which debuggers and
# backtraces find by the link in the binary. A binary that has the link was not built anew.
build: ## Build ax, optimised; its debug information is in ax.debug beside it
	@tests/servers/install.sh build
	cargo --config 'build.rustc-wrapper="services/ax/package/rustc.sh"' rustc --release -p ax --bin ax -- -C strip=none
	@if ! readelf --sections --wide $(AX) | grep -q '\.gnu_debuglink'; then \
	  objcopy --only-keep-debug $(AX) $(AX).debug && \
	  objcopy --strip-debug --add-gnu-debuglink=$(AX).debug $(AX); fi

run: build ## Search real repositories on this machine: REPOS="PATH|URL ..."
	$(AX) serve --listen $(LISTEN) --data $(DATA) $(foreach repo,$(REPOS),--repo $(repo))

test: install ## Run every test, against real Kafka, etcd and S3 servers that the tests start and stop
	tests/run.sh

check: precheck ## Check format, lints, unit tests and house rules: a minute or two, four after a change of libs/model
	$(LINTED) cargo test --workspace --lib --bins --test tidy

fuzz: ## Fuzz what reads bytes from outside, SECONDS=60 for each target, two at a time
	@tests/servers/install.sh build
	$(if $(CI),tests/unless_passed.sh fuzz $(FUZZED) --) tests/fuzz/fuzz.sh $(SECONDS)

simulate: ## Run a cluster under faults on simulated time: SEEDS=100, or SEED=7 [BUG=NAME] for one with its trace
	@tests/servers/install.sh build
	@$(SIMULATE) $(if $(SEED),trace $(SEED) $(BUG),seeds $(SEEDS))

planted: ## Plant each bug, or BUG=NAME, and print the first seed of the simulation that finds it
	@tests/servers/install.sh build
	@$(SIMULATE) planted $(BUG)

faults: $(if $(AX_BIN),,build) ## Cause faults among real processes and check each answer, as root: FAULTS=100 SEED=1
	@AX_BIN=$(or $(AX_BIN),$(AX)) tests/cluster/faults.sh "$(FAULTS)" "$(SEED)"

# `cargo install` takes ax out of the target folder, so that `deployable`, which needs it there, comes first.
lint: precheck deny deployable guides installable ## Check format, lints, documentation, dependencies and house rules
	$(LINTED) cargo build --workspace --all-targets
	$(LINTED) cargo test --workspace --test tidy
	@tests/unless_passed.sh doc Cargo.lock $$(git ls-files '*.rs' '*.proto' '*.wit' '*Cargo.toml') -- \
	  env RUSTDOCFLAGS='-D warnings' cargo doc --workspace --no-deps

precheck: ## Check what needs no compiler: format, lock files, and the lints and types of scripts
	@tests/servers/install.sh build
	cargo fmt --all --check
	cargo tree --locked --depth 0 >/dev/null
	cargo tree --locked --depth 0 --manifest-path tests/fuzz/Cargo.toml >/dev/null
	tests/lint_scripts.sh

deny: ## Check licences, bans and sources of all dependencies, if they have changed
	@tests/unless_passed.sh deny Cargo.lock deny.toml $(wildcard Cargo.toml */*/Cargo.toml) -- tests/servers/deny.sh

guides: ## Run the commands of the guides to plugins, if they or the templates have changed
	@tests/unless_passed.sh guides docs/plugins proto/plugin libs/plugins/src services/ax/templates services/ax/src/plugin tests/plugins -- \
	  tests/plugins/guides.sh $(or $(AX_BIN),$(TARGET)/debug/ax)

test-plugins: build ## Build each template in each language, and upgrade five of them in a cluster under load
	AX_BIN=$(abspath $(AX)) tests/plugins/languages.sh

installable: ## Install ax with `cargo install --git`, as the README says, if a manifest has changed
	@tests/unless_passed.sh installable Cargo.lock $(wildcard Cargo.toml */*/Cargo.toml */*/build.rs) tests/cargo_install.sh -- tests/cargo_install.sh

deployable: ## Check chart, Terraform modules, alerts, dashboards, image and packages, if they have changed
	@tests/unless_passed_test.sh
	@tests/unless_passed.sh chart helm .github tests/kubernetes docs/configuration.md -- tests/kubernetes/chart.sh
	@tests/unless_passed.sh terraform terraform tests/terraform libs/store/src/layout.rs helm/automatosx -- \
	  tests/terraform/terraform.sh
	@tests/unless_passed.sh watch helm/automatosx/alerts helm/automatosx/dashboards docs/runbooks docs/metrics.md tests/watch -- tests/watch/check.sh
	@tests/unless_passed.sh package services/ax/package tests/image -- tests/image/package.sh
	@tests/unless_passed.sh image services/ax/package tests/image -- tests/image/image.sh $(TARGET)/debug/ax

image: build ## Make the container image, with a list of what is in it: target/package
	MAX_MB=$(MAX_MB) services/ax/package/image.sh $(AX) $(TARGET)/package

package: build ## Make a Debian package and a tarball, in the same folder
	services/ax/package/package.sh $(AX) $(TARGET)/package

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

bench-server: build ## Measure a whole server on Linux 6.1 source, over HTTP: reports in bench/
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
