#!/usr/bin/env python3
"""Exports all kinds of an API group at one resourceVersion, and restores them with their owners, statuses and pending deletes.

If `restore` exits with 0, each live object of the export exists, and survives the garbage collector.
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
import socket
import subprocess
import sys
import tempfile
import threading
import time
import zlib
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from enum import Enum, auto
from functools import cache
from graphlib import CycleError, TopologicalSorter
from pathlib import Path
from typing import Any, NamedTuple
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


class Failure(Exception):
    pass


class Forbidden(Failure):
    pass


class NotFound(Failure):
    pass


class Conflict(Failure):
    pass


class Api:
    def __init__(self, socket_path: str) -> None:
        self.socket_path = socket_path
        self.discover = cache(lambda path: self.send("GET", path))

    def send(self, method: str, path: str, body: Any = None) -> Any:
        """Repeats only the requests that the server has certainly not carried out."""
        request = f"{method} {path.split('?')[0]}"
        headers = {"Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json", "User-Agent": MANAGER}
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
        raise {403: Forbidden, 404: NotFound, 409: Conflict}.get(response.status, Failure)(message)

    def versions(self, group: str) -> list[str]:
        if not group:
            return ["v1"]
        return [version["groupVersion"] for found in self.discover("/apis")["groups"] if found["name"] == group for version in found["versions"]]

    def kinds(self, api_version: str) -> dict[str, Object]:
        return {resource["kind"]: resource for resource in self.discover(root_of(api_version))["resources"] if "list" in resource["verbs"]}

    def storage_version(self, api_version: str, kind: str) -> str:
        """Returns nothing if that version is not served. Discovery has only its hash, but the CRD would need another permission."""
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
def connect(kubectl_options: list[str]) -> Iterator[Api]:
    """kubectl proxy authenticates the requests. Only this user can open its socket, and it ends even if this script is killed."""
    with tempfile.TemporaryDirectory() as folder:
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


def map_observed(value: Any, change: Callable[[int], int], is_own: bool = True, depth: int = 8) -> Any:
    """Changes the observedGeneration of a status and of its conditions. In other places, that field can describe another object."""
    if isinstance(value, list) and depth:
        return [map_observed(entry, change, is_own, depth - 1) for entry in value]
    if isinstance(value, dict) and depth:
        value = {key: map_observed(entry, change, key == "conditions", depth - 1) for key, entry in value.items()}
        observed = value.get("observedGeneration")
        if is_own and isinstance(observed, (int, str)) and re.fullmatch("[0-9]{1,18}", str(observed)):
            value["observedGeneration"] = type(observed)(change(int(observed)))
    return value


def status_at(item: Object, new: int) -> Object:
    """Returns the field `status` for a copy with the generation `new`. A change is pending in the copy if it is pending in `item`."""

    def change(observed: int) -> int:
        if observed == generation(item):
            return new
        return min(observed, new - 1) if observed < generation(item) else observed

    return {"status": map_observed(item["status"], change)} if "status" in item else {}


def comparable(item: Object) -> Object:
    status = map_observed(item.get("status"), lambda observed: observed < generation(item))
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
    """Writes one object in each line, and a summary in the last. A failed export leaves an earlier file as it is."""
    group = selection.partition("/")[0]
    versions = api.select(selection)
    log_other_storage(api, versions, f"so the export can lack fields; export {group} without a version")
    if selection != group:
        log_other_kinds(api, selection)
    uids = []
    namespaces = set()
    outside = []
    with tempfile.TemporaryDirectory(dir=file.parent) as folder:
        partial = Path(folder, "export")
        with gzip.open(partial, "wt") as lines:
            for path, item in api.snapshot(versions):
                lines.write(json.dumps({"path": path, "object": item}) + "\n")
                uids.append(uid(item))
                namespaces.add(item["metadata"].get("namespace", ""))
                for reference in references(item):
                    if group_of(reference["apiVersion"]) != group or reference["kind"] not in versions:
                        outside.append((path, Owner.of(item, reference), reference["uid"]))
            # These requests come after the last page, which must be read before the next compaction.
            terminating = find_terminating(api, namespaces)
            log_terminating(terminating)
            summary = {"count": len(uids), "kinds": sorted(versions), "deletedOwners": find_deleted_owners(api, outside), "terminatingNamespaces": terminating}
            lines.write(json.dumps(summary) + "\n")
        if not uids:
            raise Failure(f"the cluster has no objects of {selection}, so nothing was written; check the context")
        keep_if_unrelated(file, set(uids))
        partial.replace(file)
    log(f"exported {len(uids)} objects to {file}")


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


def log_other_storage(api: Api, versions: Versions, consequence: str) -> None:
    """The API server drops the stored fields that the requested version lacks."""
    for kind, version in sorted(versions.items()):
        storage = api.storage_version(version, kind)
        if not storage:
            log(f"WARNING: the kind {kind} does not serve its storage version, and {version} can lack stored fields; set `served: true` for it in the CRD")
        elif storage != version:
            log(f"WARNING: the kind {kind} is stored as {storage} but read as {version}, {consequence}")


def log_other_kinds(api: Api, api_version: str) -> None:
    seen = set(api.kinds(api_version))
    for version in api.versions(group_of(api_version)):
        try:
            for kind in sorted(api.kinds(version).keys() - seen):
                log(f"WARNING: the kind {kind} is left out, because it does not serve {api_version}; export {group_of(api_version)} without a version")
                seen.add(kind)
        except Failure as failure:
            log(f"WARNING: {version} can have kinds that are left out: {failure}")


def keep_if_unrelated(file: Path, uids: set[str]) -> None:
    if not file.is_file() or file.stat().st_size == 0:
        return
    with suppress(Failure, OSError), reading(file) as entries:
        if any(uid(entry["object"]) in uids for entry in entries if "object" in entry):
            return
    names = (file.with_name(f"{file.name}.old-{number}") for number in itertools.count(1))
    kept = file.rename(next(name for name in names if not name.exists()))
    log(f"WARNING: the new export shares no UID with the earlier {file}, which is kept as {kept}; check the context")


@contextmanager
def reading(file: Path) -> Iterator[Iterator[Object]]:
    try:
        with gzip.open(file, "rt") as lines:
            yield map(json.loads, lines)
    except (EOFError, KeyError, TypeError, ValueError, gzip.BadGzipFile, zlib.error) as error:
        raise Failure(f"{file} is truncated or is no export ({error}), so nothing was written; use another export") from error


def read_export(selection: str, file: Path) -> tuple[Objects, Object]:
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
    if not all(path.startswith(f"/apis/{selection}/") for path in saved):
        found = sorted({item["apiVersion"] for item in saved.values()})
        raise Failure(f"{file} is no export of {selection}, but of {' and '.join(found)}; name only its group, {group_of(found[0])}")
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


class Restore:
    def __init__(self, api: Api, selection: str, file: Path) -> None:
        self.api = api
        self.saved, summary = read_export(selection, file)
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
        log_other_storage(api, self.versions, "so the comparison cannot see fields that only the storage version has")
        self.graph = Graph(self.saved, self.was_exported, summary.get("deletedOwners", {}))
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

    def wanted_status(self, path: str) -> Object:
        stored = self.stored.get(path, {"metadata": {}})
        # A delete raises the generation.
        awaits_delete = is_deleting(self.saved[path]) and not is_deleting(stored)
        return status_at(self.saved[path], generation(stored) + awaits_delete)

    def preconditions(self, path: str) -> Object:
        return {key: self.stored[path]["metadata"][key] for key in ("uid", "resourceVersion")}

    def store(self, path: str, method: str, target: str, body: Object) -> None:
        # Without Strict, the server would silently drop the fields that its CRD lacks.
        self.stored[path] = without_field_lists(self.api.send(method, f"{target}?fieldValidation=Strict", body))

    def create(self, path: str) -> None:
        item = content(self.saved[path]) | self.wanted_status(path)
        if wanted := self.wanted_references(path):
            item["metadata"]["ownerReferences"] = wanted
        try:
            if any(link.path in self.not_created for link in self.graph.kept_links(path)) and not self.api.may_patch(path):
                raise Failure(f"{path}: waits for its owner, because this account may not patch the object to add the reference later")
            self.store(path, "POST", path.rpartition("/")[0], item)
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
        if is_new:
            self.create(path)
        self.not_created.discard(path)
        saved = self.saved[path]
        stored = self.stored[path]
        status = self.wanted_status(path)
        # If only this script has created the object, its status can be the default of the CRD.
        lacks_status = is_new or "status" not in stored or writers(stored) == [(MANAGER, "")]
        if status and lacks_status and stored.get("status") != status["status"] and (content(stored) == content(saved) or self.is_own_copy(path)):
            self.store(path, "PUT", f"{path}/status", stored | status | {"metadata": stored["metadata"] | {"managedFields": None}})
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
        status = self.wanted_status(path)
        is_equal = content(stored) == content(self.saved[path]) and stored.get("status") == status.get("status")
        if is_equal or (self.is_own_copy(path) and contains(stored, status)):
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
            raise Failure(f"all {len(compared)} objects exist, but {len(unlinked)} lack an owner; create the owners above or let this account read them, and repeat the restore")
        log(f"all {len(compared)} objects equal the export")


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
    parser.add_argument("command", choices=["export", "restore", "compare"])
    parser.add_argument("selection", metavar="GROUP", type=parse_selection, help="the API group, such as shop.example.com; GROUP/VERSION selects only one version, which can lack fields")
    parser.add_argument("file", type=Path)
    parser.add_argument("--allow-other-objects", action="store_true", help="restore or compare although the cluster has objects that the export lacks")
    args, kubectl_options = parser.parse_known_args()
    os.umask(0o077)
    # The API server accepts objects with 10,000 levels, and Python by default only 1,000.
    sys.setrecursionlimit(25_000)
    threading.stack_size(16 << 20)
    with connect(kubectl_options) as api:
        if args.command == "export":
            export(api, args.selection, args.file)
            return
        restore = Restore(api, args.selection, args.file)
        if args.command == "restore" and not args.allow_other_objects and (others := restore.count_others()):
            raise Failure(f"the cluster has {others} objects that the export lacks, so nothing was written; check the context, or add --allow-other-objects")
        failures = restore.write() if args.command == "restore" else 0
        restore.compare(args.allow_other_objects)
        if failures:
            raise Failure(f"{failures} requests failed; run the restore again")


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError) as error:
        sys.exit(f"FAILED: {error}")
    except RecursionError:
        sys.exit("FAILED: an object is nested too deeply for this version of Python; run the script with Python 3.15")
    except KeyboardInterrupt:
        sys.exit("FAILED: interrupted; run the same command again")
