# `make demo` and `make test` work on a fresh Debian 12 or 13 with Rust. For other hosts, see docs/install.md.

BUILT := $(or $(CARGO_TARGET_DIR),$(CARGO_BUILD_TARGET_DIR),target)
QUICK := "$(BUILT)/quick/splitbrain"
BINARY := "$(BUILT)/release/splitbrain"
PREFIX ?= /usr/local
# Most shells do not expand the tilde in `PREFIX=~/.local`.
expand = $(patsubst ~,$(HOME),$(patsubst ~/%,$(HOME)/%,$(1)))
BINDIR = "$(call expand,$(DESTDIR))$(call expand,$(PREFIX))/bin"
# Without Rust nothing is installed, and the host check that follows fails. `demo` and `test` continue if the
# installation fails, because they can do without a sandbox.
DEPENDENCIES := @! command -v cargo >/dev/null || scripts/install-dependencies
BUILD_QUICK = scripts/compile build $(BUILD_FLAGS) && scripts/link-quick-build "$(BUILT)"

.PHONY: demo build install targets test test-restricted test-ci test-all style lint lint-benches msrv unit docs quick oracles tested parts whole suite attached bugs matrix measure-results bench fuzz clean

# Windows has no uname.
SYSTEM := $(if $(filter Windows_NT,$(OS)),Windows,$(shell uname -s))

ifeq ($(SYSTEM),Linux)
# With less available memory, Cargo runs one job.
PARALLEL_BUILD_MB := 4000
ifeq ($(shell [ "$$(scripts/available-memory)" -lt $(PARALLEL_BUILD_MB) ] 2>/dev/null && echo short),short)
export CARGO_BUILD_JOBS ?= 1
endif

demo:
	$(DEPENDENCIES) run || true
	@scripts/check-host demo $(QUICK)
	$(BUILD_QUICK)
	@scripts/demo/run $(QUICK)
else
demo:
	$(error splitbrain requires Linux. On $(SYSTEM), run its Docker image: see "Docker" in docs/install.md)
endif

# The optimised program.
build:
	$(DEPENDENCIES) run
	@scripts/check-host build $(BINARY)
	scripts/compile build --release --locked

IS_WRITABLE = mkdir -p $(BINDIR) 2>/dev/null && [ -w $(BINDIR) ]

install:
	@$(IS_WRITABLE) || command -v sudo >/dev/null || { \
		printf 'error: cannot write to %s, and sudo is missing.\n  Run: make install PREFIX=~/.local\n' $(BINDIR) >&2; exit 254; }
	$(MAKE) build
	@if $(IS_WRITABLE); then sudo=; else sudo=sudo; fi; set -x; $$sudo install -D $(BINARY) $(BINDIR)/splitbrain

# The databases that the tests use. `make targets TARGETS="etcd redis"` installs only those named.
# SAMPLE has Debian and npm packages, which install quickly. Not all versions of Consul and DynamoDB Local are
# open source, and rqlite is built with modules of Consul. Their tests are skipped until you run
# `make targets TARGETS="consul dynamodb rqlite"`.
SAMPLE := etcd redis redis-sentinel zookeeper postgres mariadb memcached dns unbound varnish crdt
TARGETS := $(SAMPLE) olric couchdb ferretdb cassandra nats rabbitmq kafka

targets: tested
	$(QUICK) targets install $(TARGETS)

# The first tier: the tests without a cluster, and the runs in .config/first-tier.txt. It needs no root.
test:
	$(DEPENDENCIES) test || true
	@scripts/check-host test $(QUICK)
	$(BUILD_QUICK)
	$(FIRST_TIER) all $(QUICK) "$(ONLY)"

# The first tier's tests that touch the host, as in a container without privileges. Run `make test` first.
test-restricted:
	scripts/tiers/restricted python3 -B scripts/tiers/first.py host $(QUICK) "$(ONLY)"

