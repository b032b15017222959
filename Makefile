# Commands to build, run, test and measure. `make` alone lists them.

SHELL := /bin/bash
export PATH := $(HOME)/.cargo/bin:/usr/local/go/bin:$(PATH)
export PROPTEST_RNG_SEED ?= 1
TARGET := $(or $(CARGO_TARGET_DIR),target)
# The everyday build, and the distribution build. CONTRIBUTING.md explains the difference.
AX := $(TARGET)/release/ax
DIST := $(TARGET)/dist/ax
CLUSTER := AX_BIN=$(abspath $(AX)) tests/cluster/cluster.sh
# Default repositories, available on every development machine: the sources of the dependencies, and this project.
REPOS ?= $(wildcard $(HOME)/.cargo/registry/src) $(CURDIR)
DATA ?= .ax-data
LISTEN ?= 127.0.0.1:7080
# Target server and scenario for `make loadtest`.
SERVER ?= http://127.0.0.1:7080
SCENARIO ?= smoke
# Maximum compressed size of the image.
MAX_MB ?= 60
# jemalloc refuses to start if the kernel's pages are larger than those it was built for. Arm kernels use up to 64 KiB.
DIST_ENV := $(if $(filter aarch64,$(shell uname -m)),JEMALLOC_SYS_WITH_LG_PAGE=16)
# How long `make fuzz` runs each target.
SECONDS ?= 60
# Number of seeds for `make simulate`. The binary is built together with its test, so that they share dependencies.
SEEDS ?= 100
SIMULATE := tools/cargo.sh test --workspace --test simulation --no-run && $(TARGET)/debug/simulate
# DAMAGE=1 selects the scenario in which the bucket loses data and disks fill up.
SCENARIO_FLAG := $(if $(DAMAGE),--damage)
# RELEASE=1 optimises the simulator, and shares dependencies with `make dist`.
ifdef RELEASE
SIMULATE := cargo build --profile dist -p ax -p ax-simulation --bin simulate && $(TARGET)/dist/simulate
endif
PLANTED := tests/planted/build.sh $(if $(RELEASE),--release) && $(TARGET)/planted/simulate

.DEFAULT_GOAL := help
.PHONY: help install build dist build-budget run test release-check advisories precheck check fuzz simulate planted faults lint clippy lint-files reference docs deny installable deployable guides test-plugins packaging-tools image package reproducible test-kubernetes test-alerts test-terraform test-rights test-integrations watch watch-down pictures lighthouse bench loadtest cluster cluster-down cluster-status clean

help: ## List the available targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## /{printf "  make %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)
	@echo
	@echo '  make run REPOS="~/src/linux https://github.com/BurntSushi/ripgrep"   picks the repositories'

install: ## Install any missing build and test dependencies
	@tests/servers/install.sh all

build: ## Build ax for everyday use: target/release/ax
	@tests/servers/install.sh build
	@tools/build.sh

# The linker would strip the debug information (Cargo.toml). Here it goes into a separate file, which debuggers and
# backtraces find by the link in the binary. If the binary already has the link, cargo did not rebuild it.
dist: ## Build ax for distribution and benchmarks, fully optimised: target/dist/ax, with ax.debug
	@tests/servers/install.sh build dist
	$(DIST_ENV) cargo --config 'build.rustc-wrapper="services/ax/package/rustc.sh"' \
	  rustc --locked --profile dist -p ax --bin ax -- -C strip=none
	@if ! readelf --sections --wide $(DIST) | grep -q '\.gnu_debuglink'; then \
	  objcopy --only-keep-debug $(DIST) $(DIST).debug && \
	  objcopy --strip-debug --add-gnu-debuglink=$(DIST).debug $(DIST); fi

build-budget: ## Measure a first `make run` and a rebuild of the last commit against the build budget
	@tools/build_budget.py

run: build ## Index and serve real repositories locally: REPOS="PATH|URL ..."
	@$(AX) serve --listen $(LISTEN) --data $(DATA) $(foreach repo,$(REPOS),--repo $(repo))

test: ## Test every feature, with real Kafka, etcd and S3 servers and Chromium: ARGS=--help lists the options
	@tests/run.sh $(ARGS)

check: precheck clippy ## Check formatting, lints, unit tests and repository conventions
	tools/cargo.sh test --workspace --lib --bins --test tidy

release-check: install $(if $(AX_BIN),,dist) ## Run the slow checks; CHECKS="fuzz image ..." selects a subset, AX_BIN sets the binary
	@$(if $(AX_BIN),AX_BIN=$(AX_BIN),AX_BIN=$(DIST) MAX_MB=$(MAX_MB)) tests/release_check.sh $(CHECKS)

fuzz: ## Fuzz the parsers of external input, two targets at a time: SECONDS=60 per target
	@tests/servers/install.sh build
	tests/fuzz/fuzz.sh $(SECONDS)

simulate: ## Simulate a cluster with injected faults: SEEDS=100, or SEED=7 [BUG=NAME] to trace one seed
	@tests/servers/install.sh build
	@$(if $(BUG),$(PLANTED),$(SIMULATE)) $(SCENARIO_FLAG) $(if $(SEED),trace $(SEED) $(BUG),seeds $(SEEDS))

planted: ## Plant each bug, or BUG=NAME, and print the first simulation seed that finds it
	@tests/servers/install.sh build
	@$(PLANTED) $(SCENARIO_FLAG) planted $(BUG)

