# `make demo` and `make test` work on a fresh Debian 12 or 13 with Rust. For other hosts, see docs/install.md.

BUILT := $(or $(CARGO_TARGET_DIR),$(CARGO_BUILD_TARGET_DIR),target)
QUICK := "$(BUILT)/quick/splitbrain"
BINARY := "$(BUILT)/release/splitbrain"
PREFIX ?= /usr/local
# Most shells do not expand the tilde in `PREFIX=~/.local`.
expand = $(patsubst ~,$(HOME),$(patsubst ~/%,$(HOME)/%,$(1)))
BINDIR = "$(call expand,$(DESTDIR))$(call expand,$(PREFIX))/bin"
# Without Rust nothing is installed, and the host check that follows fails.
DEPENDENCIES := @! command -v cargo >/dev/null || scripts/install-dependencies

.PHONY: demo build install targets test test-all style lint msrv semver unit docs quick oracles tested parts whole suite attached bugs matrix bench fuzz clean

# Windows has no uname.
SYSTEM := $(if $(filter Windows_NT,$(OS)),Windows,$(shell uname -s))

ifeq ($(SYSTEM),Linux)
demo:
	$(DEPENDENCIES) run
	@scripts/check-host demo $(QUICK)
	cargo build --profile quick --locked $(FEATURES)
	@scripts/link-quick-build "$(BUILT)"
	$(QUICK) demo
else
demo:
	$(error splitbrain requires Linux. On $(SYSTEM), run its Docker image: see "Docker" in docs/install.md)
endif

# The optimised program with the default drivers. FEATURES=--all-features includes all.
build:
	$(DEPENDENCIES) run
	@scripts/check-host build $(BINARY)
	cargo build --release --locked $(FEATURES)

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

# The unit tests and a sample of the other tests.
test: TARGETS = $(SAMPLE)
test: FILTER = not (binary(servers) & test(/^(cassandra|mongodb|nats|olric)::/))

# `test-all` adds the long tests, `msrv`, `semver` and all databases, and tests the program of `make package`.
# MongoDB is included only if mongod or a conda client is installed.
HAS_CONDA := $(strip $(foreach program,micromamba mamba conda,$(shell command -v $(program))))
HAS_MONGODB := $(HAS_CONDA)$(shell command -v mongod)
test-all matrix: TARGETS += etcd-3.6 patroni galera dgraph hbase $(if $(HAS_MONGODB),mongodb) $(if $(HAS_CONDA),seaweedfs mysql-group)
test-all: FILTER = all() $(if $(HAS_MONGODB),,- test(/mongodb_(itself|with)/)) $(if $(HAS_CONDA),,- test(mysql_itself))
test-all: LONG = --include-ignored
ABSOLUTE_BUILT := $(if $(filter /%,$(BUILT)),,$(CURDIR)/)$(BUILT)
test-all: export SPLITBRAIN = $(ABSOLUTE_BUILT)/$(MUSL)/release/splitbrain
test-all: export SPLITBRAIN_PACKAGES = $(ABSOLUTE_BUILT)/packages
bugs: export SPLITBRAIN = $(ABSOLUTE_BUILT)/release/splitbrain

# `make test-all SHARD=1/4` runs the first quarter of the tests.
test test-all:
	$(DEPENDENCIES) $@
	@scripts/check-host test $(QUICK)
	$(MAKE) targets TARGETS="$(TARGETS)"
	$(if $(LONG),$(MAKE) package)
	$(MAKE) suite FILTER="$(FILTER)" LONG=$(LONG)
	$(TEST) --doc
	$(if $(LONG),$(MAKE) msrv semver)

# Every test command selects the same packages and features, so that they share one build.
TEST := scripts/with-apparmor-profile cargo test --workspace --all-features --profile quick --locked
ALL_TESTS := --lib --bins --examples --test '*'
# FILTER is a nextest filterset, as in `make suite FILTER='binary(docs)'`.
FILTER := all()
# The arguments are a profile of .config/nextest.toml, Cargo's targets, and optionally a filterset to leave out.
nextest = scripts/nextest $(1) --workspace --all-features --cargo-profile quick --locked $(2) \
	--filterset '($(FILTER))$(if $(3), - ($(3)))' $(if $(SHARD),--partition hash:$(SHARD)) -- $(LONG) $(ONLY)

