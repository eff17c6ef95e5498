#!/usr/bin/env python3
"""Compares `kab inspect` with `kubectl get -A -o json` of the same kinds, on one local cluster.

Usage: benches/inspect_vs_kubectl.py KAB [COUNT...]    (default: 10000 100000; KUBECTL names another kubectl)

Use a release build and an idle machine. Each command runs three times, in turns; the table has the
median time and the highest peak memory (RSS). `kab inspect` with its defaults runs once.
"""

import base64
import http.client
import json
import os
import re
import shutil
import ssl
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROUNDS = 3
WRITERS = 16
NAMESPACES = 10
GROUP = "bench.example.com"
UNLIMITED = ["--max-objects", "0", "--list-rate", "0", "--observe", "0s"]

# The path and the body of a POST.
Request = tuple[str, dict[str, object]]
# Seconds, and peak memory in MiB.
Usage = tuple[float, float]


class Cluster:
    """Sends requests as the administrator of a kubeconfig from `kab up`."""

    def __init__(self, kubeconfig: str, folder: Path) -> None:
        config = json.loads(Path(kubeconfig).read_text())
        cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
        identity = folder / "identity.pem"
        identity.write_bytes(b"".join(base64.b64decode(data) for data in user.values()))
        authority = base64.b64decode(cluster["certificate-authority-data"]).decode()
        self.tls = ssl.create_default_context(cadata=authority)
        self.tls.load_cert_chain(identity)
        self.address = cluster["server"].removeprefix("https://")

    def create(self, requests: Iterable[Request]) -> None:
        connection = http.client.HTTPSConnection(self.address, context=self.tls)
        for path, body in requests:
            connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
            response = connection.getresponse()
            text = response.read()
            if response.status != 201:
                sys.exit(f"POST {path} returned {response.status}: {text[:300]!r}")


def definitions() -> Iterator[Request]:
    for index in range(NAMESPACES):
        yield "/api/v1/namespaces", {"metadata": {"name": f"tenant-{index}"}}
    spec = {"type": "object", "properties": {"user": {"type": "string"}, "text": {"type": "string"}}}
    schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}
    yield "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
        "metadata": {"name": f"logins.{GROUP}"},
        "spec": {
            "group": GROUP,
            "scope": "Namespaced",
            "names": {"plural": "logins", "kind": "Login"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
        },
    }


def login(index: int) -> Request:
    return f"/apis/{GROUP}/v1/namespaces/tenant-{index % NAMESPACES}/logins", {
        "apiVersion": f"{GROUP}/v1",
        "kind": "Login",
        "metadata": {"name": f"login-{index}"},
        "spec": {"user": f"user-{index}", "text": "x" * 200},
    }


def measure(command: list[str], env: dict[str, str], folder: Path, exit_codes: tuple[int, ...]) -> Usage:
    """GNU time starts the command, because a child of this process would inherit its peak memory."""
    usage, start = folder / "usage", time.monotonic()
    timed = ["time", "--quiet", "--format=%M", f"--output={usage}", *command]
    result = subprocess.run(timed, env=env, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, check=False)
    if result.returncode not in exit_codes:
        sys.exit(f"{command} exited with {result.returncode}: {result.stderr}")
    return time.monotonic() - start, int(usage.read_text()) / 1024


def summary(runs: list[Usage]) -> Usage:
    return statistics.median(run[0] for run in runs), max(run[1] for run in runs)


def compare(kab: str, kubectl: str, count: int, env: dict[str, str], folder: Path) -> float:
    """Prints the rows for `count` objects, and returns the peak memory of kab."""

    def inspect(options: list[str]) -> Usage:
        out = folder / "out"
        # 3 means that kab omitted something: the watches, or objects after a sample.
        result = measure([kab, "inspect", "--context", "kab", "--out", str(out), *options], env, folder, (0, 3))
        kinds = json.loads((out / "inspection.json").read_text())["storage"]["kinds"]
        logins = next(kind for kind in kinds if kind["name"] == f"logins.{GROUP}")
        if options and (logins["objects"], logins["isEstimate"]) != (count, False):
            sys.exit(f"kab did not read all {count} objects: {logins}")
        shutil.rmtree(out)
        return result

    role = subprocess.check_output([kab, "inspect", "--print-role"], text=True)
    built_in = re.findall(r"resources: \[(.*)\], verbs: \[list\]", role.split("owner references")[1])
    kinds = ",".join([f"logins.{GROUP}", "customresourcedefinitions", *built_in]).replace(" ", "")
    get = [kubectl, "get", kinds, "-A", "-o", "json", f"--cache-dir={folder / 'cache'}"]
    rounds = [(inspect(UNLIMITED), measure(get, env, folder, (0,))) for _ in range(ROUNDS)]
    ours, theirs = summary([pair[0] for pair in rounds]), summary([pair[1] for pair in rounds])
    rows = {"kubectl get -A -o json": theirs, "kab inspect, unlimited": ours, "kab inspect": inspect([])}
    for name, (seconds, memory) in rows.items():
        ratios = f"{seconds / theirs[0]:.2f} | {memory / theirs[1]:.2f}"
        print(f"| {count:,} | {name} | {seconds:.2f} s | {memory:.0f} MiB | {ratios} |", flush=True)
    return ours[1]


def main() -> None:
    kubectl = shutil.which(os.environ.get("KUBECTL", "kubectl"))
    if len(sys.argv) < 2 or not kubectl or not shutil.which("time"):
        sys.exit(f"{__doc__}\nIt needs kubectl and GNU time.")
    kab, counts = sys.argv[1], sorted(map(int, sys.argv[2:])) or [10_000, 100_000]
    # In memory, etcd does not wait for the disk while it stores the objects.
    with tempfile.TemporaryDirectory(dir="/dev/shm" if shutil.disk_usage("/dev/shm").free > 1 << 30 else None) as name:
        folder = Path(name)
        env = {**os.environ, "KAB_STATE": str(folder / "state")}
        env["KUBECONFIG"] = subprocess.check_output([kab, "up"], env=env, text=True).strip()
        try:
            cluster, created, memory = Cluster(env["KUBECONFIG"], folder), 0, []
            cluster.create(definitions())
            wait = [kubectl, "wait", "--for=condition=Established", f"crd/logins.{GROUP}"]
            subprocess.run([*wait, f"--cache-dir={folder / 'cache'}"], env=env, check=True, stdout=sys.stderr)
            print("| objects | command | time | peak memory | time / kubectl | memory / kubectl |")
            print("|---:|---|---:|---:|---:|---:|")
            for count in counts:
                shares = (map(login, range(created + writer, count, WRITERS)) for writer in range(WRITERS))
                with ThreadPoolExecutor(WRITERS) as pool:
                    list(pool.map(cluster.create, shares))
                created = count
                memory.append(compare(kab, kubectl, count, env, folder))
            print(f"\nkab's memory at {counts[-1]:,} / at {counts[0]:,} objects: {memory[-1] / memory[0]:.2f}")
        finally:
            subprocess.run([kab, "down"], env=env, check=False)


if __name__ == "__main__":
    main()
