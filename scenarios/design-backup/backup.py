#!/usr/bin/env python3
"""Exports all kinds of an API group at one resourceVersion, and restores them with their owners, statuses and pending deletes.

If `export` exits with 0, the file has all objects with all their fields. If `restore` exits with 0, each live object of
the export exists, and survives the garbage collector. `export-owned` and `restore-owned` do the same for the Secrets and
other objects that the group's objects own.
This is an example to copy, and docs/backup.md has the procedure. Further options, such as --context and --as, go to kubectl.
"""

import argparse
import base64
import gzip
import hashlib
import http.client
import itertools
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import zlib
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from enum import Enum, auto
from functools import cache
from graphlib import CycleError, TopologicalSorter
from pathlib import Path
from typing import IO, Any, NamedTuple
from urllib.parse import quote

Object = dict[str, Any]
Objects = dict[str, Object]  # By their path in the API.
Versions = dict[str, str]  # The apiVersion in which each kind is read.

MANAGER = "backup.py"
PAGE_SIZE = 500
WRITERS = 8
# A new quota can reject creates for five minutes.
RETRY_SECONDS = 360
MAX_CONFLICTS = 5
RESTORED_METADATA = ("name", "generateName", "namespace", "labels", "annotations", "finalizers")
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
ONLY_METADATA = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"
KEEPS_UNKNOWN = "x-kubernetes-preserve-unknown-fields"
EMBEDDED = "x-kubernetes-embedded-resource"
ANY_VALUE: Object = {KEEPS_UNKNOWN: True}
# design-runbooks/hide.py puts this before the name of a field.
HIDDEN_PREFIX = "hidden-by-runbook-"


class Failure(Exception):
    pass


class Forbidden(Failure):
    pass


class NotFound(Failure):
    pass


class Conflict(Failure):
    pass


class Invalid(Failure):
    pass


class LacksOwners(Failure):
    """All objects exist, so the application may start."""


class Api:
    def __init__(self, socket_path: str) -> None:
        self.socket_path = socket_path
        self.discover = cache(lambda path: self.send("GET", path))

    def send(self, method: str, path: str, body: Any = None, accept: str = "application/json", is_apply: bool = False) -> Any:
        """Repeats only the requests that the server has certainly not carried out."""
        request = f"{method} {path.split('?')[0]}"
        patch_format = "application/apply-patch+yaml" if is_apply else "application/merge-patch+json"
        headers = {"Content-Type": patch_format if method == "PATCH" else "application/json", "Accept": accept, "User-Agent": MANAGER}
        # With escapes and spaces, a large object could exceed the size limit of a request.
        data = None if body is None else json.dumps(body, ensure_ascii=False, separators=(",", ":")).encode()
        for attempt in range(RETRY_SECONDS):
            with closing(http.client.HTTPConnection("localhost")) as connection:
                connection.sock = socket.socket(socket.AF_UNIX)
                connection.sock.settimeout(90)
                connection.sock.connect(self.socket_path)
                try:
                    connection.request(method, path, data, headers)
                    response = connection.getresponse()
                    text = response.read().decode()
                except (ConnectionError, http.client.HTTPException) as error:
                    raise Failure(f"{request}: {error}") from error
            if response.status < 300:
                return json.loads(text)
            status = json.loads(text) if text.startswith("{") else {}
            message = f"{request}: {response.status} {status.get('message', text.strip())}"
            is_quota_busy = (response.status == 403 and "status unknown for quota" in text) or status.get("reason") == "Conflict"
            if response.status != 429 and not (method == "POST" and is_quota_busy):
                break
            if attempt % 60 == 5:
                log(f"still retrying {message}")
            time.sleep(1)
        raise {403: Forbidden, 404: NotFound, 409: Conflict, 422: Invalid}.get(response.status, Failure)(message)

    def versions(self, group: str) -> list[str]:
        if not group:
            return ["v1"]
        return [version["groupVersion"] for found in self.discover("/apis")["groups"] if found["name"] == group for version in found["versions"]]

    def kinds(self, api_version: str) -> dict[str, Object]:
        return {resource["kind"]: resource for resource in self.discover(root_of(api_version))["resources"] if "list" in resource["verbs"]}

    def storage_version(self, api_version: str, kind: str) -> str:
        """Returns nothing if that version is not served. Discovery has only its hash."""
        wanted = self.kinds(api_version)[kind].get("storageVersionHash")
        for version in self.versions(group_of(api_version)):
            if base64.b64encode(hashlib.sha256(f"{version}/{kind}".encode()).digest()[:8]).decode() == wanted:
                return version
        return ""

    def select(self, selection: str) -> Versions:
        """Takes GROUP/VERSION for the kinds of that version, or GROUP for all kinds, each in its storage version if possible."""
        if "/" in selection:
            return dict.fromkeys(self.kinds(selection), selection)
        versions: Versions = {}
        for version in self.versions(selection):
            for kind in self.kinds(version):
                versions.setdefault(kind, self.storage_version(version, kind) or version)
        if not versions:
            raise Failure(f"the cluster serves no kind of the group {selection}; check the name and the context, and that the CRDs are installed")
        return versions

    def list_metadata(self, collection: str) -> Iterator[Object]:
        position = ""
        while True:
            page = self.send("GET", f"{collection}?limit={PAGE_SIZE}{position}", accept=ONLY_METADATA)
            yield from page["items"] or []
            if not page["metadata"].get("continue"):
                return
            position = f"&continue={quote(page['metadata']['continue'])}"

    def crds(self, group: str) -> list[Object]:
        """Discovery would miss a kind that serves no version. A CRD that was never established has no objects."""
        names = [item["metadata"]["name"] for item in self.list_metadata(CRDS)]
        crds = [self.send("GET", f"{CRDS}/{name}") for name in names if name.partition(".")[2] == group]
        return [crd for crd in crds if any((entry["type"], entry["status"]) == ("Established", "True") for entry in crd["status"].get("conditions") or [])]

    def may_patch(self, path: str) -> bool:
        try:
            self.send("PATCH", f"{path}?dryRun=All", {})
        except Failure as failure:
            return not isinstance(failure, Forbidden)
        return True

    def snapshot(self, versions: Versions) -> Iterator[tuple[str, Object]]:
        """The first page has the current resourceVersion, and all other pages are read at that one."""
        exact = ""
        for kind, api_version in versions.items():
            root = root_of(api_version)
            plural = self.kinds(api_version)[kind]["name"]
            position = exact
            while True:
                page = self.send("GET", f"{root}/{plural}?limit={PAGE_SIZE}{position}")
                exact = exact or f"&resourceVersionMatch=Exact&resourceVersion={page['metadata']['resourceVersion']}"
                for item in page["items"]:
                    metadata = item["metadata"]
                    scope = f"/namespaces/{metadata['namespace']}" if "namespace" in metadata else ""
                    yield f"{root}{scope}/{plural}/{metadata['name']}", without_field_lists(item)
                if not page["metadata"].get("continue"):
                    break
                position = f"&continue={quote(page['metadata']['continue'])}"


