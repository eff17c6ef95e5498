# Thin names for cargo commands; `just` itself is optional.

# Run a scenario, or a family such as suite:rbac, and write its report under reports/.
run-scenario NAME *ARGS:
    cargo kab run {{NAME}} {{ARGS}}

# Run the quick tests, which need no server and no download.
test-fast *ARGS:
    cargo test-fast {{ARGS}}

# Run those, and the tests with real servers. Shares its build with `run-scenario`.
test *ARGS:
    cargo test --workspace --release {{ARGS}}

# Check formatting, lints, and the licences and sources of dependencies.
lint:
    cargo fmt --all --check
    cargo clippy --workspace --all-targets -- -D warnings
    cargo deny check bans licenses sources

# Compare kab's load generator with other load tools on one server.
bench *ARGS:
    cargo kab bench {{ARGS}}

# Measure single functions of kab with criterion.
microbench *ARGS:
    cargo bench --package kab-benches {{ARGS}}

# Check kab's measurements against known answers, and find its highest load rate.
calibrate *ARGS:
    cargo kab calibrate {{ARGS}}

# Render a run's report again, offline.
report RUN:
    cargo kab report {{RUN}}

# Bring all generated files up to date: schemas, tables of the manual, published pages and snapshots.
regenerate:
    .ci/regenerate

# Build the site in target/site/public, from the README, the manual and the reports.
site *ARGS:
    release/site/build.sh {{ARGS}}
