#!/usr/bin/env python3
"""Exports all kinds of an API group at one resourceVersion, and restores them with their owners, statuses and pending deletes.

This is an example to copy, and docs/backup.md has the procedure. Further options, such as --context and --as, go to kubectl.
"""

import argparse
import gzip
import http.client
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
import zlib
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from graphlib import CycleError, TopologicalSorter
from pathlib import Path
from typing import Any
from urllib.parse import quote

Object = dict[str, Any]
Objects = dict[str, Object]  # By their path in the API.

MANAGER = "backup.py"
PAGE_SIZE = 500
WRITERS = 8
# A new quota can reject creates for five minutes.
RETRY_SECONDS = 360
RESTORED_METADATA = ("name", "generateName", "namespace", "labels", "annotations", "finalizers", "ownerReferences")


class Failure(Exception):
    pass


class NotFound(Failure):
    pass


class Api:
    def __init__(self, socket_path: str) -> None:
        self.socket_path = socket_path

    def send(self, method: str, path: str, body: Any = None) -> Any:
        """Repeats only the requests that the server has certainly not carried out."""
        for attempt in range(RETRY_SECONDS):
            with closing(http.client.HTTPConnection("localhost")) as connection:
                connection.sock = socket.socket(socket.AF_UNIX)
                connection.sock.settimeout(90)
                connection.sock.connect(self.socket_path)
                connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json", "User-Agent": MANAGER})
                response = connection.getresponse()
                text = response.read().decode()
            if response.status < 300:
                return json.loads(text)
            status = json.loads(text) if text.startswith("{") else {}
            message = f"{method} {path.split('?')[0]}: {response.status} {status.get('message', text.strip())}"
            is_quota_busy = "status unknown for quota" in text or (method == "POST" and status.get("reason") == "Conflict")
            if response.status != 429 and not is_quota_busy:
                break
            if attempt % 60 == 5:
                log(f"still retrying {message}")
            time.sleep(1)
        raise NotFound(message) if response.status == 404 else Failure(message)

    def snapshot(self, api_version: str) -> Iterator[tuple[str, Object]]:
        """The first page has the current resourceVersion, and all other pages are read at that one."""
        root = f"/apis/{api_version}"
        exact = ""
        for plural in (resource["name"] for resource in self.send("GET", root)["resources"] if "list" in resource["verbs"]):
            position = exact
            while True:
                page = self.send("GET", f"{root}/{plural}?limit={PAGE_SIZE}{position}")
                exact = exact or f"&resourceVersionMatch=Exact&resourceVersion={page['metadata']['resourceVersion']}"
                for item in page["items"]:
                    metadata = item["metadata"]
                    # These would double the memory.
                    for entry in metadata.get("managedFields", []):
                        entry.pop("fieldsV1", None)
                    scope = f"/namespaces/{metadata['namespace']}" if "namespace" in metadata else ""
                    yield f"{root}{scope}/{plural}/{metadata['name']}", item
                if not page["metadata"].get("continue"):
                    break
                position = f"&continue={quote(page['metadata']['continue'])}"


@contextmanager
def connect(kubectl_options: list[str]) -> Iterator[Api]:
    """kubectl proxy authenticates the requests. Only this user can open its socket, and it ends even if this script is killed."""
    with tempfile.TemporaryDirectory() as folder:
        until_input_closes = '"$@" & exec >&-; read -r _; kill $! 2> /dev/null'
        command = ["sh", "-c", until_input_closes, "sh", "kubectl", "proxy", f"--unix-socket={folder}/api", *kubectl_options]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True) as proxy:
            if not (proxy.stdout and proxy.stdout.readline()):
                raise Failure("kubectl proxy did not start; its message is above")
            yield Api(f"{folder}/api")


def log(message: str) -> None:
    sys.stderr.write(message + "\n")


def owners(item: Object) -> list[Object]:
    return list(item["metadata"].get("ownerReferences", []))