@contextmanager
def temporary_folder(parent: Path | None = None) -> Iterator[Path]:
    """A second process removes the folder when its input closes, and thus even if this script is killed."""
    folder = tempfile.mkdtemp(prefix="backup-", dir=parent)
    with subprocess.Popen(["sh", "-c", 'read -r _; rm -rf -- "$1"', "sh", folder], stdin=subprocess.PIPE, start_new_session=True):
        yield Path(folder)


@contextmanager
def connect(kubectl_options: list[str]) -> Iterator[Api]:
    """kubectl proxy authenticates the requests. Only this user can open its socket, and it ends even if this script is killed."""
    with temporary_folder() as folder:
        until_input_closes = '"$@" & exec >&-; read -r _; kill $! 2> /dev/null'
        command = ["sh", "-c", until_input_closes, "sh", "kubectl", "proxy", f"--unix-socket={folder}/api", "--append-server-path", *kubectl_options]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True) as proxy:
            if not (proxy.stdout and proxy.stdout.readline()):
                raise Failure("kubectl proxy did not start; its message is above")
            yield Api(f"{folder}/api")


def log(message: str) -> None:
    """Tenants choose parts of the messages, so this replaces control characters."""
    sys.stderr.write(re.sub(r"[\x00-\x1f\x7f-\x9f]", " ", message) + "\n")


def root_of(api_version: str) -> str:
    return "/api/v1" if api_version == "v1" else f"/apis/{api_version}"


def group_of(api_version: str) -> str:
    return api_version.rpartition("/")[0]


def uid(item: Object) -> str:
    return str(item["metadata"]["uid"])


def references(item: Object) -> list[Object]:
    return list(item["metadata"].get("ownerReferences", []))


def finalizers(item: Object) -> set[str]:
    return set(item["metadata"].get("finalizers", []))


def writers(item: Object) -> list[tuple[str, str]]:
    return [(entry.get("manager"), entry.get("subresource", "")) for entry in item["metadata"].get("managedFields", [])]


def is_deleting(item: Object) -> bool:
    return "deletionTimestamp" in item["metadata"]


def is_cascading(item: Object) -> bool:
    return is_deleting(item) and bool({"foregroundDeletion", "orphan"} & finalizers(item))


def without_field_lists(item: Object) -> Object:
    """These would double the memory."""
    for entry in item["metadata"].get("managedFields", []):
        entry.pop("fieldsV1", None)
    return item


def content(item: Object) -> Object:
    """Leaves out the status, the owners, and the metadata that the server sets."""
    metadata = {key: item["metadata"][key] for key in RESTORED_METADATA if item["metadata"].get(key)}
    return {key: value for key, value in item.items() if key != "status"} | {"metadata": metadata}


def contains(whole: Any, part: Any) -> bool:
    """Is true if `whole` differs only by further fields, as the defaults of a CRD add them."""
    if isinstance(whole, dict) and isinstance(part, dict):
        return all(key in whole and contains(whole[key], value) for key, value in part.items())
    if isinstance(whole, list) and isinstance(part, list):
        return len(whole) == len(part) and all(map(contains, whole, part))
    return bool(whole == part)


def generation(item: Object) -> int:
    return int(item["metadata"].get("generation", 1))


def map_observed(value: Any, change: Callable[[int, bool], int | None], is_own: bool = True, depth: int = 8, is_condition: bool = False) -> Any:
    """Changes the observedGeneration of a status and of its conditions. In other places, that field can describe another object.

    `change` also learns whether the field is in a condition, and returns None to remove it.
    """
    if isinstance(value, list) and depth:
        return [map_observed(entry, change, is_own, depth - 1, is_condition) for entry in value]
    if isinstance(value, dict) and depth:
        value = {key: map_observed(entry, change, key == "conditions", depth - 1, key == "conditions") for key, entry in value.items()}
        observed = value.get("observedGeneration")
        if is_own and isinstance(observed, (int, str)) and re.fullmatch("[0-9]{1,18}", str(observed)):
            changed = change(int(observed), is_condition)
            if changed is None:
                del value["observedGeneration"]
            else:
                value["observedGeneration"] = type(observed)(changed)
    return value


def statuses_at(item: Object, new: int) -> list[Object]:
    """Returns the forms of the field `status` for a copy with the generation `new`, the best one first.

    A change is pending in the copy if it is pending in `item`. That needs an observedGeneration of 0, which a CRD can
    reject in the status, in its conditions or in both. The further forms leave the field out there.
    """
    if "status" not in item:
        return [{}]

    def form(omit_in_status: bool, omit_in_conditions: bool) -> Object:
        def change(observed: int, is_condition: bool) -> int | None:
            if observed >= generation(item):
                return new if observed == generation(item) else observed
            pending = min(observed, new - 1)
            may_omit = omit_in_conditions if is_condition else omit_in_status
            return None if pending == 0 and may_omit else pending

        return {"status": map_observed(item["status"], change)}

    forms = [form(False, False)]
    if form(True, True) != forms[0]:
        for further in (form(True, False), form(False, True), form(True, True)):
            if further not in forms:
                forms.append(further)
    return forms


def comparable(item: Object) -> Object:
    """A missing observedGeneration means a pending change, too."""
    status = map_observed(item.get("status"), lambda observed, _: None if observed < generation(item) else 1)
    return content(item) | {"status": status, "deletionTimestamp": is_deleting(item)}


class Owner(NamedTuple):
    api_version: str
    kind: str
    name: str
    namespace: str  # Of the dependent.

    @staticmethod
    def of(item: Object, reference: Object) -> "Owner":
        return Owner(reference["apiVersion"], reference["kind"], reference["name"], item["metadata"].get("namespace", ""))

    def __str__(self) -> str:
        return f"{self.kind} {self.name} ({self.api_version})"


def export(api: Api, selection: str, file: Path) -> None:
    """Writes one object in each line, and a summary in the last. A failed or incomplete export leaves `file` as it is."""
    group = selection.partition("/")[0]
    versions = api.select(selection)
    gaps = find_gaps(api, group, versions)
    namespaces = set()
    kinds_with_objects = set()
    outside = []
    with new_export(file.parent) as new:
        for path, item in api.snapshot(versions):
            new.add(path, item)
            namespaces.add(item["metadata"].get("namespace", ""))
            kinds_with_objects.add(item["kind"])
            for reference in references(item):
                if group_of(reference["apiVersion"]) != group or reference["kind"] not in versions:
                    outside.append((path, Owner.of(item, reference), reference["uid"]))
        reasons = [gap.reason for gap in gaps if gap.kind in kinds_with_objects or gap.kind not in versions]
        for reason in reasons:
            log(reason)
        if not new.marks:
            raise Failure(f"the cluster has no objects of {selection}, so nothing was written; check the context")
        # These requests come after the last page, which must be read before the next compaction.
        terminating = find_terminating(api, namespaces)
        log_terminating(terminating)
        summary = {"kinds": sorted(versions), "deletedOwners": find_deleted_owners(api, outside), "terminatingNamespaces": terminating}
        new.finish(file, summary, reasons)


