#!/usr/bin/env bash
# Runs operator-bugs with a small correct operator for each of three client libraries, so that kab
# keeps working with operators in any language. Needs Go 1.27, and Java 25 with Maven 3.10.
# usage: nightly/operators.sh OUT [client-go|kube-rs|fabric8 ...]
#
# OUT/NAME   the run of each operator
#
# Ends with 1 unless each operator passes all cases. KAB names a kab binary; by default, it is built.
set -euo pipefail

out=$(realpath -m "${1:?usage: nightly/operators.sh OUT [client-go|kube-rs|fabric8 ...]}")
shift
[ $# -gt 0 ] || set -- client-go kube-rs fabric8
kab=${KAB:+$(realpath "$KAB")}
cd "$(dirname "$0")/.."
sources=$PWD/nightly/operators
built=$(realpath -m "${CARGO_TARGET_DIR:-target}")/debug
mkdir -p "$out/build"

if [ -z "$kab" ]; then
    cargo build --workspace --locked --bin kab --example kube-rs-operator
    kab=$built/kab
fi

status=0
for name in "$@"; do
    case $name in
        client-go)
            CGO_ENABLED=0 go build -C "$sources/client-go" -trimpath -o "$out/build/client-go" .
            command=("$out/build/client-go") ;;
        kube-rs)
            cargo build --workspace --locked --example kube-rs-operator
            command=("$built/examples/kube-rs-operator") ;;
        fabric8)
            cp "$sources/fabric8/pom.xml" "$out/build"
            mvn --batch-mode --quiet --file "$out/build/pom.xml" dependency:copy-dependencies -DoutputDirectory=lib
            javac --release 25 -cp "$out/build/lib/*" -d "$out/build/classes" "$sources/fabric8/LampOperator.java"
            command=(java -XX:TieredStopAtLevel=1 -cp "$out/build/classes:$out/build/lib/*" LampOperator) ;;
        *)
            echo "unknown operator $name; write client-go, kube-rs or fabric8" >&2
            exit 2 ;;
    esac
    scenario=$out/build/$name.yaml
    rm -f "$scenario"
    "$kab" init "$sources/lamp-crd.yaml" --operator "${command[*]@Q}" --out "$scenario"
    "$kab" run operator-bugs --operator "$scenario" --out "$out/$name" \
        --set steps.life.disturb.repairsChildren=true --set steps.life.disturb.startWithin=15m || status=1
done
exit "$status"
