# What a person types. `make demo` and `make test` work on a fresh Debian 12 with a Rust toolchain.

BINARY := target/release/splitbrain

.PHONY: demo build targets test test-all style lint unit oracles tested parts whole attached bugs matrix bench fuzz clean

demo: build
	$(BINARY) demo

# Includes the default drivers. `make build FEATURES=--all-features` includes all, as the tests do.
build:
	scripts/install-dependencies run
	cargo build --release --locked $(FEATURES)

# The databases that the tests run; `make targets TARGETS="etcd redis"` installs others. The first ones
# are packages of Debian and quickly there.
SAMPLE := etcd redis redis-sentinel zookeeper postgres mariadb memcached dns
TARGETS := $(SAMPLE) olric dynamodb consul couchdb ferretdb cassandra nats rabbitmq kafka

targets: build
	$(BINARY) targets install $(TARGETS)

# Style, lints, unit tests, and a sample of all the rest: what continuous integration runs.
test: TARGETS = $(SAMPLE)
test: SKIP = $(addprefix --skip ,cassandra:: mongodb:: nats:: olric::)

# Everything: what is long as well, and all databases. MongoDB's own server takes a client of conda-forge, or
# to be there already.
GETS_MONGODB := mongod micromamba mamba conda
HAS_MONGODB := $(strip $(foreach program,$(GETS_MONGODB),$(shell command -v $(program))))
test-all matrix: TARGETS += etcd-3.6 rqlite patroni galera dgraph hbase $(if $(HAS_MONGODB),mongodb)
test-all: SKIP = $(if $(HAS_MONGODB),,--skip mongodb_itself --skip mongodb_with)
test-all: LONG = --include-ignored

# All drivers are built, so that the program and its tests share what is compiled of other people's code.
# Tests that run clusters mostly wait, so two go on at a time. What each says comes when it has ended.
test test-all:
	scripts/install-dependencies test
	$(MAKE) targets TARGETS="$(TARGETS)" FEATURES=--all-features
	$(MAKE) style unit
	$(MAKE) whole parts attached oracles lint --jobs=2 --keep-going --output-sync \
		FEATURES=--all-features SKIP="$(SKIP)" LONG=$(LONG)
	$(MAKE) build FEATURES=--all-features

# Our own code is compiled for tests without optimisation, and linted while it is: a clippy of its own
# would compile everything again.
LINTED := RUSTC_WORKSPACE_WRAPPER=clippy-driver CLIPPY_ARGS=-D__CLIPPY_HACKERY__warnings__CLIPPY_HACKERY__
QUICK := --workspace --release --locked --config tests/unoptimised.toml
TEST = $(LINTED) SPLITBRAIN="$(CURDIR)/$(TESTED)" cargo test --all-features $(QUICK)

style:
	cargo fmt --all --check

# Lints what no test is made of: the build without optional drivers, and benchmarks.
lint:
	$(LINTED) nice cargo build --lib --no-default-features --features splitbrain-targets/libraries $(QUICK)
	$(TEST) --bench '*' --no-run

unit:
	$(TEST) --lib --bins --examples
	$(TEST) --doc

# They try every order of thousands of histories: with the checkers as users have them, and in the time that
# others leave.
oracles:
	nice cargo test --workspace --release --locked $(FEATURES) --test oracles

# Beside whole runs they come last: all compile in one folder, one at a time.
oracles lint: $(if $(filter whole,$(MAKECMDGOALS)),tested)

# Whole runs test the program that users have. What tests are built with takes its place, so they use a
# copy.
TESTED := target/tested/splitbrain

tested: build
	install -D $(BINARY) $(TESTED)

# Whole programs share two cores with the clusters that they run: one at a time.
whole: tested
	$(TEST) --test whole -- --test-threads=1 $(SKIP) $(LONG)

# Drivers with real servers, and what is done to networks, disks and clocks, without a whole run.
parts: tested
	$(TEST) --no-fail-fast --test servers --test sandbox --test clock --test disk --test links -- --test-threads=1 $(SKIP) $(LONG)

# Clusters that run already, in network namespaces that the tests make: that takes root.
AS_ROOT := $(if $(filter 0,$(shell id -u)),env,sudo -E)

attached: tested
	$(TEST) --test attached --config "target.'cfg(all())'.runner='$(AS_ROOT)'" -- --test-threads=1 $(LONG)

# Every seeded bug of the reference cluster, and the same runs without it.
bugs: tested
	$(TEST) --test whole -- --test-threads=1 --ignored bugs::

# Every system with every setting, three times, also the slow ones that `make test` leaves out. Takes
# hours; what has been measured is not measured again.
matrix:
	$(MAKE) targets TARGETS="$(TARGETS)" FEATURES=--all-features
	$(BINARY) matrix --times 3

bench:
	cargo bench --workspace --locked

# The readers of histories on bytes that nobody thought of, five minutes each. The compiler's
# instrumentation is not for stable yet, and is asked for in spite of that. The corpus grows in
# fuzz/corpus, from the recorded histories.
FUZZ_SECONDS := 300
FUZZ := RUSTC_BOOTSTRAP=1 cargo fuzz run
FUZZ_LIMITS := -max_total_time=$(FUZZ_SECONDS) -max_len=4096 -timeout=10

fuzz:
	cargo fuzz --version || cargo install cargo-fuzz --locked
	mkdir -p fuzz/corpus/read fuzz/corpus/fast_line
	$(FUZZ) read fuzz/corpus/read fuzz/seeds checkers/testdata -- $(FUZZ_LIMITS)
	$(FUZZ) fast_line fuzz/corpus/fast_line fuzz/seeds -- $(FUZZ_LIMITS)

clean:
	cargo clean

# A package of Debian and an archive, both with the same static program: any Linux runs it, and it has all
# drivers, since whoever installs it does not build.
MUSL := $(shell uname -m)-unknown-linux-musl
BUILT := $(or $(CARGO_TARGET_DIR),target)

.PHONY: package
package:
	scripts/install-dependencies package
	! command -v rustup >/dev/null || rustup target add $(MUSL)
	cargo build --release --locked --all-features --target $(MUSL) --bin splitbrain --example manual
	scripts/package $(BUILT)/$(MUSL)/release $(BUILT)/packages