class Marks(NamedTuple):
    """Shows whether an object has changed without a write, as it does when its CRD hides a field."""

    generation: int
    spec: int
    resource_version: str
    status: int

    @staticmethod
    def of(item: Object) -> "Marks":
        spec = {key: value for key, value in item.items() if key not in ("apiVersion", "metadata", "status")}
        spec_hash, status_hash = (hash(json.dumps(part, sort_keys=True)) for part in (spec, item.get("status")))
        return Marks(generation(item), spec_hash, item["metadata"]["resourceVersion"], status_hash)

    def replaces(self, earlier: "Marks") -> bool:
        if self.generation == earlier.generation and self.spec != earlier.spec:
            return False
        return self.resource_version != earlier.resource_version or self.status == earlier.status


class NewExport:
    def __init__(self, unnamed: IO[bytes], lines: IO[str]) -> None:
        self.unnamed = unnamed
        self.lines = lines
        self.marks: dict[str, Marks] = {}  # By UID.

    def add(self, path: str, item: Object) -> None:
        self.lines.write(json.dumps({"path": path, "object": item}) + "\n")
        self.marks[uid(item)] = Marks.of(item)

    def finish(self, file: Path, summary: Object, gaps: list[str]) -> None:
        """With gaps, the export gets another name, and this fails."""
        self.lines.write(json.dumps({"count": len(self.marks), **summary, "gaps": gaps}) + "\n")
        self.lines.close()
        target = file.with_name(f"{file.name}.incomplete") if gaps else file
        with temporary_folder(file.parent) as folder:
            with (folder / "export").open("wb") as copy:
                self.unnamed.seek(0)
                shutil.copyfileobj(self.unnamed, copy)
                copy.flush()
                os.fsync(copy.fileno())
            self.keep_earlier(target)
            (folder / "export").replace(target)
        if gaps:
            raise Failure(f"the export can be incomplete for the reasons above, so its {len(self.marks)} objects are in {target}")
        log(f"exported {len(self.marks)} objects to {file}")

    def keep_earlier(self, file: Path) -> None:
        if not file.is_file() or file.stat().st_size == 0:
            return
        try:
            with reading(file) as entries:
                items = (entry["object"] for entry in entries if "count" not in entry)
                lost = sum(uid(item) not in self.marks or not self.marks[uid(item)].replaces(Marks.of(item)) for item in items)
            if not lost:
                return
            reason = f"the new export lacks {lost} of its objects, or some of their fields"
        except (Failure, OSError):
            reason = "it cannot be read"
        names = (file.with_name(f"{file.name}.old-{number}") for number in itertools.count(1))
        kept = file.rename(next(name for name in names if not name.exists()))
        log(f"the earlier {file} is kept as {kept}, because {reason}")


@contextmanager
def new_export(folder: Path) -> Iterator[NewExport]:
    """The file has no name until it is complete, so an interruption leaves nothing behind."""
    with tempfile.TemporaryFile(dir=folder) as unnamed, gzip.open(unnamed, "wt") as lines:
        yield NewExport(unnamed, lines)


class Gap(NamedTuple):
    kind: str
    reason: str


def find_gaps(api: Api, group: str, versions: Versions) -> list[Gap]:
    """Returns why an export in these versions can lack objects or fields."""
    try:
        crds = {crd["spec"]["names"]["kind"]: crd for crd in api.crds(group)}
    except Forbidden as failure:
        return [Gap("", f"cannot read the CRDs, whose versions can hide fields; apply the current role of the backup: {failure}")]
    gaps = []
    for kind, crd in crds.items():
        served = [f"{group}/{version['name']}" for version in crd["spec"]["versions"] if version["served"]]
        if kind in versions:
            gaps += [Gap(kind, f"the kind {kind} {reason}") for reason in find_hidden_fields(crd, versions[kind].partition("/")[2])]
        elif not served:
            gaps.append(Gap(kind, f"the kind {kind} is left out, because it serves no version; set `served: true` in its CRD"))
        elif api.send("GET", f"/apis/{served[0]}/{crd['spec']['names']['plural']}?limit=1")["items"]:
            gaps.append(Gap(kind, f"the kind {kind} is left out, because it serves only {' and '.join(served)}; export {group} without a version"))
    # An aggregated API server has no CRDs here, so only its discovery can tell.
    for version in api.versions(group):
        for kind in api.kinds(version).keys() - crds.keys():
            if kind not in versions or api.storage_version(version, kind) not in ("", versions[kind]):
                gaps.append(Gap(kind, f"the kind {kind} is left out, or not read as it is stored; export {group} without a version"))
    return list(dict.fromkeys(gaps))


def find_hidden_fields(crd: Object, read: str) -> Iterator[str]:
    """The API server drops the stored fields that the requested version lacks."""
    spec = crd["spec"]
    if spec.get("preserveUnknownFields"):
        return
    versions = {version["name"]: version for version in spec["versions"]}
    if f'"{HIDDEN_PREFIX}' in json.dumps(versions[read]):
        yield "has a field that the runbook has hidden; export again after `hide.py undo`"
    # A webhook moves the fields of an older version into the storage version.
    if spec.get("conversion", {}).get("strategy") == "Webhook" and versions[read]["storage"]:
        return

    def schema(name: str) -> Object:
        return dict(versions[name]["schema"]["openAPIV3Schema"], **{EMBEDDED: True})

    for stored in crd["status"]["storedVersions"]:
        if fields := list(itertools.islice(dropped_fields(schema(stored), schema(read), ""), 3)):
            if not versions[stored]["storage"] and versions[read]["storage"]:
                advice = 'follow "Objects in an older version" in docs/leaving.md'
            elif any(version["storage"] and version["served"] for version in versions.values()):
                advice = f"export {spec['group']} without a version"
            else:
                advice = "set `served: true` for its storage version"
            yield f"can have objects that are stored as {stored}, but is read as {read}, which lacks {', '.join(fields)}; {advice}"


