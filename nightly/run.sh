#!/usr/bin/env bash
# Runs the nightly suites, and compares them with those of an earlier night.
# usage: nightly/run.sh OUT [EARLIER_OUT]
#
# OUT/local, OUT/kind   the suites, with all evidence; kind only as root with docker or podman
# OUT/consistency       suite:consistency, with its histories
# OUT/pages             the pages to publish; those of kind and consistency in folders of their own
# OUT/summary.md        what to look at in the morning
#
# Ends with 1 if a claim has another result than its scenario expects, or if anything is worse
# than in EARLIER_OUT. Inconclusive claims are in the summary, and do not fail the night.
set -euo pipefail
cd "$(dirname "$0")/.."

out=$(realpath -m "$1")
earlier=${2:+$(realpath "$2")}
mkdir -p "$out"
summary=$out/summary.md
: > "$summary"

cargo build --release --locked --package kab
kab=${CARGO_TARGET_DIR:-target}/release/kab

status=0
# Runs a suite: its folder in OUT, its name, and the folder of its pages.
night() {
    local code=0
    "$kab" run -v "suite:$2" --out "$out/$1" || code=$?
    case $code in
        0) echo "**$1**: all claims have the expected result." ;;
        1) echo "**$1**: a claim has another result than its scenario expects." && status=1 ;;
        3) echo "**$1**: some claims are inconclusive." ;;
        *) echo "**$1**: the suite did not run to its end (exit code $code)." && status=1 ;;
    esac >> "$summary"
    "$kab" publish "$out/$1" "$out/pages$3"
    if [ -f "$earlier/$1/suite.json" ]; then
        "$kab" compare "$earlier/$1" "$out/$1" --fail-on regression >> "$summary" || status=1
    fi
}

night local "${KAB_SUITE:-nightly}" ""
# Each run draws a new seed, so each night tests other orders of faults.
night consistency "${KAB_CONSISTENCY_SUITE:-consistency}" /consistency
if [ "$(id -u)" = 0 ] && { command -v docker || command -v podman; } > /dev/null; then
    night kind "${KAB_NODES_SUITE:-nodes}" /kind
fi
cat "$summary"
exit "$status"
