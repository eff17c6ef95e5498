#!/usr/bin/env bash
# Writes the shop's guard for fields from the chart's template, because its unrolled levels are too long to keep by hand.
# usage: release/render-keep-fields.sh
set -euo pipefail
cd "$(dirname "$0")/.."

rendered=$(helm template shop release/chart --set group=shop.example.com --show-only templates/keep-fields.yaml)
{
    echo "# Rejects a change of a CRD that can lose stored data; docs/design.md says what it checks. It needs Kubernetes 1.33."
    echo "# release/render-keep-fields.sh generates this file from release/chart/templates/keep-fields.yaml, which explains it."
    sed -e '1d; /^# Source:/d; /^  labels:/d; /^$/d; s/shop\.example\.com-keep-fields/shop-keep-fields/' <<< "$rendered"
} > scenarios/design-guards/keep-fields.yaml