# Builds all tests, and the program with all drivers.
tested:
	scripts/install-dependencies run
	$(TEST) $(ALL_TESTS) --no-run
	@scripts/link-quick-build "$(BUILT)"

style:
	cargo fmt --all --check
	scripts/check-go
	scripts/check-javascript
	scripts/check-python
	scripts/check-shell

# Lints change with every Rust release, so they are no part of `make test`. .ci/run names the toolchain.
CLIPPY := cargo clippy --workspace --profile quick --locked

lint: style
	$(CLIPPY) --all-features --all-targets -- --deny warnings
	$(CLIPPY) --all-features --test '*' -- --deny warnings
	$(CLIPPY) --no-default-features --features splitbrain-targets/libraries --lib --examples -- --deny warnings

# Checks the workspace with the `rust-version` of Cargo.toml. In `make lint`, clippy's `incompatible_msrv`
# finds newer library functions, but not newer syntax or trait implementations.
msrv:
	scripts/check-msrv

# Compares the public API with that of the last release.
semver:
	scripts/check-semver

# Includes the tests of the manual and of the released API.
unit:
	$(call nextest,unit,$(ALL_TESTS))
	$(TEST) --doc

# Checks the links and the command lines of all Markdown files.
docs:
	$(TEST) --test docs

# The unit tests of src/ with an incremental build. `make quick ONLY=schedule` runs those with that name.
quick:
	scripts/with-apparmor-profile cargo test --lib --locked $(FEATURES) -- --quiet $(ONLY)

oracles whole:
	$(call nextest,all,--test $@)

# Tests of single components: drivers against real servers, the sandbox and the fault injectors.
parts:
	$(call nextest,all,$(addprefix --test ,servers sandbox clock disk links))

NEEDS_CONDA := binary(attached) & test(/^(kubernetes::|compose::a_partition_blocks)/)

# `suite` has all of the above. Tests of existing clusters require root, and cannot ask for a password themselves.
suite attached:
	$(if $(HAS_CONDA),,@echo "skipped: the Docker and Kubernetes tests require micromamba, mamba or conda")
	@scripts/as-root true
	$(call nextest,all,$(if $(filter suite,$@),$(ALL_TESTS),--test $@),$(if $(HAS_CONDA),,$(NEEDS_CONDA)))

# Runs every seeded bug of the reference store, and the same command without the bug.
bugs: build
	$(MAKE) whole LONG=--ignored ONLY=bugs::

# Measures every target with every setting three times, including the slow ones that `make test` omits.
# Takes hours. Rows that already have a verdict are skipped.
matrix:
	$(MAKE) build FEATURES=--all-features
	$(BINARY) targets install $(TARGETS)
	$(BINARY) matrix --times 3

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

# Builds a Debian package and an archive with the same static binary, which runs on any Linux. It has all
# drivers, because its users cannot rebuild it with other features.
MUSL := $(shell uname -m)-unknown-linux-musl

.PHONY: package
package:
	scripts/install-dependencies package
	! command -v rustup >/dev/null || rustup target add $(MUSL)
	cargo build --release --locked --all-features --target $(MUSL) --bin splitbrain --example manual
	scripts/package "$(BUILT)/$(MUSL)/release" "$(BUILT)/packages"

# The Docker image `splitbrain`. `make image BASE=IMAGE` selects another base.
.PHONY: image
image: package
	docker build --tag splitbrain $(if $(BASE),--build-arg BASE=$(BASE)) --file Dockerfile "$(BUILT)/packages"

# Builds the manual as a searchable website, and checks its links. Without mdbook on PATH, Cargo builds it first.
.PHONY: book
book:
	python3 scripts/book/build.py "$(BUILT)"
