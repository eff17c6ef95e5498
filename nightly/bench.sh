#!/usr/bin/env bash
# Runs kab's own benchmarks, and compares kab's ratio to each peer with that of the reference.
# usage: nightly/bench.sh OUT [EARLIER_OUT]
#
# OUT/bench.json        the results of `kab bench`
# OUT/summary.md        the same as tables, and how each ratio changed
# OUT/criterion         the results of `cargo bench`
# OUT/kept/bench.json   the reference: the first result without a failure, until KAB_ACCEPT=bench replaces it
#
# Ends with 1 if a ratio is worse or could not be compared, if kab's worker failed, or if a benchmark did not run to its end.
# KAB names a kab binary; by default, it is built.
set -euo pipefail

out=$(realpath -m "${1:?usage: nightly/bench.sh OUT [EARLIER_OUT]}")
earlier=$(realpath -m "${2:-/nonexistent}")
kab=${KAB:+$(realpath "$KAB")}
cd "$(dirname "$0")/.."
mkdir -p "$out/kept"
reference=$out/kept/bench.json
echo "# The benchmarks did not run to their end" > "$out/summary.md"

[ -f "$reference" ] || [ ! -f "$earlier/kept/bench.json" ] || cp "$earlier/kept/bench.json" "$reference"
against=()
[ ! -f "$reference" ] || [[ ,${KAB_ACCEPT:-}, =~ ,\ *(bench|all)\ *, ]] || against=(--against "$reference")

if [ -z "$kab" ]; then
    cargo build --release --locked --package kab
    kab=${CARGO_TARGET_DIR:-target}/release/kab
fi

code=0 problems=""
tables=$("$kab" bench --rounds 5 --out "$out/bench.json" "${against[@]}") || code=$?
case $code in
    0) ;;
    1) problems+=$'\n- A ratio to a peer is worse than in the reference. To accept that, run the script with `KAB_ACCEPT=bench`.' ;;
    3) problems+=$'\n- Some ratios were not compared, because a peer is missing or failed in one of the results. To accept that, run the script with `KAB_ACCEPT=bench`.' ;;
    *) problems+=$'\n'"- kab bench did not run to its end (exit code $code)." ;;
esac
if [[ $tables = *"**kab's own worker failed.**"* ]]; then
    problems+=$'\n'"- kab's own worker failed; \`said\` in bench.json has its output."
fi
if [ ${#against[@]} = 0 ]; then
    tables=$'Nothing was compared, because there was no reference.\n\n'$tables
    [ -n "$problems" ] || cp "$out/bench.json" "$reference"
fi

if ! CRITERION_HOME=$out/criterion cargo bench --locked --package kab-benches; then
    problems+=$'\n- The criterion benchmarks did not run to their end.'
fi
printf '# The benchmarks are %s\n%s\n%s\n' "$([ -z "$problems" ] && echo green || echo red)" "$problems" "$tables" |
    tee "$out/summary.md"
[ -z "$problems" ]
