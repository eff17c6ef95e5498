#!/usr/bin/env python3
"""Compares a restore by backup.py with one by the script of b30c9540, on one local cluster.

Usage: benches/restore_vs_earlier.py KAB [COUNT]    (default: 10000 orders of 1 kB, of which a tenth have an owner)

Each script restores the same orders into a group of its own, with the backup's account. They run in turns of half a second,
so that other work on the machine slows both alike. The time of a script is the sum of its turns.
"""

import gzip
import json
import os
import re
import select
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
SCRIPTS = {"earlier": ROOT / "harness/cli/tests/b30c9540/backup.py", "current": ROOT / "scenarios/design-backup/backup.py"}
TURN_SECONDS = 0.5
MAX_RATIO = 1.2


def kubectl(*arguments: str, text: str = "") -> str:
    return subprocess.check_output(["kubectl", *arguments], input=text, text=True)


def order(api_version: str, index: int) -> dict[str, Any]:
    name = f"order-{index}"
    writer = {"manager": "shop", "operation": "Update", "apiVersion": api_version, "time": "2026-01-01T00:00:00Z", "fieldsType": "FieldsV1"}
    metadata = {"name": name, "namespace": "default", "uid": f"{index:036}", "generation": 1, "managedFields": [writer]}
    if index % 10 == 1:
        metadata["ownerReferences"] = [{"apiVersion": api_version, "kind": "Order", "name": f"order-{index - 1}", "uid": f"{index - 1:036}"}]
    spec = {"number": name, "customer": "customer", "quantity": 1, "note": "x" * 700}
    item = {"apiVersion": api_version, "kind": "Order", "metadata": metadata, "spec": spec, "status": {"phase": "Shipped"}}
    return {"path": f"/apis/{api_version}/namespaces/default/orders/{name}", "object": item}


def prepare(name: str, count: int, folder: Path) -> list[str]:
    """Returns the command of the restore."""
    for manifest in ("design/crd.yaml", "design-backup/account.yaml"):
        kubectl("apply", "--filename=-", text=(ROOT / "scenarios" / manifest).read_text().replace("shop", name))
    kubectl("wait", "--for=condition=Established", f"crd/orders.{name}.example.com")
    kubectl("get", f"orders.{name}.example.com")
    api_version = f"{name}.example.com/v1"
    with gzip.open(folder / name, "wt") as lines:
        lines.writelines(json.dumps(order(api_version, index)) + "\n" for index in range(count))
        lines.write(json.dumps({"count": count}) + "\n")
    return [sys.executable, str(SCRIPTS[name]), "restore", api_version, str(folder / name), f"--as=system:serviceaccount:{name}-backup:backup"]


def count_requests(name: str) -> float:
    pattern = rf'^apiserver_request_total\{{.*group="{name}.example.com",resource="orders".* (\S+)$'
    return sum(map(float, re.findall(pattern, kubectl("get", "--raw=/metrics"), re.MULTILINE)))


def run_in_turns(commands: dict[str, list[str]], cleanup: ExitStack) -> dict[str, list[float]]:
    """Returns the seconds, the MiB and the CPU seconds of each command."""
    processes: dict[str, subprocess.Popen[bytes]] = {}
    seconds = dict.fromkeys(commands, 0.0)
    results: dict[str, list[float]] = {}
    while running := [name for name in commands if name not in results]:
        for name in running:
            start = time.monotonic()
            if name not in processes:
                processes[name] = subprocess.Popen(commands[name], stdout=subprocess.PIPE)
                cleanup.callback(processes[name].kill)
            process = processes[name]
            os.kill(process.pid, signal.SIGCONT)
            # The script writes nothing to this pipe, which closes at its exit.
            has_ended = process.stdout and select.select([process.stdout], [], [], TURN_SECONDS)[0]
            seconds[name] += time.monotonic() - start
            if not has_ended:
                os.kill(process.pid, signal.SIGSTOP)
                continue
            _, status, usage = os.wait4(process.pid, 0)
            if status != 0:
                sys.exit(f"the {name} script failed; its message is above")
            results[name] = [seconds[name], usage.ru_maxrss / 1024, usage.ru_utime + usage.ru_stime]
    return results


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    kab = sys.argv[1]
    count = int(sys.argv[2]) if len(sys.argv) == 3 else 10_000
    with tempfile.TemporaryDirectory() as folder, ExitStack() as cleanup:
        os.environ.update(KAB_STATE=f"{folder}/state", KUBECACHEDIR=f"{folder}/cache")
        os.environ["KUBECONFIG"] = subprocess.check_output([kab, "up"], text=True).strip()
        cleanup.callback(subprocess.call, [kab, "down"])
        results = run_in_turns({name: prepare(name, count, Path(folder)) for name in SCRIPTS}, cleanup)
        earlier, current = ([*results[name], count_requests(name)] for name in SCRIPTS)
    print(f"| {count:,} orders | earlier | current | ratio |\n|---|---:|---:|---:|")
    for title, before, now in zip(("time (s)", "peak memory (RSS, MiB)", "CPU time of the script (s)", "requests for orders"), earlier, current):
        print(f"| {title} | {round(before, 1):,g} | {round(now, 1):,g} | {now / before:.2f} |")
    if any(now > MAX_RATIO * before for before, now in zip(earlier[:2], current)):
        sys.exit(f"the current script needs more than {MAX_RATIO} times the time or memory of the earlier one")


if __name__ == "__main__":
    main()