def is_deleting(item: Object) -> bool:
    return "deletionTimestamp" in item["metadata"]


def content(item: Object) -> Object:
    """Leaves out the status, and the metadata that the server sets."""
    metadata = {key: item["metadata"][key] for key in RESTORED_METADATA if item["metadata"].get(key)}
    return {key: value for key, value in item.items() if key != "status"} | {"metadata": metadata}


def export(api: Api, api_version: str, file: Path) -> None:
    """Writes one object in each line, and their number in the last. A failed export leaves an earlier file as it is."""
    count = 0
    with tempfile.TemporaryDirectory(dir=file.parent) as folder:
        partial = Path(folder, "export")
        with gzip.open(partial, "wt") as lines:
            for path, item in api.snapshot(api_version):
                lines.write(json.dumps({"path": path, "object": item}) + "\n")
                count += 1
            lines.write(json.dumps({"count": count}) + "\n")
        if count == 0:
            raise Failure(f"the cluster has no objects of {api_version}, so nothing was written; check the context")
        partial.replace(file)
    log(f"exported {count} objects to {file}")


def read_export(api_version: str, file: Path) -> Objects:
    try:
        with gzip.open(file, "rt") as lines:
            *entries, end = map(json.loads, lines)
        saved = {entry["path"]: entry["object"] for entry in entries}
        if end.get("count") != len(saved):
            raise ValueError("lines are missing")
    except (EOFError, KeyError, ValueError, gzip.BadGzipFile, zlib.error) as error:
        raise Failure(f"{file} is truncated or is no export ({error}), so nothing was written; use another export") from error
    if not all(path.startswith(f"/apis/{api_version}/") for path in saved):
        raise Failure(f"{file} is no export of {api_version}; name the group and version of the export")
    return saved


