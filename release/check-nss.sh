#!/usr/bin/env bash
# Checks that a static program with kab's harness/cli/src/nss.rs, linked against this machine's
# glibc, loads no NSS module. The modules here end the process with status 42 when they are loaded.
# usage: release/check-nss.sh
set -euo pipefail
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

rustc --edition 2024 -C target-feature=+crt-static -o "$work/probe" nss_probe.rs
echo 'void _exit(int); __attribute__((constructor)) void loaded(void) { _exit(42); }' |
    cc -shared -fPIC -x c -o "$work/libnss_trap.so.2" -
# Before glibc 2.34, `files` is a module, too.
cp "$work/libnss_trap.so.2" "$work/libnss_files.so.2"

status() { env -i LD_LIBRARY_PATH="$work" "$work/probe" "$@" && echo 0 || echo $?; }
die() { echo "check-nss.sh: $*" >&2; exit 1; }

for database in hosts passwd; do
    [ "$(status "$database" control)" = 42 ] ||
        die "the control lookup in $database loaded no module, so this check proves nothing here"
    [ "$(status "$database")" = 0 ] ||
        die "a lookup in $database failed or loaded an NSS module; check nss.rs, and use glibc 2.34 or later"
done