def dropped_fields(stored: Object | None, read: Object | None, path: str) -> Iterator[str]:
    """Returns the fields that the schema `stored` keeps, and `read` does not. None is the schema of a dropped field."""
    if stored is None or read is ANY_VALUE or stored == read:
        return
    if read is None or (stored.get("nullable") and not read.get("nullable")):
        yield path
        return
    if stored.get("type") == "array" or ("type" not in stored and "items" in read):
        yield from dropped_fields(schema_of_items(stored), schema_of_items(read), f"{path}[]")
    if stored.get("type", "object") == "object":
        for name in sorted({*stored.get("properties", {}), *read.get("properties", {}), *embedded_fields(stored), "*"}):
            yield from dropped_fields(schema_of_field(stored, name), schema_of_field(read, name), f"{path}.{name}".removeprefix("."))


def embedded_fields(schema: Object) -> tuple[str, ...]:
    return ("apiVersion", "kind", "metadata") if schema.get(EMBEDDED) else ()


def schema_of_field(schema: Object, name: str) -> Object | None:
    if name in embedded_fields(schema):
        return ANY_VALUE
    if name in schema.get("properties", {}):
        return dict(schema["properties"][name])
    if "additionalProperties" in schema:
        rest = schema["additionalProperties"]
        return rest if isinstance(rest, dict) else {}
    return ANY_VALUE if schema.get(KEEPS_UNKNOWN) else None


def schema_of_items(schema: Object) -> Object:
    """The items of a list keep unknown fields if the list does."""
    if not schema.get(KEEPS_UNKNOWN):
        return dict(schema.get("items", {}))
    return schema["items"] | ANY_VALUE if "items" in schema else ANY_VALUE


def find_deleted_owners(api: Api, outside: list[tuple[str, Owner, str]]) -> dict[str, list[str]]:
    """Takes the path, owner and owner's UID of each outside reference. Returns the UIDs that are certainly deleted, by path."""
    was_deleted = cache(OutsideOwners(api).was_deleted)
    deleted = defaultdict(list)
    for path, owner, owner_uid in outside:
        with suppress(Failure, OSError):
            # Since the snapshot, the owner may have released the object, as with --cascade=orphan.
            if was_deleted(owner, owner_uid) and any(reference["uid"] == owner_uid for reference in references(api.send("GET", path))):
                log(f"{path}: its owner {owner} was already deleted")
                deleted[path].append(owner_uid)
                continue
        log(f"{path}: a restore needs its owner {owner}, which is not exported")
    return deleted


def find_terminating(api: Api, namespaces: Iterable[str]) -> list[str]:
    terminating = []
    problem = ""
    for name in sorted(set(namespaces) - {""}):
        try:
            if is_deleting(api.send("GET", f"/api/v1/namespaces/{name}")):
                terminating.append(name)
        except NotFound:
            terminating.append(name)
        except (Failure, OSError) as failure:
            problem = str(failure)
    if problem:
        log(f"WARNING: cannot read the namespaces, so check yourself that none is Terminating: {problem}")
    return terminating


def log_terminating(namespaces: list[str]) -> None:
    for name in namespaces:
        log(f"WARNING: the namespace {name} was being deleted during the export, and a restore brings its objects back; delete it again afterwards")


def log_other_storage(api: Api, versions: Versions) -> None:
    for kind, version in sorted(versions.items()):
        if (storage := api.storage_version(version, kind)) != version:
            stored = storage or "a version that is not served"
            log(f"WARNING: the kind {kind} is stored as {stored} but read as {version}, so the comparison cannot see fields that only the storage version has")


@contextmanager
def reading(file: Path) -> Iterator[Iterator[Object]]:
    try:
        with gzip.open(file, "rt") as lines:
            yield map(json.loads, lines)
    except (EOFError, KeyError, TypeError, ValueError, gzip.BadGzipFile, zlib.error) as error:
        raise Failure(f"{file} is truncated or is no export ({error}), so nothing was written; use another export") from error


def read_export(file: Path) -> tuple[Objects, Object]:
    """Returns the objects and the summary, which in older exports has only their number."""
    saved: Objects = {}
    end: Object = {}
    with reading(file) as entries:
        for entry in entries:
            if "count" in entry:
                end = entry
            else:
                entry["object"]["metadata"].pop("managedFields", None)
                saved[entry["path"]] = entry["object"]
        if end.get("count") != len(saved):
            raise ValueError("lines are missing")
    for gap in end.get("gaps", []):
        log(f"WARNING: {file} can be incomplete, because its export reported: {gap}")
    return saved, end


class Link(NamedTuple):
    reference: Object
    owner: Owner
    path: str  # Of the owner, if the export has it.
    is_outside: bool  # The kind of the owner was not exported, and the owner is not known to be deleted.

    @property
    def is_gone(self) -> bool:
        return not self.path and not self.is_outside


class Cascade(Enum):
    """What the deletion of an object does to its dependents."""

    BACKGROUND = auto()
    FOREGROUND = auto()
    ORPHAN = auto()
    AFTER_FINALIZER = auto()


class Graph:
    """The owners of the exported objects, as the garbage collector sees them."""

    def __init__(self, saved: Objects, was_exported: Callable[[Owner], bool], deleted_owners: dict[str, list[str]]) -> None:
        self.saved = saved
        paths = {uid(item): path for path, item in saved.items()}

        def link(dependent: str, reference: Object) -> Link:
            owner = Owner.of(saved[dependent], reference)
            if not was_exported(owner):
                return Link(reference, owner, "", is_outside=reference["uid"] not in deleted_owners.get(dependent, []))
            path = paths.get(reference["uid"], "")
            return Link(reference, owner, path if path and self.is_at(owner, path) else "", is_outside=False)

        self.links = {path: [link(path, reference) for reference in references(item)] for path, item in saved.items()}
        self.collected = self.find_collected()

    def is_at(self, owner: Owner, path: str) -> bool:
        """For the garbage collector, an owner with the right UID is still gone if its name or namespace is wrong."""
        metadata = self.saved[path]["metadata"]
        is_in_scope = not owner.namespace or metadata.get("namespace") in (None, owner.namespace)
        return is_in_scope and (owner.kind, owner.name) == (self.saved[path]["kind"], metadata["name"])

    def find_collected(self) -> dict[str, Cascade]:
        """Returns the objects that the garbage collector was deleting, or was about to delete. It continues after the restore."""
        dependents = defaultdict(list)
        for path, links in self.links.items():
            for link in links:
                dependents[link.path].append(path)
        collected: dict[str, Cascade] = {}
        pending = list(self.saved)
        while pending:
            path = pending.pop()
            item = self.saved[path]
            causes = {Cascade.BACKGROUND if link.is_gone else collected.get(link.path) for link in self.links[path]}
            loses_all_owners = causes and causes <= {Cascade.BACKGROUND, Cascade.FOREGROUND}
            if path in collected or not (loses_all_owners or is_cascading(item)):
                continue
            if "orphan" in finalizers(item):
                collected[path] = Cascade.ORPHAN
            elif "foregroundDeletion" in finalizers(item) or (Cascade.FOREGROUND in causes and not is_deleting(item)):
                collected[path] = Cascade.FOREGROUND
            else:
                collected[path] = Cascade.AFTER_FINALIZER if finalizers(item) else Cascade.BACKGROUND
            pending += dependents[path]
        return collected

    def kept_links(self, path: str) -> list[Link]:
        """Leaves out the links that the garbage collector would remove. With only those, an object would not survive."""
        links = [link for link in self.links[path] if not link.is_gone]
        if path in self.collected:
            return links or self.links[path]
        return [link for link in links if self.collected.get(link.path) in (None, Cascade.AFTER_FINALIZER)]

    def levels(self) -> Iterator[list[str]]:
        """Each level has its owners in earlier levels, except the last, which has the cycles and their dependents."""
        remaining = dict.fromkeys(self.saved)
        sorter: TopologicalSorter[str] = TopologicalSorter()
        for path in remaining:
            sorter.add(path, *(link.path for link in self.kept_links(path) if link.path))
        with suppress(CycleError):
            sorter.prepare()
        while level := sorter.get_ready():
            yield list(level)
            sorter.done(*level)
            for path in level:
                del remaining[path]
        yield list(remaining)


