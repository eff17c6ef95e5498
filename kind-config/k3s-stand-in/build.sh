#!/bin/bash
# Builds a stand-in for rancher/k3s from the node image, to test the provider `k3s` without a registry.
# usage: build.sh [IMAGE]                     (as root; needs podman)
set -euo pipefail

here=$(dirname "$(realpath "$0")")
image=${1:-localhost/k3s-stand-in:1}
node=${NODE_IMAGE:-$(podman images --format '{{.Repository}}:{{.Tag}}' localhost/kind-node | sort -V | tail -n 1)}
[ -n "$node" ] || { echo "no node image exists; run kind-config/node-image/build-node-image.sh" >&2; exit 1; }

podman build --quiet --network none --pull-never --tag "$image" --file - "$here" > /dev/null <<END
FROM $node
COPY k3s /usr/local/bin/
ENTRYPOINT ["/usr/local/bin/k3s"]
STOPSIGNAL SIGKILL
END
echo "done: --node-image $image"