class Restore:
    def __init__(self, api: Api, api_version: str, saved: Objects) -> None:
        self.api = api
        self.api_version = api_version
        self.saved = saved
        self.paths = {item["metadata"]["uid"]: path for path, item in saved.items()}
        self.levels = self.sort_by_owners()
        for item in saved.values():
            # The garbage collector keeps an object that has any owner left, and removes only its other references.
            if existing := [owner for owner in owners(item) if owner["uid"] in self.paths]:
                item["metadata"]["ownerReferences"] = existing
        self.collected = self.find_collected()
        self.stored = dict(api.snapshot(api_version))

    def sort_by_owners(self) -> list[list[str]]:
        """Each level has its owners in earlier levels."""
        sorter: TopologicalSorter[str] = TopologicalSorter()
        for path, item in self.saved.items():
            for owner in owners(item):
                if owner["apiVersion"].split("/")[0] != self.api_version.split("/")[0]:
                    raise Failure(f"{path} has an owner of another group, {owner['kind']} {owner['name']}; remove that reference, in the cluster or the export")
            sorter.add(path, *(self.paths[owner["uid"]] for owner in owners(item) if owner["uid"] in self.paths))
        try:
            sorter.prepare()
        except CycleError as error:
            raise Failure(f"these objects own each other: {error.args[1]}; remove one reference, in the cluster or the export") from error
        levels = []
        while level := sorter.get_ready():
            levels.append(list(level))
            sorter.done(*level)
        return levels

    def find_collected(self) -> set[str]:
        """Returns the objects that the garbage collector was about to delete or to orphan. It continues after the restore."""
        collected: set[str] = set()
        for path in (path for level in self.levels for path in level):
            item = self.saved[path]
            is_cascading = is_deleting(item) and {"foregroundDeletion", "orphan"} & set(item["metadata"].get("finalizers", []))
            if is_cascading or any(owner["uid"] not in self.paths or self.paths[owner["uid"]] in collected for owner in owners(item)):
                collected.add(path)
        return collected

    def wanted(self, path: str) -> Object:
        """Returns the saved content with the new UIDs of its owners."""
        item = content(self.saved[path])
        if owners(item):
            item["metadata"]["ownerReferences"] = [owner | {"uid": self.new_uid(owner["uid"])} for owner in owners(item)]
        return item

    def new_uid(self, uid: str) -> str:
        owner = self.stored.get(self.paths.get(uid, ""))
        return str(owner["metadata"]["uid"]) if owner else uid

    def create(self, path: str) -> None:
        saved = self.saved[path]
        status = {"status": saved["status"]} if "status" in saved else {}
        if any(self.paths[owner["uid"]] not in self.stored for owner in owners(saved) if owner["uid"] in self.paths):
            return
        wanted = self.wanted(path)
        if path not in self.stored:
            # Without Strict, the server would silently drop the fields that its CRD lacks.
            self.stored[path] = self.api.send("POST", f"{path.rpartition('/')[0]}?fieldValidation=Strict", wanted | status)
        stored = self.stored[path]
        # If only this script has created the object, its status can be the default of the CRD.
        writers = [(entry.get("manager"), entry.get("subresource")) for entry in stored["metadata"].pop("managedFields", [])]
        lacks_status = "status" not in stored or writers == [(MANAGER, None)]
        if status and stored.get("status") != saved["status"] and lacks_status and content(stored) == wanted:
            try:
                self.stored[path] = self.api.send("PUT", f"{path}/status?fieldValidation=Strict", stored | status)
            except NotFound:
                if path not in self.collected:
                    raise
            self.stored[path]["metadata"].pop("managedFields", None)

    def delete(self, path: str) -> None:
        if self.differences(path) == ["deletionTimestamp"]:
            metadata = self.stored[path]["metadata"]
            self.api.send("DELETE", path, {"preconditions": {key: metadata[key] for key in ("uid", "resourceVersion")}})

    def differences(self, path: str) -> list[str]:
        if path not in self.stored:
            return ["missing"]
        wanted = self.wanted(path) | {"status": self.saved[path].get("status"), "deletionTimestamp": is_deleting(self.saved[path])}
        found = content(self.stored[path]) | {"status": self.stored[path].get("status"), "deletionTimestamp": is_deleting(self.stored[path])}
        return [key for key in wanted | found if wanted.get(key) != found.get(key)]

    def write(self) -> int:
        """Returns the number of requests that failed."""
        failures = sum(for_each("restoring", self.create, level) for level in self.levels)
        failures += for_each("deleting again", self.delete, [path for path, item in self.saved.items() if is_deleting(item)])
        self.stored.clear()
        self.stored.update(self.api.snapshot(self.api_version))
        return failures

    def compare(self) -> None:
        compared = [path for path in self.saved if path not in self.collected]
        problems = [f"{path}: {', '.join(fields)}" for path in compared if (fields := self.differences(path))]
        problems += [f"{path}: not in the export" for path in self.stored if path not in self.saved]
        for path in sorted(self.collected):
            log(f"{path}: not compared, because the garbage collector was working on it during the export")
        if problems:
            log("\n".join(problems))
            raise Failure(f"the cluster differs from the export in {len(problems)} objects; do not start the application")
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


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("command", choices=["export", "restore", "compare"])
    parser.add_argument("api_version", help="the group and version, such as shop.example.com/v1")
    parser.add_argument("file", type=Path)
    args, kubectl_options = parser.parse_known_args()
    os.umask(0o077)
    with connect(kubectl_options) as api:
        if args.command == "export":
            export(api, args.api_version, args.file)
            return
        restore = Restore(api, args.api_version, read_export(args.api_version, args.file))
        failures = restore.write() if args.command == "restore" else 0
        restore.compare()
        if failures:
            raise Failure(f"{failures} requests failed; run the restore again")


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError, http.client.HTTPException) as error:
        sys.exit(f"FAILED: {error}")
    except KeyboardInterrupt:
        sys.exit("FAILED: interrupted; run the same command again")
