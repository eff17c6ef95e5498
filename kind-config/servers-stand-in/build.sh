#!/bin/bash
# Builds stand-ins for the official images of PostgreSQL and NATS, to test `--servers containers`
# without a registry. The servers are real: this machine's PostgreSQL, and the broker's Go module.
# usage: build.sh                             (as root; needs Go, podman and Debian's `postgresql`)
set -euo pipefail

here=$(dirname "$(realpath "$0")")
[ -d /usr/lib/postgresql ] || { echo "PostgreSQL is missing; run: apt-get install postgresql" >&2; exit 1; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# import NAME ENTRYPOINT PORT: the folder NAME as an image. The same files give the same layer.
import() {
    tar -C "$work/$1" --numeric-owner --sort=name --mtime=@0 -c . |
        podman import --quiet --change "ENTRYPOINT [\"$2\"]" --change "EXPOSE $3" \
            --change 'STOPSIGNAL SIGINT' - "localhost/$1-stand-in:1" > /dev/null
}

mkdir "$work/nats"
(cd "$here/../../harness/lab/broker" &&
    CGO_ENABLED=0 go build -trimpath -gcflags=all=-dwarf=false -buildvcs=false -ldflags "-s -w" -o "$work/nats/nats-server")
import nats /nats-server 4222

root=$work/postgres
version=$(ls /usr/lib/postgresql | sort -V | tail -n 1)
programs=(/bin/{bash,sh} /usr/bin/{chown,id,locale,mkdir,setpriv}
    /usr/lib/postgresql/"$version"/{bin/{createdb,initdb,pg_ctl,postgres},lib/{dict_snowball,plpgsql}.so})
mapfile -t libraries < <(ldd "${programs[@]}" | sed -nE 's/^\s+(.* => )?(\/\S+) .*/\2/p' | sort -u)
mkdir -p "$root/etc"
mkdir -m 1777 "$root/tmp"
cp -rL --parents "${programs[@]}" "${libraries[@]}" /usr/share/{postgresql/"$version",zoneinfo/UTC} "$root"
# Some libraries can lie outside the loader's default folders, such as those of a newer GCC.
dirname "${libraries[@]}" | sort -u > "$root/etc/ld.so.conf"
ldconfig -r "$root"
printf 'root:x:0:0::/:/bin/sh\npostgres:x:999:999::/:/bin/sh\n' > "$root/etc/passwd"
printf 'root:x:0:\npostgres:x:999:\n' > "$root/etc/group"
install "$here/postgres" "$root/entrypoint"
import postgres /entrypoint 5432
echo "done: --postgres-image localhost/postgres-stand-in:1 --nats-image localhost/nats-stand-in:1"