# The second tier: real databases, existing clusters, Chromium and the slow unit tests.
# Of the first tier, it repeats only the unit tests that touch the host, because it installs their prerequisites.
test-ci: PACKAGES = --workspace --exclude splitbrain-checkers
test-ci: TARGETS = $(SAMPLE)
test-ci: PROFILE = ci
test-ci: FIRST_RUNS = $(shell awk '/^(nothing|sandbox|clock|fuse) / { printf "test(%s) | ", $$2 }' .config/first-tier.txt) none()
test-ci: SLOW = $(shell awk '/^[a-z]/ { printf "test(%s) | ", $$1 }' .config/slow-tests.txt) none()
test-ci: PURE = binary(/^(docs|simulation|structure)$$/) | package(/^splitbrain-(analysis|plan|report|spec|workload)$$/)
test-ci: EXCLUDED = binary(whole) & ($(FIRST_RUNS)) | ($(PURE)) - ($(SLOW))

# The third tier has all tests, with all seeds, the long tests, `lint`, `msrv` and all databases. It tests
# the program of `make package`. `matrix` includes MongoDB only if mongod or a conda client is installed.
HAS_CONDA := $(strip $(foreach program,micromamba mamba conda,$(shell command -v $(program))))
HAS_MONGODB := $(HAS_CONDA)$(shell command -v mongod)
test-all matrix: TARGETS += etcd-3.6 patroni galera dgraph hbase $(if $(HAS_MONGODB),mongodb) $(if $(HAS_CONDA),seaweedfs mysql-group)
test-all: LONG = --include-ignored
ABSOLUTE_BUILT := $(if $(filter /%,$(BUILT)),,$(CURDIR)/)$(BUILT)
test-all: export SPLITBRAIN = $(ABSOLUTE_BUILT)/$(MUSL)/release/splitbrain
test-all: export SPLITBRAIN_PACKAGES = $(ABSOLUTE_BUILT)/packages
bugs: export SPLITBRAIN = $(ABSOLUTE_BUILT)/release/splitbrain

# Sweeps run all their cases, and tests fail if a prerequisite is missing (tests/shared/tier.rs).
test-ci test-all: export SPLITBRAIN_FULL_TESTS = 1
test-all: export SPLITBRAIN_ALL_SEEDS = 1

# `make test-all SHARD=1/4` runs the first quarter of the tests.
test-ci test-all:
	@scripts/tiers/announce $@ $(TARGETS)
	$(DEPENDENCIES) $@
	@scripts/check-host test-ci $(QUICK)
	$(MAKE) targets PACKAGES="$(PACKAGES)" TARGETS="$(TARGETS)"
	$(if $(LONG),$(MAKE) package)
	@scripts/as-root true
	$(if $(LONG),$(TEST) --doc)
	$(call nextest,$(ALL_TESTS))
	$(if $(LONG),$(MAKE) lint msrv)

PACKAGES := --workspace
BUILD_FLAGS = $(PACKAGES) --profile quick --locked
TEST = scripts/with-apparmor-profile cargo test $(BUILD_FLAGS)
FIRST_TIER := scripts/with-apparmor-profile python3 -B scripts/tiers/first.py
ALL_TESTS := --lib --bins --examples --test '*'
# FILTER and EXCLUDED are nextest filtersets, as in `make suite FILTER='binary(docs)'`.
FILTER := all()
EXCLUDED := none()
# A profile of .config/nextest.toml.
PROFILE := default
# The argument has Cargo's targets.
nextest = scripts/nextest $(PROFILE) $(subst --profile,--cargo-profile,$(BUILD_FLAGS)) $(1) \
	--filterset '($(FILTER)) - ($(EXCLUDED))' $(if $(SHARD),--partition hash:$(SHARD)) -- $(LONG) $(ONLY)

# Builds all tests and the program.
tested:
	scripts/install-dependencies run
	scripts/compile test $(BUILD_FLAGS) $(ALL_TESTS) --no-run
	@scripts/link-quick-build "$(BUILT)"

style:
	cargo fmt --all --check
	scripts/check-go
	scripts/check-java
	scripts/check-javascript
	scripts/check-python
	scripts/check-shell
	scripts/check-workflows

# Lints change with every Rust release, so they are no part of `make test`. .ci/run names the toolchain.
CLIPPY := scripts/compile clippy --workspace --profile quick --locked

lint: style
	$(CLIPPY) --all-targets -- --deny warnings
	$(CLIPPY) --test '*' -- --deny warnings