class Found(NamedTuple):
    """Has either an owner, or the reason why no object can refer to it."""

    item: Object
    problem: str = ""


class OutsideOwners:
    """Looks up owners by name, and remembers the results."""

    def __init__(self, api: Api) -> None:
        self.api = api
        self.read = cache(self.read_now)
        self.find = cache(self.find_now)

    def path_of(self, owner: Owner) -> str:
        # The API server does not validate a reference, so a tenant could otherwise choose any path.
        if owner.name in (".", "..") or "/" in owner.name:
            raise Failure("no object can have that name")
        for version in sorted(self.api.versions(group_of(owner.api_version)), key=lambda version: version != owner.api_version):
            if resource := self.api.kinds(version).get(owner.kind):
                if resource["namespaced"] and not owner.namespace:
                    raise Failure("a namespaced object cannot own a cluster-scoped one")
                scope = f"/namespaces/{owner.namespace}" if resource["namespaced"] else ""
                return f"{root_of(version)}{scope}/{resource['name']}/{quote(owner.name)}"
        raise Failure("the cluster does not serve that kind")

    def was_deleted(self, owner: Owner, owner_uid: str) -> bool:
        """Is false if that is unknown. The garbage collector ignores a reference to a version that is not served."""
        with suppress(Failure, OSError):
            path = self.path_of(owner)
            if path.startswith(f"{root_of(owner.api_version)}/"):
                try:
                    return self.api.send("GET", path).get("metadata", {}).get("uid") not in (None, owner_uid)
                except NotFound:
                    return True
        return False

    def read_now(self, owner: Owner) -> Found:
        try:
            metadata = self.api.send("GET", self.path_of(owner)).get("metadata", {})
        except NotFound:
            return Found({}, "is missing")
        except Failure as failure:
            return Found({}, f"cannot be read: {failure}")
        if not metadata.get("uid"):
            return Found({}, "has no UID")
        item = {"metadata": {key: metadata[key] for key in metadata.keys() & {"uid", "namespace", "finalizers", "ownerReferences", "deletionTimestamp"}}}
        return Found({}, "is being deleted") if is_cascading(item) else Found(item)

    def find_now(self, owner: Owner) -> Found:
        """The owner must survive, too: one chain of its own owners must end at an object that stays, or in a cycle."""
        found = self.read(owner)
        if found.problem or is_deleting(found.item):
            return Found({}, found.problem or "is being deleted")
        chain = [found.item]
        dead_ends = set()
        problem = ""
        while chain:
            item = chain[-1]
            if not references(item) or is_deleting(item) or chain.count(item) > 1:
                return found
            for reference in references(item):
                above = self.read(Owner.of(item, reference))
                if above.problem or uid(above.item) != reference["uid"]:
                    problem = f"depends on {Owner.of(item, reference)}, which {above.problem or 'now has another UID'}"
                elif uid(above.item) not in dead_ends:
                    chain.append(above.item)
                    break
            else:
                dead_ends.add(uid(chain.pop()))
        return Found({}, problem)


class Receipt:
    """Records in the cluster that a file was restored. The application may have run since, so a missing object was deleted on purpose."""

    def __init__(self, api: Api, group: str, file: Path) -> None:
        self.api = api
        self.name = f"restored.{group}"
        self.path = f"/api/v1/namespaces/default/configmaps/{self.name}"
        with file.open("rb") as data:
            self.key = hashlib.file_digest(data, "sha256").hexdigest()
        self.time = ""
        # `write` reports a missing permission.
        with suppress(NotFound, Forbidden):
            self.time = api.send("GET", self.path).get("data", {}).get(self.key, "")

    def forbid_revival(self, missing: list[str]) -> None:
        if self.time and missing:
            for path in missing:
                log(f"{path}: deleted since the restore")
            raise Failure(
                f"this file was restored at {self.time}, and {len(missing)} of its objects were deleted since, so nothing was written. "
                f"To bring them back, delete the ConfigMap {self.name} in the namespace default, and repeat the command"
            )

    def write(self) -> None:
        """RBAC can limit an apply to one name, but no create. Each file has its own field manager, so that the other entries stay."""
        entry = {self.key: self.time or time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}
        receipt = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": self.name}, "data": entry}
        try:
            self.api.send("PATCH", f"{self.path}?fieldManager={self.key}&force=true", receipt, is_apply=True)
        except Forbidden as failure:
            log(f"WARNING: cannot record the restore, so a repeat would bring deleted objects back; apply the current role of the backup: {failure}")


