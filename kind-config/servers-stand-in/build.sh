#!/bin/bash
# Builds images that stand in for the official ones of PostgreSQL and NATS where there is no
# registry, so that `--servers containers` can be tried there: from Debian packages, and from
# the broker's Go module.
# usage: build.sh                             (as root; needs Go, debootstrap and podman)
set -euo pipefail

here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

echo "building nats-server"
mkdir "$work/nats"
(cd "$here/../../harness/lab/broker" && CGO_ENABLED=0 go build -trimpath -ldflags "-s -w" -o "$work/nats/nats-server")
tar -C "$work/nats" -c . |
    podman import --quiet --change 'ENTRYPOINT ["/nats-server"]' - localhost/nats-stand-in:1 > /dev/null

echo "installing PostgreSQL"
debootstrap --variant=minbase --include=postgresql "${DEBIAN_SUITE:-bookworm}" "$work/postgres" > "$work/log" 2>&1 ||
    { tail -n 20 "$work/log" >&2; exit 1; }
install "$here/postgres" "$work/postgres/usr/local/bin/entrypoint"
rm -rf "$work"/postgres/var/{cache/apt,lib/apt/lists,lib/postgresql}/*
tar -C "$work/postgres" --numeric-owner -c . |
    podman import --quiet --change 'ENTRYPOINT ["/usr/local/bin/entrypoint"]' \
        --change 'VOLUME /var/lib/postgresql' --change 'STOPSIGNAL SIGINT' - localhost/postgres-stand-in:1 > /dev/null
echo "done: --postgres-image localhost/postgres-stand-in:1 --nats-image localhost/nats-stand-in:1"
