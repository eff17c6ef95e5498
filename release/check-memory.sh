#!/usr/bin/env bash
# Fails if the compiler would be killed for lack of memory, as in the default virtual machine of colima or Podman.
# usage: release/check-memory.sh [ROOT]     (tests name another folder with proc/ and sys/)
set -euo pipefail
root=${1:-}

mib=$(awk '/^(MemTotal|SwapTotal):/ { kib += $2 } END { print int(kib / 1024) }' "$root/proc/meminfo")
for file in "$root"/sys/fs/cgroup/{memory.max,memory/memory.limit_in_bytes}; do
    limit=$(cat "$file" 2> /dev/null || true)
    if [[ $limit =~ ^[0-9]+$ ]] && ((limit >> 20 < mib)); then mib=$((limit >> 20)); fi
done

# The kernel keeps a part of the 6 GiB for itself.
((mib < 5500)) || exit 0
cat >&2 << EOF
This machine has $mib MiB of memory, but building kab and running suite:quick need 6 GiB. Give the virtual machine more:
  colima:          colima stop && colima start --memory 6
  Podman:          podman machine stop && podman machine set --memory 6144 && podman machine start
  Docker Desktop:  Settings, Resources
EOF
# Two compilers of 1.5 GiB each run at the same time.
((mib >= 3072))
