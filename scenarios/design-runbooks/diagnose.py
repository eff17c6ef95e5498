#!/usr/bin/env python3
"""Finds the kind that exhausts the API server's memory, or that has filled etcd.

The script only reads, and prints no content of any object. It continues across crashes, and Ctrl+C prints what it has found so far.
It exits with 0 if a cause stands out, with 3 if none does, and with 1 if it cannot read the cluster.
docs/oom-killed.md and docs/etcd-full.md have the remedies. Further options, such as --context, go to kubectl.
"""

import argparse
import base64
import http.client
import json
import re
import socket
import string
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass, field
from datetime import datetime
from itertools import pairwise
from typing import Any, NamedTuple

Object = dict[str, Any]

MB = 1_000_000
NO_CAUSE = 3
ROWS = 6
READERS = 6
REQUEST_SECONDS = 15
# A kubelet waits up to five minutes before it restarts a container.
OUTAGE_SECONDS = 420
MAX_ERRORS = 3
MIN_SAMPLES = 4
MAX_SAMPLES = 80
SAMPLING_SECONDS = 120
MIN_CHANGES = 50
MAX_BYTES_PER_KIND = 30 * MB
# etcd keeps old versions for up to this long.
HISTORY_SECONDS = 600
# Loads within this time count as simultaneous.
BURST_SECONDS = 3
# Kubernetes' own controllers and the watch cache account for up to half of these.
STORM_CLIENTS = 10
# The API server keeps a custom resource as nested maps, which need about this much for each value.
BYTES_PER_VALUE = 100
WRITE_VERBS = ("POST", "PUT", "PATCH", "APPLY")

stopped = threading.Event()


class Failure(Exception):
    pass


class Rejected(Failure):
    def __init__(self, status: int) -> None:
        super().__init__(f"status {status}")
        self.status = status


def printable(text: str) -> str:
    """Clients choose the names of their field managers."""
    return re.sub(r"[^ -~]", "?", text)


def log(message: str) -> None:
    print(printable(message), file=sys.stderr)


