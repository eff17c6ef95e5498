#!/usr/bin/env bash
# Runs kab's own benchmarks, and compares kab's ratio to each peer with that of an earlier night.
# usage: nightly/bench.sh OUT [EARLIER_OUT]
#
# OUT/bench.json   the results of `kab bench`
# OUT/summary.md   the same as tables, and how each ratio changed
# OUT/criterion    the results of `cargo bench`
#
# Ends with 1 if a ratio is worse than in EARLIER_OUT, or if a benchmark did not run to its end.
set -euo pipefail
cd "$(dirname "$0")/.."

out=$(realpath -m "$1")
mkdir -p "$out"
summary=$out/summary.md
against=()
if [ -f "${2:-/nonexistent}/bench.json" ]; then
    against=(--against "$2/bench.json")
fi

cargo build --release --locked --package kab
kab=${CARGO_TARGET_DIR:-target}/release/kab

status=0
code=0
"$kab" bench --rounds 5 --out "$out/bench.json" "${against[@]}" > "$summary" || code=$?
case $code in
    0) ;;
    1) printf '\n**A ratio to a peer is worse than in the earlier night.**\n' && status=1 ;;
    3) printf '\n**Some ratios could not be compared.**\n' ;;
    *) printf '\n**kab bench did not run to its end (exit code %s).**\n' "$code" && status=1 ;;
esac >> "$summary"

if ! CRITERION_HOME=$out/criterion cargo bench --locked --package kab-benches; then
    printf '\n**The criterion benchmarks did not run to their end.**\n' >> "$summary"
    status=1
fi
cat "$summary"
exit "$status"
