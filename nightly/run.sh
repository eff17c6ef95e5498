#!/usr/bin/env bash
# Runs the nightly suites, and ends with 1 only if a person must look at one. docs/nightly-ci.md has the rules.
# usage: nightly/run.sh [--local | --nodes-and-consistency | --families] OUT [EARLIER_OUT]     (a second call with the same OUT continues the night)
#
# OUT/summary.md                          what to look at in the morning
# OUT/local, OUT/consistency, OUT/kind    the suites, with all evidence; kind only as root with docker or podman
# OUT/families                            with --families, this suite on kind instead of those three
# OUT/pages, OUT/logs                     the pages to publish, and the output of each suite
# OUT/kept                                all that the next night needs: the accepted runs, and the trends
#
# --local runs only the first of the three suites, and --nodes-and-consistency the others, so that two machines can share a night.
# KAB_ACCEPT names scenarios whose change is intended. KAB names a kab binary; by default, it is built.
set -euo pipefail

part=all
case ${1:-} in
    --local | --nodes-and-consistency | --families) part=${1#--} && shift ;;
    --*) echo "unknown option $1; use --local, --nodes-and-consistency or --families" >&2 && exit 2 ;;
esac
out=$(realpath -m "${1:?usage: nightly/run.sh [--local | --nodes-and-consistency | --families] OUT [EARLIER_OUT]}")
earlier=${2:+$(realpath -m "$2")}
kab=${KAB:+$(realpath "$KAB")}
cd "$(dirname "$0")/.."
mkdir -p "$out"/{pages,logs}
names=(local consistency kind)
red="" green="" links=""

# Writes the summary as it is so far, so that a killed night has one, too.
summarise() {
    printf '# %s\n%s%s' "$1" "$red" "$green" > "$out/summary.md"
}
fail() {
    red+=$'\n'"## $1"$'\n'
}

summarise "This night did not run to its end"
if [ ! -d "$out/kept" ]; then
    rm -rf "$out/kept.new"
    if [ -d "${earlier:-/nonexistent}/kept" ]; then cp -r "$earlier/kept" "$out/kept.new"; else mkdir "$out/kept.new"; fi
    mv "$out/kept.new" "$out/kept"
fi

if [ -z "$kab" ]; then
    kab=$(realpath -m "${CARGO_TARGET_DIR:-target}")/release/kab
    if ! cargo build --release --locked --package kab 2>&1 | tee "$out/logs/build.log"; then
        summarise "This night is red, because kab did not compile; see logs/build.log"
        exit 1
    fi
fi

IFS=', ' read -ra accepted <<< "${KAB_ACCEPT:-}"
for scenario in "${accepted[@]}"; do
    case $scenario in
        all) rm -rf "$out"/kept/*/ ;;
        # That is for bench.sh, which gets the same value in the workflow.
        bench) ;;
        *)
            found=""
            for folder in "$out"/kept/*/*/; do
                if [ "$scenario" = "$(basename "$folder")" ]; then rm -r "$folder" && found=yes; fi
            done
            [ -n "$found" ] || green+=$'\n'"KAB_ACCEPT names \`$scenario\`, which had no reference."$'\n' ;;
    esac
done

# Publishes the pages of the suite in OUT/$1, and adds it to its trends.
publish() (
    cd "$out"
    past=()
    [ ! -f "kept/$1.json" ] || past=("kept/$1.json")
    "$kab" publish "$1" "pages/$1" &&
        "$kab" history "${past[@]}" "pages/$1" --json > "kept/$1.new" &&
        mv "kept/$1.new" "kept/$1.json" &&
        "$kab" history "kept/$1.json" --out "pages/$1-trends.html"
)

# Runs or continues the suite $2 in OUT/$1.
run_suite() {
    local code=0 command=(run "suite:$2" --out "$out/$1") result=red
    [ ! -f "$out/$1/suite.json" ] || command=(resume "$out/$1" --force)
    if [ -f "$out/logs/$1.suite" ] && [ "$(< "$out/logs/$1.suite")" != "$2" ]; then
        fail "The folder \`$1\` has another suite than suite:$2; name a new folder for this night."
        return
    fi
    echo "$2" > "$out/logs/$1.suite"
    rm -f "$out/$1/summary.md"
    # tee outlives Ctrl+C, because kab still writes its reports then.
    "$kab" -v "${command[@]}" --reference "$out/kept/$1" 2>&1 | tee -ai "$out/logs/$1.log" || code=$?
    if [ "$code" = 0 ]; then
        green+=$'\n'$(< "$out/$1/summary.md")$'\n' result=green
    elif [ "$code" = 1 ] && [ -f "$out/$1/summary.md" ]; then
        red+=$'\n'$(< "$out/$1/summary.md")$'\n\nTo accept a change here, run the script again with `KAB_ACCEPT=SCENARIO`.\n'
    else
        fail "suite:$2 did not run to its end (exit code $code); see logs/$1.log."
    fi
    summarise "This night did not run to its end"
    [ "$code" != 130 ] || exit 130
    [ -f "$out/$1/suite.json" ] || return 0
    if publish "$1" >> "$out/logs/$1.log" 2>&1; then
        links+="<li><a href=\"$1/index.html\">$1</a> is $result (<a href=\"$1-trends.html\">trends</a>)</li>"
    else
        fail "kab could not publish the pages of suite:$2; see logs/$1.log."
    fi
}

if [ "$part" = families ]; then
    run_suite families families
fi
if [ "$part" = all ] || [ "$part" = local ]; then
    run_suite local "${KAB_SUITE:-nightly}"
fi
if [ "$part" = all ] || [ "$part" = nodes-and-consistency ]; then
    # Each run draws a new seed, so each night tests other orders of faults.
    run_suite consistency "${KAB_CONSISTENCY_SUITE:-consistency}"
    if [ -f "$out/kind/suite.json" ] || { [ "$(id -u)" = 0 ] && { command -v docker || command -v podman; } > /dev/null; }; then
        run_suite kind "${KAB_NODES_SUITE:-nodes}"
    elif compgen -G "$out/kept/kind/*/" > /dev/null; then
        fail "The suite on kind no longer runs, because it needs root, and Docker or Podman."
    else
        green+=$'\nThe suite on kind did not run, because it needs root, and Docker or Podman.\n'
    fi
fi

title="This night is $([ -z "$red" ] && echo green || echo red)"
summarise "$title"
cat > "$out/pages/index.html" << EOF
<!DOCTYPE html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>kab: nightly results</title>
<body>
<main style="font: 1.1rem/1.6 system-ui, sans-serif; max-width: 40rem; margin: 2rem auto; padding: 0 1rem">
<h1>$title</h1>
<p>It ended on $(date -u +'%F at %H:%M') UTC. Green means that nothing became worse. The pages still show the risks that kab found.</p>
<ul>$links</ul>
</main>
EOF
cat "$out/summary.md"
[ -z "$red" ]