class Api:
    def __init__(self, socket_path: str) -> None:
        self.socket_path = socket_path
        self.last_response = time.monotonic()
        self.last_notice = time.monotonic()

    @contextmanager
    def open(self, path: str, timeout: float = REQUEST_SECONDS) -> Iterator[http.client.HTTPResponse]:
        with closing(http.client.HTTPConnection("localhost")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(timeout)
            connection.sock.connect(self.socket_path)
            connection.request("GET", path, headers={"Accept": "application/json", "User-Agent": "diagnose.py"})
            yield connection.getresponse()

    def get(self, path: str) -> Object:
        """Waits while the API server is down or overloaded. A server that is starting can return 403 or 404, too."""
        errors = 0
        started = time.monotonic()
        problem = "interrupted"
        while not stopped.is_set():
            try:
                with self.open(path) as response:
                    body = response.read()
                if response.status == 200:
                    self.last_response = time.monotonic()
                    return dict(json.loads(body))
                # Other responses are from the proxy or from a load balancer.
                is_from_server = body.startswith(b"{")
                is_final = response.status in (401, 403, 404) or (is_from_server and response.status not in (429, 503, 504))
                errors += is_final
                if errors >= MAX_ERRORS or response.status == 410:
                    raise Rejected(response.status)
                problem = f"status {response.status}" if is_from_server else body[:200].decode(errors="replace").strip()
            except (OSError, ValueError, http.client.HTTPException) as error:
                problem = type(error).__name__
            self.check_patience(started, problem)
            stopped.wait(1 if errors else 0.25)
        raise Failure(problem)

    def check_patience(self, started: float, problem: str) -> None:
        now = time.monotonic()
        if now - started > OUTAGE_SECONDS:
            if now - self.last_response > OUTAGE_SECONDS:
                stopped.set()
            raise Failure(problem)
        if now - max(self.last_notice, started) > 10:
            self.last_notice = now
            log(f"waiting for the API server: {problem}")


@contextmanager
def connect(kubectl_options: list[str]) -> Iterator[Api]:
    """kubectl proxy authenticates the requests, and rejects any write. It ends, and its folder is removed, even if this script is killed."""
    folder = tempfile.mkdtemp(prefix="diagnose-")
    until_input_closes = 'folder=$1; shift; "$@" 2> "$folder/log" & exec >&-; read -r _; kill $! 2> /dev/null; rm -rf -- "$folder"'
    proxy = ["kubectl", "proxy", f"--unix-socket={folder}/api", "--append-server-path", "--reject-methods=^(POST|PUT|PATCH|DELETE)$", *kubectl_options]
    with subprocess.Popen(["sh", "-c", until_input_closes, "sh", folder, *proxy], stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True) as shell:
        if not (shell.stdout and shell.stdout.readline()):
            with open(f"{folder}/log", errors="replace") as messages:
                raise Failure(f"kubectl proxy did not start: {messages.read().strip()}")
        yield Api(f"{folder}/api")


class Name(NamedTuple):
    group: str
    plural: str

    def __str__(self) -> str:
        return f"{self.plural}.{self.group}".removesuffix(".")


EVENTS = Name("", "events")
# The API server watches these kinds itself, such as for its checks of tokens, and so keeps a second copy. Its other such kinds stay small.
CACHED_TWICE = {
    *(Name("", plural) for plural in ("limitranges", "namespaces", "nodes", "pods", "resourcequotas", "secrets", "serviceaccounts", "services")),
    *(Name("rbac.authorization.k8s.io", plural) for plural in ("clusterrolebindings", "clusterroles", "rolebindings", "roles")),
    Name("apiextensions.k8s.io", "customresourcedefinitions"),
    Name("discovery.k8s.io", "endpointslices"),
    Name("resource.k8s.io", "resourceclaims"),
}


def canonical(group: str, plural: str) -> Name:
    """Two groups serve the same Events."""
    return EVENTS if (group, plural) == ("events.k8s.io", "events") else Name(group, plural)


class Sample(NamedTuple):
    key: str  # NAMESPACE/NAME, by which etcd sorts the objects.
    remaining: int  # The number of objects after this one.
    size: int
    values: int
    writer: str


@dataclass
class Kind:
    name: Name
    path: str
    is_custom: bool
    samples: list[Sample] = field(default_factory=list)
    problem: str = "interrupted"
    stored_mean: float = 0  # The API server's own estimate, which it lacks for Events and after a start.
    old_bytes: float = 0
    old_writers: Counter[str] = field(default_factory=Counter)
    has_history: bool = False

    @property
    def count(self) -> int:
        return self.samples[0].remaining + 1 if self.samples else 0

    def weighted(self) -> Iterator[tuple[Sample, float]]:
        """Each sample stands for itself, and for half of the objects up to each neighbour."""
        for sample in self.samples:
            yield sample, 1
        for before, after in pairwise(self.samples):
            for sample in (before, after):
                yield sample, max(before.remaining - after.remaining - 1, 0) / 2
        if self.samples:
            yield self.samples[-1], self.samples[-1].remaining

    @property
    def size(self) -> float:
        return max(sum(sample.size * weight for sample, weight in self.weighted()), self.stored_mean * self.count)

    @property
    def mean_size(self) -> float:
        return self.size / max(self.count, 1)

    @property
    def heap(self) -> float:
        values = sum(sample.values * weight for sample, weight in self.weighted())
        return self.size + (values * BYTES_PER_VALUE if self.is_custom else 0)

    @property
    def cached_copies(self) -> int:
        if self.name == EVENTS:
            return 0
        return 2 if self.name in CACHED_TWICE else 1

    def writers(self) -> Counter[str]:
        writers: Counter[str] = Counter()
        for sample, weight in self.weighted():
            writers[sample.writer] += round(sample.size * weight)
        return writers


def in_parallel[Input, Output](action: Callable[[Input], Output], inputs: list[Input], readers: int = READERS) -> list[Output]:
    with ThreadPoolExecutor(readers) as pool:
        try:
            return list(pool.map(action, inputs))
        except KeyboardInterrupt:
            stopped.set()
            raise


def find_kinds(api: Api) -> list[Kind]:
    """Returns each served kind once. The built-in ones come first, because a request for a custom one makes the server load it."""
    services = api.get("/apis/apiregistration.k8s.io/v1/apiservices")["items"]
    roots = []
    for service in sorted(services, key=lambda service: -service["spec"]["versionPriority"]):
        group = service["spec"].get("group", "")
        # An aggregated API has its own memory and storage.
        if service["spec"].get("service"):
            continue
        root = f"/apis/{group}/{service['spec']['version']}" if group else "/api/v1"
        labels = service["metadata"].get("labels", {})
        is_custom = labels.get("kube-aggregator.kubernetes.io/automanaged") != "onstart"
        roots.append((group, root, is_custom))

    def discover(root: str) -> list[Object]:
        try:
            return list(api.get(root)["resources"])
        except Rejected as rejection:
            log(f"WARNING: the kinds of {root} are left out: {rejection}")
            return []

    kinds: dict[Name, Kind] = {}
    for (group, root, is_custom), resources in zip(roots, in_parallel(discover, [root for _, root, _ in roots])):
        for resource in resources:
            name = Name(group, resource["name"])
            if "watch" in resource["verbs"] and name == canonical(*name):
                kinds.setdefault(name, Kind(name, f"{root}/{name.plural}", is_custom))
    return sorted(kinds.values(), key=lambda kind: kind.is_custom)


def writer_of(item: Object) -> str:
    entries = item["metadata"].get("managedFields") or [{}]
    latest = max(entries, key=lambda entry: entry.get("time") or "")
    return f"namespace {item['metadata'].get('namespace', '(none)')}, field manager {latest.get('manager', '(none)')[:60]}"


def count_values(item: Object) -> int:
    """Leaves out the metadata, which the API server keeps more compactly."""
    count = 0
    pending = [value for key, value in item.items() if key != "metadata"]
    while pending:
        value = pending.pop()
        count += 1
        if isinstance(value, (dict, list)):
            pending += value.values() if isinstance(value, dict) else value
    return count


def read_sample(api: Api, kind: Kind, start: str) -> Sample | None:
    """Returns the first object at or after the key `start`. A continue token with a negative version reads the current state."""
    token = json.dumps({"v": "meta.k8s.io/v1", "rv": -1, "start": start}).encode()
    position = f"&continue={base64.urlsafe_b64encode(token).decode().rstrip('=')}" if start else ""
    page = api.get(f"{kind.path}?limit=1{position}")
    if not page["items"]:
        return None
    item = page["items"][0]
    key = f"{item['metadata'].get('namespace', '')}/{item['metadata']['name']}".removeprefix("/")
    size = len(json.dumps(item, ensure_ascii=False, separators=(",", ":")).encode(errors="replace"))
    if kind.name == Name("", "secrets"):
        # etcd stores the data without base64.
        size -= sum(map(len, item.get("data", {}).values())) // 4
    return Sample(key, page["metadata"].get("remainingItemCount", 0), size, count_values(item), writer_of(item))


def keys_between(low: str, high: str) -> list[str]:
    """Returns places to look at, in their order: the next key, and each start of `low` with a higher last character."""
    keys = {low[:length] + last for length in range(len(low)) for last in f"-{string.digits}{string.ascii_lowercase}~"}
    return sorted(key for key in keys | {f"{low}\0"} if low < key < high)


def count_objects(api: Api, kind: Kind) -> None:
    first = read_sample(api, kind, "")
    kind.samples = [first] if first else []
    kind.problem = ""


def add_samples(api: Api, kind: Kind, deadline: float) -> None:
    """The first objects can be unlike the others, and all of them may not fit into memory. So this spreads its samples over all keys."""
    max_requests = min(MIN_SAMPLES + kind.count // 8, MAX_SAMPLES)
    end = Sample("\U0010ffff", -1, 0, 0, "")
    requests = 0

    def uncertainty(gap: tuple[Sample, Sample]) -> float:
        low, high = gap
        return (low.remaining - high.remaining - 1) * (abs(low.size - high.size) + kind.mean_size)

    while kind.samples and requests < max_requests and sum(sample.size for sample in kind.samples) < MAX_BYTES_PER_KIND:
        low, high = max(pairwise([*kind.samples, end]), key=uncertainty)
        width = low.remaining - high.remaining
        keys = keys_between(low.key, high.key)
        if width <= 1 or not keys:
            return
        # A binary search for an object near the middle of the gap.
        while keys:
            if time.monotonic() > deadline:
                kind.problem = f"only {len(kind.samples)} of {kind.count} objects sampled"
                return
            middle = len(keys) // 2
            sample = read_sample(api, kind, keys[middle]) or end
            requests += 1
            if low.key < sample.key < high.key:
                kind.samples = sorted({known.key: known for known in [*kind.samples, sample]}.values())
            share = (low.remaining - sample.remaining) / width
            if 0.25 <= share <= 0.75:
                break
            keys = keys[middle + 1 :] if share < 0.25 else keys[:middle]


def oldest_revision(api: Api, newest: int) -> int:
    """Returns the oldest revision that etcd has not compacted."""
    low = 1
    high = newest
    while low < high:
        middle = (low + high) // 2
        try:
            api.get(f"/api/v1/namespaces?limit=1&resourceVersionMatch=Exact&resourceVersion={middle}")
            high = middle
        except Rejected as rejection:
            if rejection.status != 410:
                raise
            low = middle + 1
    return low


@dataclass
class History:
    revisions: list[int] = field(default_factory=list)
    old_bytes: Counter[str] = field(default_factory=Counter)  # By writer. Each update or delete leaves an old version.
    is_cut: bool = False
    error: str = ""


def read_history(api: Api, kind: Kind, start: int) -> History:
    """Watches the kind from a revision on, until no change has come for two seconds."""
    history = History()
    read = 0
    with suppress(TimeoutError), api.open(f"{kind.path}?watch=1&resourceVersion={start}&timeoutSeconds={REQUEST_SECONDS}", timeout=2) as response:
        if response.status != 200:
            return History(error=f"status {response.status}")
        for line in response:
            event = json.loads(line)
            if event["type"] == "ERROR":
                return History(error=event["object"].get("message") or "unknown")
            history.revisions.append(int(event["object"]["metadata"]["resourceVersion"]))
            if event["type"] != "ADDED":
                history.old_bytes[writer_of(event["object"])] += len(line)
            read += len(line)
            if read > MAX_BYTES_PER_KIND:
                history.is_cut = True
                break
    return history


def measure_history(api: Api, kind: Kind, oldest: int, newest: int) -> None:
    """A full etcd accepts no write, so its last changes are those that filled it. Each API server has them, whichever received the requests."""
    start = oldest
    try:
        history = read_history(api, kind, start)
        # The watch cache has only the latest changes, and the error says from where.
        if cached := re.search(r"too old resource version: \d+ \((\d+)\)", history.error):
            start = int(cached[1])
            history = read_history(api, kind, start)
    except (OSError, ValueError, http.client.HTTPException):
        return
    seen = newest - start
    total = newest - oldest
    if history.is_cut:
        seen = history.revisions[-1] - history.revisions[0] + 1
        if start == oldest:
            total = newest - history.revisions[0] + 1
    # Too few changes say nothing about the others, as after a restart of the API server.
    kind.has_history = not history.error and (history.is_cut or len(history.revisions) >= MIN_CHANGES or seen >= total / 2)
    if kind.has_history:
        kind.old_writers = history.old_bytes
        kind.old_bytes = history.old_bytes.total() * total / max(seen, 1)


class Reading(NamedTuple):
    """The metrics of one API server."""

    time: float
    totals: dict[str, float]
    by_kind: dict[str, dict[Name, float]]


METRIC = re.compile(
    r"^(process_start_time_seconds|process_resident_memory_bytes|apiserver_(?:storage_size_bytes|request_total|request_duration_seconds_(?:sum|count)|resource_objects|resource_size_estimate_bytes"
    r"|init_events_total|(?:storage|cache)_list_returned_objects_total))(?:\{(.*)\})? (\S+)",
    re.MULTILINE,
)


def parse_metrics(text: str) -> Reading:
    reading = Reading(time.monotonic(), defaultdict(float), defaultdict(lambda: defaultdict(float)))
    for metric, label_text, number in METRIC.findall(text):
        labels = dict(re.findall(r'(\w+)="([^"]*)"', label_text))
        value = float(number)
        if "resource" not in labels:
            reading.totals[metric] = max(reading.totals[metric], value)
            continue
        name = canonical(labels.get("group", ""), labels["resource"])
        if metric == "apiserver_request_total":
            is_load = labels["verb"] in ("LIST", "WATCH") and labels["scope"] != "resource"
            reading.by_kind["loads"][name] += value * is_load
            reading.by_kind["rejected loads"][name] += value * (is_load and labels["code"] == "429")
            reading.by_kind["writes"][name] += value * (labels["verb"] in WRITE_VERBS and not labels.get("dry_run"))
        elif metric.startswith("apiserver_request_duration_"):
            is_list = labels["verb"] == "LIST" and labels["scope"] != "resource"
            reading.by_kind["list seconds" if metric.endswith("_sum") else "lists"][name] += value * is_list
        elif metric.startswith("apiserver_resource_"):
            reading.by_kind[metric][name] = value
        elif metric != "apiserver_cache_list_returned_objects_total" or 'storage="watchcache"' not in text:
            # These count a load when it starts. From Kubernetes 1.37 on, the metric of the storage includes that of the cache.
            reading.by_kind["sent objects"][name] += value
    return reading


class Metrics:
    """Each reading has a new connection, so that a load balancer can send it to another API server."""

    def __init__(self, kubectl_options: list[str], servers: list[str]) -> None:
        self.command = ["kubectl", "get", "--raw=/metrics", f"--request-timeout={REQUEST_SECONDS}s", *kubectl_options]
        self.servers = servers
        self.processes: dict[float, list[Reading]] = defaultdict(list)  # By their start time.
        self.first_attempt = time.time()
        self.problem = ""

    def observe(self, server: str, is_over: threading.Event) -> None:
        options = [f"--server={server}", "--tls-server-name=kubernetes"] if server else []
        while not is_over.is_set():
            result = subprocess.run(self.command + options, capture_output=True, encoding="utf-8", errors="replace", check=False, start_new_session=True)
            reading = parse_metrics(result.stdout)
            if not result.returncode and reading.totals["process_start_time_seconds"]:
                self.processes[reading.totals["process_start_time_seconds"]].append(reading)
            else:
                self.problem = result.stderr.strip()[-200:]
            is_over.wait(0.5)

    @contextmanager
    def observing(self) -> Iterator[None]:
        is_over = threading.Event()
        with ThreadPoolExecutor(len(self.servers) + 1) as pool:
            observers = [pool.submit(self.observe, server, is_over) for server in self.servers or [""]]
            try:
                yield
            finally:
                is_over.set()
            for observer in observers:
                observer.result()

    def readings(self) -> list[Reading]:
        return [reading for process in self.processes.values() for reading in process]

    def highest(self, metric: str) -> float:
        return max((reading.totals[metric] for reading in self.readings()), default=0)

    def restarts(self) -> int:
        return sum(start > self.first_attempt for start in self.processes)

    def stored_mean(self, name: Name) -> float:
        for reading in sorted(self.readings(), key=lambda reading: -reading.time):
            size, count = (reading.by_kind[f"apiserver_resource_{metric}"][name] for metric in ("size_estimate_bytes", "objects"))
            if size > 0 and count > 0:
                return size / count
        return 0

    def rate(self, counter: str, name: Name) -> float:
        """Returns the increase per second, summed over the API servers."""
        increase = 0.0
        for start, readings in self.processes.items():
            before = 0 if start > self.first_attempt else readings[0].by_kind[counter][name]
            increase += readings[-1].by_kind[counter][name] - before
        times = [reading.time for reading in self.readings()]
        return increase / max(max(times) - min(times), 1) if times else 0

    def running_lists(self, name: Name, count: int) -> float:
        """Returns how many LISTs of all objects ran at once in the busiest API server, on average. A LIST of a part counts as that part."""
        highest = 0.0
        for first, *_, last in (readings for readings in self.processes.values() if len(readings) > 1):
            seconds, lists, objects = (last.by_kind[counter][name] - first.by_kind[counter][name] for counter in ("list seconds", "lists", "sent objects"))
            part = min(objects / max(lists * count, 1), 1)
            highest = max(highest, part * seconds / max(last.time - first.time, BURST_SECONDS))
        return highest

    def burst(self, counter: str, name: Name) -> float:
        """Returns the highest increase in one API server within BURST_SECONDS. A busy server delays its metrics, so two readings can be further apart."""
        highest = 0.0
        for start, readings in self.processes.items():
            points = [(reading.time, reading.by_kind[counter][name]) for reading in readings]
            if start > self.first_attempt:
                points.insert(0, (points[0][0] - BURST_SECONDS, 0))
            for index, (begin, before) in enumerate(points[:-1]):
                within = [value for at, value in points[index + 2 :] if at - begin <= BURST_SECONDS]
                highest = max(highest, max(within, default=points[index + 1][1]) - before)
        return highest


def count_servers(api: Api) -> int:
    """Each API server renews a Lease, and that of a removed one stays for an hour."""
    with suppress(Failure):
        leases = api.get("/apis/coordination.k8s.io/v1/namespaces/kube-system/leases?labelSelector=apiserver.kubernetes.io/identity%3Dkube-apiserver")
        renewals = [datetime.fromisoformat(lease["spec"]["renewTime"]) for lease in leases["items"]]
        return sum((max(renewals) - renewal).total_seconds() < OUTAGE_SECONDS for renewal in renewals)
    return 0


def for_each(kinds: list[Kind], action: Callable[[Kind], None], readers: int = READERS) -> None:
    def attempt(kind: Kind) -> None:
        try:
            if not stopped.is_set():
                action(kind)
        except Failure as failure:
            kind.problem = str(failure)

    in_parallel(attempt, kinds, readers)


def print_table(headings: list[str], rows: list[tuple[Kind, list[float]]]) -> None:
    width = max((len(str(kind.name)) for kind, _ in rows), default=0)
    print(f"{'KIND':{width}}{'OBJECTS':>10}{'MB':>10}" + "".join(f"{heading:>{len(heading) + 3}}" for heading in headings))
    for kind, numbers in rows:
        cells = "".join(f"{number:>{len(heading) + 3}.1f}" for heading, number in zip(headings, numbers))
        print(f"{kind.name!s:{width}}{kind.count:>10}{kind.size / MB:>10.1f}{cells}")
    print()


def print_cause(cause: str, kind: Kind, writers: Counter[str]) -> None:
    print(f"Cause: {cause}: {kind.name}")
    print(f"  group={kind.name.group} plural={kind.name.plural}")
    for writer, size in writers.most_common(3):
        if size >= writers.total() / 10:
            print(printable(f"  {100 * size / writers.total():.0f} % of the bytes: {writer}"))


def stands_out(weights: list[float], least: float) -> bool:
    """Takes the weights in descending order."""
    return bool(weights) and weights[0] >= least and all(weights[0] >= 2 * weight for weight in weights[1:2])


def report_memory(kinds: list[Kind], metrics: Metrics) -> bool:
    def count_clients(kind: Kind) -> float:
        loading = metrics.burst("sent objects", kind.name) / max(kind.count, 1)
        # Until it has loaded a custom kind, the server rejects its clients, which retry every second or so.
        waiting = metrics.burst("rejected loads", kind.name) / BURST_SECONDS if kind.is_custom else 0
        # A server that lacks CPU time starts few loads, because the earlier ones are still running.
        return max(loading, waiting, metrics.running_lists(kind.name, kind.count))

    clients = {kind.name: count_clients(kind) for kind in kinds}

    def need(kind: Kind) -> float:
        # Go lets the heap grow to twice its live size.
        return kind.heap * (2 * kind.cached_copies + clients[kind.name])

    ranked = sorted(kinds, key=need, reverse=True)
    rows = [(kind, [metrics.rate("loads", kind.name), clients[kind.name], need(kind) / MB]) for kind in ranked[:ROWS]]
    print_table(["LISTS+WATCHES/S", "LOADS AT ONCE", "MEMORY MB (ROUGH)"], rows)
    peak = metrics.highest("process_resident_memory_bytes")
    print(f"The highest reading of an API server's memory was {peak / MB:.0f} MB, and {metrics.restarts()} restarts were seen.")
    if not stands_out([need(kind) for kind in ranked], max(peak / 3, 200 * MB)):
        return False
    top = ranked[0]
    if clients[top.name] >= STORM_CLIENTS:
        print_cause("a watch storm", top, Counter())
    else:
        print_cause("a custom kind is too large" if top.is_custom else "a built-in kind is too large", top, top.writers())
    return True


def report_etcd(kinds: list[Kind], metrics: Metrics) -> bool:
    def old_bytes(kind: Kind) -> float:
        """Without its history, only a client that keeps trying shows what it has written."""
        return kind.old_bytes if kind.has_history else metrics.rate("writes", kind.name) * kind.mean_size * HISTORY_SECONDS

    file = metrics.highest("apiserver_storage_size_bytes")
    current = sum(kind.size for kind in kinds)
    # Old versions can only be in the rest of the file.
    old = {kind.name: min(old_bytes(kind), max(file - current, 0)) for kind in kinds}
    ranked = sorted(kinds, key=lambda kind: kind.size + old[kind.name], reverse=True)
    print_table(["OLD VERSIONS MB", "WRITES/S"], [(kind, [old[kind.name] / MB, metrics.rate("writes", kind.name)]) for kind in ranked[:ROWS]])
    print(f"etcd's file has {file / MB:.1f} MB, and all current objects have {current / MB:.1f} MB.")
    if not file or not stands_out([kind.size + old[kind.name] for kind in ranked], file / 4):
        return False
    top = ranked[0]
    if top.size >= old[top.name]:
        print_cause("too many objects", top, top.writers())
    else:
        print_cause("a loop of updates", top, top.old_writers if top.has_history else top.writers())
    return True


def examine(api: Api, metrics: Metrics, kinds: list[Kind], is_etcd: bool, seconds: float) -> None:
    """Reads the requests first, because the script's own would count, too."""
    log(f"counting the requests for {seconds:.0f} s")
    with metrics.observing():
        api.get("/version")
        time.sleep(seconds)
        kinds += find_kinds(api)
        # In a crash loop, the server may have been down for all that time.
        deadline = time.monotonic() + REQUEST_SECONDS
        while len(metrics.readings()) < 2 and time.monotonic() < deadline:
            time.sleep(0.5)
    log(f"sampling the objects of {len(kinds)} kinds")
    for kind in kinds:
        kind.stored_mean = metrics.stored_mean(kind.name)
    for_each(kinds, lambda kind: count_objects(api, kind))
    # In a crash loop, there may be no time for all kinds, so the most numerous come first.
    deadline = time.monotonic() + SAMPLING_SECONDS
    for_each(sorted(kinds, key=lambda kind: -kind.count), lambda kind: add_samples(api, kind, deadline))
    if is_etcd:
        log("reading the latest changes")
        newest = int(api.get("/api/v1/namespaces?limit=1")["metadata"]["resourceVersion"])
        oldest = oldest_revision(api, newest)
        # Most of these requests only wait.
        for_each(kinds, lambda kind: measure_history(api, kind, oldest, newest), readers=6 * READERS)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("trouble", choices=["memory", "etcd"])
    parser.add_argument("--seconds", type=float, help="count the requests for this long [default: 60 for memory, 15 for etcd]")
    parser.add_argument("--metrics-from", action="append", default=[], metavar="URL", help="read the metrics of this API server; repeat it for each [default: any behind the context's address]")
    args, kubectl_options = parser.parse_known_args()
    is_etcd = args.trouble == "etcd"
    default_seconds = 15 if is_etcd else 60
    # The API server accepts objects with 10,000 levels.
    sys.setrecursionlimit(25_000)
    threading.stack_size(16 << 20)
    metrics = Metrics(kubectl_options, args.metrics_from)
    kinds: list[Kind] = []
    servers = 0
    with connect(kubectl_options) as api, suppress(KeyboardInterrupt):
        examine(api, metrics, kinds, is_etcd, default_seconds if args.seconds is None else max(args.seconds, 0))
        servers = count_servers(api)
    if not any(kind.samples for kind in kinds):
        raise Failure("no kind was read; check the context, and that you are an administrator")
    has_cause = report_etcd(kinds, metrics) if is_etcd else report_memory(kinds, metrics)
    if not has_cause:
        print("No cause stands out, so do not stop an application because of this table.")
    if unread := [f"{kind.name} ({kind.problem})" for kind in kinds if kind.problem]:
        print(printable(f"These {len(unread)} kinds could not be read in full, and can be larger: {', '.join(unread[:20])}"))
    if not metrics.processes:
        print(printable(f"The metrics could not be read, so the requests are unknown: {metrics.problem}"))
    elif len(metrics.processes) < servers:
        print(f"Only {len(metrics.processes)} of {servers} API servers returned their metrics. Add `--metrics-from https://ADDRESS:PORT` for each; `kubectl get endpointslice kubernetes` lists them.")
    return 0 if has_cause else NO_CAUSE


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Rejected as error:
        sys.exit(f"FAILED: the API server returned {error}; check the context, and that you are an administrator")
    except (Failure, OSError) as error:
        sys.exit(printable(f"FAILED: {error}"))
