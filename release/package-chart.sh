#!/usr/bin/env bash
# Packs the Helm chart, with a checksum. The address of the repository becomes the chart's home and source.
# usage: release/package-chart.sh FOLDER ADDRESS
set -euo pipefail
[ $# = 2 ] || { echo "usage: $0 FOLDER ADDRESS, as in: $0 dist https://example.com/kab" >&2; exit 2; }

copy=$(mktemp -d)
trap 'rm -r "$copy"' EXIT
cp -r "$(dirname "$0")/chart" "$copy/chart"
printf 'home: "%s"\nsources: ["%s"]\n' "$2" "$2" >> "$copy/chart/Chart.yaml"
helm package "$copy/chart" --destination "$copy" > /dev/null

name=$(basename "$copy"/*.tgz)
mkdir -p "$1"
cp "$copy/$name" "$1/"
(cd "$1" && sha256sum "$name" > "$name.sha256")
echo "$1/$name"
