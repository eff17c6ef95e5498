#!/usr/bin/env bash
# Builds kab as one static program for this machine's architecture, and packs it with its
# licences and a checksum.
# usage: release/build.sh [FOLDER]                  (default: target/dist)
set -euo pipefail
cd "$(dirname "$0")/.."

out=$(realpath -m "${1:-target/dist}")
target=$(rustc --version --verbose | sed -n 's/^host: //p')

release/check-memory.sh

# musl has no NSS modules.
[[ $target == *-musl* ]] || release/check-nss.sh

RUSTFLAGS="-C target-feature=+crt-static" \
    cargo build --profile dist --locked --package kab --target "$target"

name=kab-$target
mkdir -p "$out/$name"
install "${CARGO_TARGET_DIR:-target}/$target/dist/kab" "$out/$name/kab"
cp LICENSE-* README.md "$out/$name/"
tar --directory "$out" --owner 0 --group 0 --sort=name -czf "$out/$name.tar.gz" "$name"
(cd "$out" && sha256sum "$name.tar.gz" > "$name.tar.gz.sha256")
echo "$out/$name.tar.gz"