# .ci/run lints while it compiles, which leaves only the benchmarks. Those of checkers/ are slow to optimise.
lint-benches:
	scripts/compile build --workspace --exclude splitbrain-checkers --profile quick --locked --bench '*'
	scripts/compile check --package splitbrain-checkers --profile quick --locked --bench '*'

# Checks the workspace with the `rust-version` of Cargo.toml. In `make lint`, clippy's `incompatible_msrv`
# finds newer library functions, but not newer syntax or trait implementations.
msrv:
	scripts/check-msrv

# The first tier without its end-to-end tests. Includes the oracles, the manual and the stored runs.
unit:
	$(BUILD_QUICK)
	$(FIRST_TIER) unit $(QUICK) "$(ONLY)"

# Checks the links and the command lines of all Markdown files.
docs:
	$(TEST) --test docs

# The unit tests of src/. `make quick CRATE=analysis ONLY=story` runs those of one crate that have that name.
# CRATE is a crate in src/, or cli, checkers, injectors, targets or simulation.
quick:
	$(FIRST_TIER) $(or $(CRATE),src) $(QUICK) "$(ONLY)"

oracles whole:
	$(call nextest,--test $@)

# Tests of single components: drivers against real servers, the sandbox and the fault injectors.
parts:
	$(call nextest,$(addprefix --test ,servers sandbox clock disk links))

# `suite` has all of the above. Tests of existing clusters require root, and cannot ask for a password themselves.
suite attached:
	@scripts/as-root true
	$(call nextest,$(if $(filter suite,$@),$(ALL_TESTS),--test $@))

# Runs every seeded bug of the reference store, and the same command without the bug.
bugs: build
	$(MAKE) whole LONG=--ignored ONLY=bugs::

# Measures every target with every setting three times, including the slow ones that `make test-ci` omits.
# Takes hours. Rows that already have a verdict are skipped.
matrix:
	$(MAKE) build
	$(BINARY) targets install $(TARGETS)
	$(BINARY) matrix --times 3

# Measures the tables of docs/results.md again. It takes about 75 minutes of an idle host, and can be resumed.
measure-results:
	$(MAKE) build
	scripts/measure-results $(BINARY) "results/published-$$(scripts/version)"

bench:
	cargo bench --workspace --locked

# Fuzzes each history parser for five minutes. RUSTC_BOOTSTRAP enables the nightly-only instrumentation
# on a stable compiler. The corpus in fuzz/corpus is seeded with the samples and, if SPLITBRAIN_HISTORIES
# is set, with the recorded histories there.
FUZZ_SECONDS := 300
FUZZ := RUSTC_BOOTSTRAP=1 cargo fuzz run
FUZZ_LIMITS := -max_total_time=$(FUZZ_SECONDS) -max_len=4096 -timeout=10

fuzz:
	cargo fuzz --version || cargo install cargo-fuzz --locked
	mkdir -p fuzz/corpus/read fuzz/corpus/fast_line
	$(FUZZ) read fuzz/corpus/read fuzz/seeds checkers/tests/samples $(SPLITBRAIN_HISTORIES) -- $(FUZZ_LIMITS)
	$(FUZZ) fast_line fuzz/corpus/fast_line fuzz/seeds -- $(FUZZ_LIMITS)

clean:
	cargo clean

# Builds a Debian package and an archive with the same static binary, which runs on any Linux.
MUSL := $(shell uname -m)-unknown-linux-musl

.PHONY: package
package:
	scripts/install-dependencies package
	! command -v rustup >/dev/null || rustup target add $(MUSL)
	scripts/compile build --release --locked --target $(MUSL) --bin splitbrain --example manual
	scripts/package "$(BUILT)/$(MUSL)/release" "$(BUILT)/packages"

# The Docker image `splitbrain`. `make image BASE=IMAGE` selects another base.
.PHONY: image
image: package
	docker build --tag splitbrain $(if $(BASE),--build-arg BASE=$(BASE)) --file Dockerfile "$(BUILT)/packages"

# Builds the manual as a searchable website, and checks its links. Without mdbook on PATH, Cargo builds it first.
.PHONY: book
book:
	python3 scripts/book/build.py "$(BUILT)"