class Restore:
    def __init__(self, api: Api, selection: str, file: Path) -> None:
        self.api = api
        self.saved, summary = read_export(file)
        if "ownedBy" in summary:
            raise Failure(f"{file} has the objects that {summary['ownedBy']} owns, so nothing was written; use restore-owned")
        if not all(path.startswith(f"/apis/{selection}/") for path in self.saved):
            found = sorted({item["apiVersion"] for item in self.saved.values()})
            raise Failure(f"{file} is no export of {selection}, but of {' and '.join(found)}; name only its group, {group_of(found[0])}")
        saved_versions = {item["kind"]: item["apiVersion"] for item in self.saved.values()}
        self.api_versions = set(saved_versions.values())
        for version in sorted(self.api_versions):
            if version not in api.versions(group_of(version)):
                raise Failure(f"the cluster does not serve {version}, so nothing was written; check the context, and apply the CRDs from the time of the export")
        self.terminating_at_export = summary.get("terminatingNamespaces", [])
        listed_kinds = set(summary.get("kinds", []))
        self.certain_kinds = listed_kinds | set(saved_versions)
        self.kinds = listed_kinds or self.certain_kinds.union(*map(api.kinds, self.api_versions))
        # A kind without objects has no version in the file, and the cluster can lack the CRD of any kind.
        versions = api.select(selection) | saved_versions
        self.versions = {kind: version for kind, version in versions.items() if kind in self.kinds and kind in api.kinds(version)}
        log_other_storage(api, self.versions)
        self.graph = Graph(self.saved, self.was_exported, summary.get("deletedOwners", {}))
        self.receipt = Receipt(api, selection.partition("/")[0], file)
        self.created_uids: set[str] = set()
        self.not_created: set[str] = set()
        self.stored: Objects = {}
        self.read_cluster()

    def was_exported(self, owner: Owner) -> bool:
        """A kind that serves the exported version today may have served only another one at the time of an older export."""
        if owner.api_version in self.api_versions:
            return owner.kind in self.kinds
        return group_of(owner.api_version) in map(group_of, self.api_versions) and owner.kind in self.certain_kinds

    def read_cluster(self) -> None:
        self.outside = OutsideOwners(self.api)
        self.stored.clear()
        self.stored.update(self.api.snapshot(self.versions))

    def find_owner(self, path: str, link: Link) -> Found:
        if link.is_outside:
            return self.outside.find(link.owner)
        if link.is_gone:
            return Found({"metadata": {"uid": link.reference["uid"]}})
        if link.path not in self.stored:
            return Found({}, "is missing")
        if is_cascading(self.stored[link.path]) and path not in self.graph.collected:
            return Found({}, "is being deleted")
        return Found(self.stored[link.path])

    def wanted_references(self, path: str) -> list[Object]:
        """Returns the references whose owners are in the cluster now, with the new UIDs."""
        return [link.reference | {"uid": uid(owner)} for link in self.graph.kept_links(path) if (owner := self.find_owner(path, link).item)]

    def wanted_statuses(self, path: str) -> list[Object]:
        stored = self.stored.get(path, {"metadata": {}})
        # A delete raises the generation.
        awaits_delete = is_deleting(self.saved[path]) and not is_deleting(stored)
        return statuses_at(self.saved[path], generation(stored) + awaits_delete)

    def preconditions(self, path: str) -> Object:
        return {key: self.stored[path]["metadata"][key] for key in ("uid", "resourceVersion")}

    def store(self, path: str, method: str, target: str, body: Object) -> None:
        # Without Strict, the server would silently drop the fields that its CRD lacks.
        self.stored[path] = without_field_lists(self.api.send(method, f"{target}?fieldValidation=Strict", body))

    def store_with_status(self, path: str, method: str, target: str, body: Object) -> None:
        """Tries each form of the status until the CRD accepts one."""
        rejections = []
        for status in self.wanted_statuses(path):
            try:
                return self.store(path, method, target, body | status)
            except Invalid as rejection:
                rejections.append(rejection)
        raise rejections[0]

    def has_wanted_status(self, path: str) -> bool:
        return any(self.stored[path].get("status") == status.get("status") for status in self.wanted_statuses(path))

    def create(self, path: str) -> None:
        item = content(self.saved[path])
        if wanted := self.wanted_references(path):
            item["metadata"]["ownerReferences"] = wanted
        try:
            if any(link.path in self.not_created for link in self.graph.kept_links(path)) and not self.api.may_patch(path):
                raise Failure(f"{path}: waits for its owner, because this account may not patch the object to add the reference later")
            self.store_with_status(path, "POST", path.rpartition("/")[0], item)
        except Failure:
            self.not_created.add(path)
            raise
        self.created_uids.add(uid(self.stored[path]))

    def is_own_copy(self, path: str) -> bool:
        """Is true if this script has created the object, and only the server has changed it, for example with a new default."""
        stored = self.stored[path]
        if uid(stored) in self.created_uids and generation(stored) == 1:
            return True
        return {manager for manager, _ in writers(stored)} == {MANAGER} and contains(content(stored), content(self.saved[path]))

    def restore(self, path: str) -> None:
        is_new = path not in self.stored
        if is_new and self.receipt.time:
            return
        if is_new:
            self.create(path)
        self.not_created.discard(path)
        saved = self.saved[path]
        stored = self.stored[path]
        # If only this script has created the object, its status can be the default of the CRD.
        lacks_status = is_new or "status" not in stored or writers(stored) == [(MANAGER, "")]
        if "status" in saved and lacks_status and not self.has_wanted_status(path) and (content(stored) == content(saved) or self.is_own_copy(path)):
            self.store_with_status(path, "PUT", f"{path}/status", stored | {"metadata": stored["metadata"] | {"managedFields": None}})
        # If this waited, the foreground deletion of an owner could pass the finalizer of the object, and reach its dependents.
        if is_deleting(saved) and not is_cascading(saved):
            self.delete(path)

    def lacks_references(self, path: str) -> bool:
        """Is false for an object that is no copy from this script, because its user may have removed an owner on purpose."""
        saved = self.saved[path]
        stored = self.stored.get(path)
        if not stored or uid(stored) == uid(saved) or (path in self.graph.collected and (references(stored) or is_cascading(saved))):
            return False
        lacking = {reference["uid"] for reference in self.wanted_references(path)} - {reference["uid"] for reference in references(stored)}
        return bool(lacking) and ((MANAGER, "") in writers(stored) or content(stored) == content(saved))

    def add_references(self, path: str) -> None:
        if self.lacks_references(path):
            wanted = self.wanted_references(path)
            merged = wanted + [reference for reference in references(self.stored[path]) if reference not in wanted]
            self.store(path, "PATCH", path, {"metadata": self.preconditions(path) | {"ownerReferences": merged}})

    def delete(self, path: str) -> None:
        stored = self.stored.get(path)
        if not stored or is_deleting(stored):
            return
        is_equal = content(stored) == content(self.saved[path]) and self.has_wanted_status(path)
        if is_equal or (self.is_own_copy(path) and any(contains(stored, status) for status in self.wanted_statuses(path))):
            response = self.api.send("DELETE", path, {"preconditions": self.preconditions(path)})
            if is_deleting(response):
                self.stored[path] = without_field_lists(response)

    def apply(self, activity: str, action: Callable[[str], None], paths: list[str]) -> int:
        """The garbage collector can change or delete an object between two requests, so this reads it again after a conflict."""

        def until_no_conflict(path: str) -> None:
            try:
                for _ in range(MAX_CONFLICTS):
                    with suppress(Conflict):
                        return action(path)
                    self.stored[path] = without_field_lists(self.api.send("GET", path))
                action(path)
            except NotFound:
                if path not in self.graph.collected or path not in self.stored:
                    raise

        return for_each(activity, until_no_conflict, paths)

    def write(self) -> int:
        """Returns the number of requests that failed."""
        failures = sum(self.apply("restoring", self.restore, level) for level in self.graph.levels())
        failures += self.apply("adding owners", self.add_references, [path for path in self.saved if self.lacks_references(path)])
        failures += self.apply("deleting again", self.delete, [path for path, item in self.saved.items() if is_cascading(item)])
        self.read_cluster()
        return failures

    def has_right_owners(self, path: str) -> bool:
        stored = self.stored[path]
        wanted = self.wanted_references(path)
        kept = self.graph.kept_links(path)
        # `find_unlinked` reports these.
        ignored = {link.owner for link in kept if self.find_owner(path, link).problem}
        if kept or uid(stored) == uid(self.saved[path]):
            ignored |= {link.owner for link in self.graph.links[path] if link not in kept}
        found = references(stored)
        return all(reference in found for reference in wanted) and all(reference in wanted or Owner.of(stored, reference) in ignored for reference in found)

    def differences(self, path: str) -> list[str]:
        if path not in self.stored:
            return ["missing"]
        wanted = comparable(self.saved[path])
        found = comparable(self.stored[path])
        return [key for key in wanted | found if wanted.get(key) != found.get(key) or (key == "metadata" and not self.has_right_owners(path))]

    def count_others(self) -> int:
        """Names the objects that the export lacks."""
        others = [path for path in self.stored if path not in self.saved]
        for path in others:
            log(f"{path}: not in the export")
        return len(others)

    def find_unlinked(self, paths: list[str]) -> dict[str, set[Owner]]:
        """Names each outside owner and each owner with a problem, and returns the latter for each live object."""
        unlinked = defaultdict(set)
        for path in paths:
            for link in self.graph.kept_links(path):
                if problem := self.find_owner(path, link).problem:
                    log(f"{path}: its owner {link.owner} {problem}")
                    if not is_deleting(self.saved[path]):
                        unlinked[path].add(link.owner)
                elif link.is_outside:
                    log(f"{path}: its owner {link.owner} was found by name")
        return unlinked

    def count_partly_owned(self, unlinked: dict[str, set[Owner]]) -> int:
        """Names the objects that have only some of their owners. The deletion of those may already be waiting for a finalizer."""
        count = 0
        for path, lacking in unlinked.items():
            stored = self.stored[path]
            owners = {Owner.of(stored, reference) for reference in references(stored)}
            if owners and lacking - owners:
                log(f"{path}: would be deleted with its remaining owners")
                count += 1
        return count

    def compare(self, allow_others: bool) -> None:
        for path in sorted(self.graph.collected):
            log(f"{path}: not compared, because the garbage collector was working on it during the export")
        compared = [path for path in self.saved if path not in self.graph.collected]
        unlinked = self.find_unlinked(compared)
        log_terminating(self.terminating_at_export)
        different = 0 if allow_others else self.count_others()
        for path in compared:
            if fields := self.differences(path):
                log(f"{path}: {', '.join(fields)}")
                different += 1
        if different:
            raise Failure(f"the cluster differs from the export in {different} objects; do not start the application")
        live = (self.saved[path] for path in compared if not is_deleting(self.saved[path]))
        if terminating := find_terminating(self.api, (item["metadata"].get("namespace", "") for item in live)):
            raise Failure(f"these namespaces are being deleted with their objects: {', '.join(terminating)}; create them again, and repeat the restore")
        if partly_owned := self.count_partly_owned(unlinked):
            raise Failure(f"{partly_owned} objects have only some of their owners, so do not start the application; create the owners above or let this account read them, and repeat the restore")
        if unlinked:
            raise LacksOwners(f"all {len(compared)} objects exist, but {len(unlinked)} lack an owner; create the owners above or let this account read them, and repeat the restore")
        log(f"all {len(compared)} objects equal the export")

    def run(self, allow_others: bool) -> None:
        self.receipt.forbid_revival([path for path in self.saved if path not in self.stored and path not in self.graph.collected])
        if not allow_others and (others := self.count_others()):
            raise Failure(f"the cluster has {others} objects that the export lacks, so nothing was written; check the context, or add --allow-other-objects")
        failures = self.write()
        try:
            self.compare(allow_others)
        except LacksOwners:
            self.receipt.write()
            raise
        if failures:
            raise Failure(f"{failures} requests failed; run the restore again")
        self.receipt.write()