faults: $(if $(AX_BIN),,build) ## Inject faults into real processes and check every response (needs root): FAULTS=100 SEED=1
	@AX_BIN=$(or $(AX_BIN),$(AX)) tests/cluster/faults.sh "$(FAULTS)" "$(SEED)"

lint: lint-files clippy ## Run all lints

clippy: ## Lint all Rust code; shares its compilation with `make test`
	@tests/servers/install.sh build
	tools/clippy.sh

lint-files: precheck deny ## Check formatting, scripts, licences, alerts and dashboards
	tests/watch/check.sh
	python3 tests/kubernetes/settings.py docs/reference/configuration.md helm/automatosx/values.schema.json
	tools/helm_reference.py --check

reference: ## Update the generated pages in docs/reference
	@tests/servers/install.sh build
	tools/helm_reference.py
	AX_UPDATE_DOCS=1 tools/cargo.sh test --workspace --bin ax --test all reference_is_current

docs: ## Build the manual as a static site: target/site. RUSTDOC_SKIP=1 leaves out the Rust SDK
	tools/docs/build.sh $(TARGET)/site

precheck: ## Run the checks that need no compilation: formatting, lock files, and script lints and types
	@tests/servers/install.sh build
	cargo fmt --all --check
	cargo tree --locked --depth 0 >/dev/null
	cargo tree --locked --depth 0 --manifest-path tests/fuzz/Cargo.toml >/dev/null
	tests/lint_scripts.sh

deny: ## Check licences, bans and sources of all dependencies
	tests/servers/deny.sh licenses bans sources

advisories: ## Check all dependencies for known vulnerabilities; downloads the RustSec database
	tests/servers/deny.sh advisories

guides: $(if $(AX_BIN),,build) ## Run the commands in the plugin guides
	@AX_BIN=$(or $(AX_BIN),$(AX)) tests/release_check.sh guides

test-plugins: build ## Build each template in each language, and upgrade five of them in a cluster under load
	AX_BIN=$(abspath $(AX)) tests/plugins/languages.sh

installable: ## Install ax with `cargo install --git`, as the README describes
	tests/cargo_install.sh

deployable: $(if $(AX_BIN),,build) ## Check the chart, Terraform modules, alerts, dashboards, image and packages
	tests/watch/check.sh
	@AX_BIN=$(or $(AX_BIN),$(AX)) tests/release_check.sh chart terraform packages image

packaging-tools:
	@tests/servers/install.sh package

image: packaging-tools dist ## Build the container image and its SBOM: target/package
	MAX_MB=$(MAX_MB) services/ax/package/image.sh $(DIST) $(TARGET)/package

package: packaging-tools dist ## Build a Debian package and a tarball: target/package
	services/ax/package/package.sh $(DIST) $(TARGET)/package

reproducible: ## Build the last commit twice from scratch, and compare the images and packages
	tests/image/reproducible.sh

test-alerts: build ## Trigger each alert, follow its runbook, and check that every panel has data (needs root)
	AX_BIN=$(abspath $(AX)) tests/watch/drill.sh

test-terraform: ## Test the Terraform modules against the real provider schemas, and their etcd chart with a real etcd
	tests/kubernetes/install.sh chart
	tests/terraform/terraform.sh
	tests/terraform/etcd.sh

test-rights: build ## Run a cluster in which each role has only the permissions that the AWS module grants it
	AX_BIN=$(abspath $(AX)) tests/terraform/rights.sh

test-integrations: $(if $(AX_BIN),,build) ## Test against real stores, Keycloak, Gitea and Terraform providers; PARTS="minio gitea ..." selects a subset
	@AX_BIN=$(or $(AX_BIN),$(AX)) tests/integrations/run.sh $(PARTS)

test-kubernetes: build ## Install the chart on real Kubernetes, upgrade it under load and kill pods (needs root; takes minutes)
	AX_BIN=$(abspath $(AX)) tests/kubernetes/cluster.sh

pictures: build ## Take the web UI screenshots for the README
	AX_BIN=$(AX) tests/browser/run.sh pictures

lighthouse: build ## Score the main pages with Lighthouse, and time their first paint
	AX_BIN=$(AX) tests/browser/run.sh lighthouse

bench: $(if $(BENCH),$(if $(AX_BIN),,dist)) ## Run a benchmark: BENCH=scale ARGS=--help. Without BENCH, list the benchmarks
	@tests/servers/install.sh tools >&2
	@tests/bench/bench.py $(if $(BENCH),$(BENCH) $(or $(AX_BIN),$(DIST)) $(ARGS),--help)

loadtest: build ## Load-test a running server: SCENARIO=smoke|load|stress|spike|breakpoint|failover|soak SERVER=URL
	AX_BIN=$(abspath $(AX)) loadtests/run.sh $(SCENARIO) $(SERVER)

cluster: build ## Start a full local cluster, with each component in its own process
	@$(CLUSTER) up

watch: build ## Start the local cluster with Prometheus, alerts, Alertmanager and Jaeger; stop with `make watch-down`
	@AX_BIN=$(abspath $(AX)) tests/watch/watch.sh up

watch-down: ## Stop the monitoring stack and the local cluster
	@tests/watch/watch.sh down
	@$(CLUSTER) down

cluster-down: ## Stop the local cluster
	@$(CLUSTER) down

cluster-status: ## Show the local cluster's processes
	@$(CLUSTER) status

clean: ## Remove build output and the data of `make run` and `make cluster`
	cargo clean
	rm -rf .cluster .ax-data
