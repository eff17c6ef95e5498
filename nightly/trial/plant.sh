#!/usr/bin/env bash
# Plants regressions in short suites, and ends with 1 unless each raises an alarm and no unchanged night does.
# reports/nightly-alarms.md has the results.
# usage: nightly/trial/plant.sh KAB OUT     (a second call with the same OUT continues)
set -euo pipefail
kab=$(realpath "${1:?usage: nightly/trial/plant.sh KAB OUT}")
out=$(realpath -m "${2:?usage: nightly/trial/plant.sh KAB OUT}")
cd "$(dirname "$0")"
mkdir -p "$out"
status=0

# night EXPECTED_EXIT_CODE SUITE NAME [OPTION...]
# The first night of a suite makes its reference. Each later one gets a copy, so that it cannot change it.
night() {
    local expected=$1 suite=$2 folder=$out/$2-$3 reference=$out/$2.reference code=0
    shift 3
    if [ ! -f "$folder.code" ]; then
        rm -rf "$folder" "$folder.reference"
        [ ! -d "$reference" ] || cp -r "$reference" "$folder.reference"
        "$kab" run "suite:./$suite.yaml" --out "$folder" --reference "$folder.reference" "$@" > "$folder.log" 2>&1 || code=$?
        [ "$code" != 130 ] || exit 130
        [ -d "$reference" ] || cp -r "$folder.reference" "$reference"
        echo "$code" > "$folder.code"
    fi
    echo "$(basename "$folder"): $(head -n 1 "$folder/summary.md")"
    if [ "$(< "$folder.code")" != "$expected" ]; then
        echo "  expected exit code $expected, but got $(< "$folder.code"); see $folder.log"
        status=1
    fi
}

night 0 loads first
night 0 loads unchanged
night 1 loads slow-webhook --set 'steps.hook={name: hook, webhook: {behaves: slow, fail: [kab01]}}'
night 1 loads paused-etcd \
    --set 'steps.pause={name: pause, parallel: true, after: 4s, fault: {pause: etcd}}' \
    --set 'steps.resume={name: resume, parallel: true, after: 6s, fault: {resume: etcd}}'
night 1 loads high-rate --set steps.write.load.rate=1000/s

night 0 chance first
night 0 chance unchanged
night 1 chance lost-writes --set 'steps.pause={name: pause, parallel: true, after: 4s,
    request: {via: apiserver, as: admin, method: DELETE, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"}}'

night 0 overload first
night 0 overload unchanged
GOGC=5 night 1 overload slow-servers

night 0 limit first
GOGC=5 night 1 limit slow-servers

night 0 speed first
GOGC=5 night 1 speed slow-servers
night 1 speed unknown-flag --set 'cluster.apiserver.flags={no-such-flag: "1"}'

night 0 races first
GOGC=5 night 1 races slow-servers
night 1 races unknown-flag --set 'cluster.apiserver.flags={no-such-flag: "1"}'
# A busy machine excuses longer times, but must not excuse a leak.
timeout 20m sha256sum /dev/zero &
trap 'kill $!' EXIT
night 1 races cluster-admin --set defects.clusterAdmin=true
exit "$status"