class Listed(NamedTuple):
    """What the search for owned objects keeps of each object in the cluster."""

    path: str
    resource: str  # As kubectl names it: secrets, or deployments.apps.
    owners: list[str]  # Their UIDs.
    is_deleting: bool
    finalizers: set[str]


def list_cluster(api: Api, group: str, wanted: set[str]) -> dict[str, Listed]:
    """Returns the objects of all kinds by their UID, because a Secret can belong to an order through any other kind."""
    listed = {}
    seen = {"events", "events.events.k8s.io"}
    for name in ["", *(found["name"] for found in api.discover("/apis")["groups"])]:
        for version in api.versions(name):
            try:
                for kind in api.kinds(version).values():
                    resource = f"{kind['name']}.{name}".removesuffix(".")
                    if resource in seen or "create" not in kind["verbs"]:
                        continue
                    seen.add(resource)
                    root = root_of(api.storage_version(version, kind["kind"]) or version)
                    for item in api.list_metadata(f"{root}/{kind['name']}"):
                        scope = f"/namespaces/{item['metadata']['namespace']}" if kind["namespaced"] else ""
                        path = f"{root}{scope}/{kind['name']}/{quote(item['metadata']['name'])}"
                        listed[uid(item)] = Listed(path, resource, [owner["uid"] for owner in references(item)], is_deleting(item), finalizers(item))
            except Forbidden as failure:
                raise Failure(f"{failure}; run this command as an administrator") from failure
            except Failure as failure:
                if name in ("", group) or any(resource.partition(".")[2] == name for resource in wanted):
                    raise
                log(f"WARNING: cannot see what the objects of {version} own: {failure}")
    if unknown := wanted - seen:
        raise Failure(f"the cluster has no kind {', '.join(sorted(unknown))}; write the plural with its group, like deployments.apps")
    return listed


def export_owned(api: Api, group: str, file: Path, wanted: set[str]) -> None:
    """Exports the objects of the wanted kinds that the group's objects own, directly or through others."""
    listed = list_cluster(api, group, wanted)
    dependents = defaultdict(list)
    for dependent, entry in listed.items():
        for owner in entry.owners:
            dependents[owner].append(dependent)
    pending = [key for key, entry in listed.items() if entry.resource.partition(".")[2] == group]
    if not pending:
        raise Failure(f"the cluster has no objects of {group}, so nothing was written; check the context")
    visited = set(pending)
    owned = []
    while pending:
        owner = pending.pop()
        if "foregroundDeletion" not in listed[owner].finalizers:
            found = [key for key in dict.fromkeys(dependents[owner]) if key not in visited]
            visited.update(found)
            pending += found
            owned += [listed[key] for key in found if not listed[key].is_deleting]
    for resource, count in sorted(Counter(entry.resource for entry in owned if entry.resource not in wanted).items()):
        log(f"not exported: {count} owned {resource}; unless a controller creates them again, add that kind to --kinds")
    releasing = {key for key, entry in listed.items() if entry.is_deleting and entry.finalizers & {"foregroundDeletion", "orphan"}}
    with new_export(file.parent) as new:
        for path in sorted(entry.path for entry in owned if entry.resource in wanted):
            with suppress(NotFound):
                item = without_field_lists(api.send("GET", path))
                item["metadata"]["ownerReferences"] = [reference for reference in references(item) if reference["uid"] not in releasing]
                new.add(path, item)
        new.finish(file, {"ownedBy": group}, [])


def read_owned(group: str, file: Path) -> list[Object]:
    """Also reads the output of `kubectl get` as YAML or JSON."""
    with file.open("rb") as start:
        is_export = start.read(2) == b"\x1f\x8b"
    if is_export:
        saved, summary = read_export(file)
        if summary.get("ownedBy") != group:
            raise Failure(f"{file} is not from `export-owned {group}`, so nothing was written")
        return list(saved.values())
    command = ["kubectl", "patch", "--local", f"--filename={file}", "--type=merge", "--patch={}", '--output=jsonpath={@}{"\\n"}']
    converted = subprocess.run(command, stdout=subprocess.PIPE, check=False)
    if converted.returncode:
        raise Failure(f"kubectl cannot read {file}, so nothing was written; its message is above")
    return [json.loads(line) for line in converted.stdout.splitlines()]


def restore_owned(api: Api, group: str, file: Path) -> None:
    """Creates each object with the new UIDs of its owners. It overwrites nothing, and never writes a UID that does not exist."""
    owners = OutsideOwners(api)
    saved = {}
    for item in read_owned(group, file):
        metadata = item["metadata"]
        saved[owners.path_of(Owner(item["apiVersion"], item["kind"], metadata["name"], metadata.get("namespace", "")))] = item

    def find(owner: Owner) -> Found:
        # An order that waits for a finalizer can still need its Secret.
        found = owners.read(owner)
        return found if found.problem or is_deleting(found.item) else owners.find(owner)

    def wanted_references(item: Object) -> list[Object]:
        return [reference | {"uid": uid(owner)} for reference in references(item) if (owner := find(Owner.of(item, reference)).item)]

    def create(path: str) -> None:
        item = content(saved[path])
        item["metadata"]["ownerReferences"] = wanted_references(saved[path])
        with suppress(Conflict):
            api.send("POST", f"{path.rpartition('/')[0]}?fieldValidation=Strict", item)

    def is_missing(path: str) -> bool:
        with suppress(NotFound):
            api.send("GET", path)
            return False
        return True

    def link(path: str) -> None:
        item = saved[path]
        stored = api.send("GET", path)
        if is_deleting(stored) or not contains(content(stored), content(item)):
            raise Failure(f"{path}: the cluster has another object of that name; to get the exported one, delete it and repeat the command")
        restored.add(path)
        wanted = wanted_references(item)
        known = {Owner.of(item, reference) for reference in references(item)}
        others = [reference for reference in references(stored) if Owner.of(stored, reference) not in known]
        if references(stored) != wanted + others:
            api.send("PATCH", path, {"metadata": {"resourceVersion": stored["metadata"]["resourceVersion"], "ownerReferences": wanted + others}})
        for owner in known:
            if problem := find(owner).problem:
                raise Failure(f"{path}: exists, but its owner {owner} {problem}")

    receipt = Receipt(api, group, file)
    if receipt.time:
        receipt.forbid_revival(list(filter(is_missing, saved)))
    else:
        for_each("restoring", create, list(saved))
    # The objects can own each other, so this looks up the owners again.
    owners = OutsideOwners(api)
    restored: set[str] = set()
    failures = for_each("adding owners", link, list(saved))
    if len(restored) == len(saved):
        receipt.write()
    if failures:
        raise Failure(f"{failures} of {len(saved)} objects are missing, differ or lack an owner; correct the problems above, and repeat the command")
    log(f"all {len(saved)} owned objects exist with their owners")


def for_each(activity: str, action: Callable[[str], None], paths: list[str]) -> int:
    def fails(path: str) -> bool:
        try:
            action(path)
        except Failure as failure:
            log(str(failure))
            return True
        return False

    failures = 0
    with ThreadPoolExecutor(WRITERS) as pool:
        for start in range(0, len(paths), PAGE_SIZE):
            failures += sum(pool.map(fails, paths[start : start + PAGE_SIZE]))
            log(f"{activity}: {min(start + PAGE_SIZE, len(paths))} of {len(paths)}")
    return failures


def parse_selection(text: str) -> str:
    if not re.fullmatch("[a-z0-9.-]+(/[a-z0-9-]+)?", text):
        raise argparse.ArgumentTypeError(f"{text!r} is no API group; write it like shop.example.com")
    return text


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("command", choices=["export", "restore", "compare", "export-owned", "restore-owned"])
    parser.add_argument("selection", metavar="GROUP", type=parse_selection, help="the API group, such as shop.example.com; GROUP/VERSION selects only one version, which can lack fields")
    parser.add_argument("file", type=Path)
    parser.add_argument("--allow-other-objects", action="store_true", help="restore or compare although the cluster has objects that the export lacks")
    parser.add_argument("--kinds", default="secrets,configmaps", help="select the kinds for export-owned, such as deployments.apps [default: %(default)s]")
    args, kubectl_options = parser.parse_known_args()
    os.umask(0o077)
    # The API server accepts objects with 10,000 levels, and Python by default only 1,000.
    sys.setrecursionlimit(25_000)
    threading.stack_size(16 << 20)
    with connect(kubectl_options) as api:
        if args.command == "export":
            return export(api, args.selection, args.file)
        group = args.selection.partition("/")[0]
        if args.command == "export-owned":
            return export_owned(api, group, args.file, set(args.kinds.split(",")))
        if args.command == "restore-owned":
            return restore_owned(api, group, args.file)
        restore = Restore(api, args.selection, args.file)
        if args.command == "restore":
            return restore.run(args.allow_other_objects)
        restore.compare(args.allow_other_objects)


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError) as error:
        sys.exit(f"FAILED: {error}")
    except RecursionError:
        sys.exit("FAILED: an object is nested too deeply for this version of Python; run the script with Python 3.15")
    except KeyboardInterrupt:
        sys.exit("FAILED: interrupted; run the same command again")
