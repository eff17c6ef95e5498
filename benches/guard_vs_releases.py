#!/usr/bin/env python3
"""Tries the guard for fields on the upgrades and downgrades between releases of real CRDs, on one local cluster.

Usage: benches/guard_vs_releases.py KAB FOLDER [EARLIER_CHART]

FOLDER has one CRD as JSON in each PROJECT/RELEASE/NAME.json, with releases such as v1.5.0. The script installs each CRD, and sends
those of the project's other releases as dry runs. The guards only warn, so that one request shows the verdicts of all.

The comparison shares nothing with the guard. It builds an object with each field of the old schema, and a change is harmful if the
new schema drops a part of that object, or demands another type for it.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

Object = dict[str, Any]

CHART = Path(__file__).resolve().parent.parent / "release/chart"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
KEEPS = "x-kubernetes-preserve-unknown-fields"
EMBEDDED = "x-kubernetes-embedded-resource"
INT_OR_STRING = "x-kubernetes-int-or-string"
SCALARS: dict[str, list[Any]] = {"string": ["text"], "integer": [1], "number": [1.5], "boolean": [True]}
TYPES: dict[str, list[type]] = {"string": [str], "integer": [int], "number": [int, float], "boolean": [bool], "object": [dict], "array": [list]}
MAX_ATTEMPTS = 300


class OneOf(tuple[Any, ...]):
    """The values that one field can have."""


def unknown_value(later: Object) -> Any:
    """Returns a value that an object can have where no schema applies, in the shape that the later schema expects."""
    if later.get("type") == "array":
        return [unknown_value(later.get("items", {}))]
    if isinstance(later.get("additionalProperties"), dict):
        return {"<key>": unknown_value(later["additionalProperties"])}
    if later.get("type") in SCALARS or later.get(INT_OR_STRING):
        return sample(later, {})
    return {"<unknown>": 1} | {name: unknown_value(field) for name, field in later.get("properties", {}).items()}


def sample(schema: Object, later: Object, keeps: bool = False) -> Any:
    keeps = keeps or KEEPS in schema
    if schema.get("nullable"):
        return OneOf([None, sample(schema | {"nullable": False}, later, keeps)])
    if schema.get(INT_OR_STRING):
        return OneOf([1, "text"])
    if schema.get("type") in SCALARS:
        return OneOf(SCALARS[schema["type"]])
    if schema.get("type") == "array":
        return [sample(schema.get("items", {}), later.get("items", {}), keeps)]
    value = {}
    if isinstance(schema.get("additionalProperties"), dict):
        value["<key>"] = sample(schema["additionalProperties"], later.get("additionalProperties") or {})
    elif keeps:
        value = unknown_value({"properties": later.get("properties", {})})
    value |= {name: sample(field, later.get("properties", {}).get(name, {})) for name, field in schema.get("properties", {}).items()}
    if schema.get(EMBEDDED):
        value |= {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a", "labels": {"a": "b"}}}
    return value


def damage(value: Any, schema: Object, path: str, keeps: bool = False) -> Iterator[str]:
    """Returns the paths of `value` that the API server would prune, or that have the wrong type."""
    keeps = keeps or KEEPS in schema
    types = [int, str] if schema.get(INT_OR_STRING) else TYPES.get(schema.get("type", ""))
    if isinstance(value, OneOf):
        for choice in value:
            yield from damage(choice, schema, path)
    elif value is None:
        if not schema.get("nullable"):
            yield f"{path} (null)"
    elif types and type(value) not in types:
        yield f"{path} (type)"
    elif isinstance(value, list):
        if "items" in schema or not keeps:
            yield from damage(value[0], schema.get("items", {}), f"{path}[]", keeps)
    elif isinstance(value, dict):
        for name, part in value.items():
            if schema.get(EMBEDDED) and name in ("apiVersion", "kind", "metadata"):
                continue
            field = schema.get("properties", {}).get(name, schema.get("additionalProperties"))
            if field:
                yield from damage(part, {} if field is True else field, f"{path}.{name}")
            elif not keeps:
                yield f"{path}.{name}"


def erased_by_clients(crd: Object, served: Object) -> set[str]:
    """Returns what a write in the version `served` removes from a stored object."""
    storage = next(version for version in crd["spec"]["versions"] if version["storage"])
    stored, other = (version["schema"]["openAPIV3Schema"] | {EMBEDDED: True} for version in (storage, served))
    return set(damage(sample(stored, other), other, served["name"]))


def harm(old_crd: Object, new_crd: Object) -> Iterator[str]:
    """Looks at the stored objects, and at a client that reads and writes them in any served version."""
    has_webhook = new_crd["spec"].get("conversion", {}).get("strategy") == "Webhook"
    had_webhook = old_crd["spec"].get("conversion", {}).get("strategy") == "Webhook"
    served = [version["name"] for version in old_crd["spec"]["versions"] if version["served"]]
    if not any(version["served"] for version in new_crd["spec"]["versions"]):
        yield "no served version"
    for old in old_crd["spec"]["versions"]:
        for new in new_crd["spec"]["versions"]:
            is_in_use = old["name"] == new["name"] and (old["storage"] or (old["served"] and new["served"]))
            if is_in_use and "status" in old.get("subresources", {}) and "status" not in new.get("subresources", {}):
                yield "status subresource"
            is_new_path = new["storage"] or (new["served"] and (had_webhook or new["name"] not in served))
            if is_in_use or (old["storage"] and is_new_path and not has_webhook):
                before, after = (version["schema"]["openAPIV3Schema"] | {EMBEDDED: True} for version in (old, new))
                yield from damage(sample(before, after), after, new["name"])
    for new in new_crd["spec"]["versions"]:
        if new["served"] and not new["storage"] and not has_webhook:
            yield from (f"{path} (new field)" for path in sorted(erased_by_clients(new_crd, new) - erased_by_clients(old_crd, new)))


def kubectl(*arguments: str, text: str = "") -> str:
    return subprocess.check_output(["kubectl", *arguments], input=text, text=True)


def read_crd(file: Path) -> Object:
    crd: Object = json.loads(file.read_text())
    if webhook := crd["spec"].get("conversion", {}).get("webhook"):
        webhook["clientConfig"] = {"url": "https://127.0.0.1:1"}
    return crd


def write(verb: str, path: str, crd: Object) -> str | None:
    """Returns the warnings, or nothing if Kubernetes finds the CRD invalid or too large."""
    command = ["kubectl", verb, "--validate=false", "--raw", path, "--filename=-"]
    result = subprocess.run(command, input=json.dumps(crd, separators=(",", ":")), text=True, capture_output=True, check=False)
    if result.returncode != 0 and not re.search("is invalid|too large", result.stderr):
        sys.exit(f"kubectl {verb} failed for {crd['metadata']['name']}: {result.stderr}")
    return result.stderr if result.returncode == 0 else None


def create(crd: Object) -> str:
    """Returns the resourceVersion once the controllers have written the status, or nothing if Kubernetes rejects the CRD."""
    if write("create", CRDS, crd) is None:
        return ""
    for _ in range(MAX_ATTEMPTS):
        stored = json.loads(kubectl("get", "--raw", f"{CRDS}/{crd['metadata']['name']}"))
        conditions = {entry["type"]: entry["status"] for entry in stored["status"]["conditions"] or []}
        awaits_approval = crd["spec"]["group"].endswith(".k8s.io") and "KubernetesAPIApprovalPolicyConformant" not in conditions
        if conditions.get("Established") == "True" and not awaits_approval:
            return str(stored["metadata"]["resourceVersion"])
    sys.exit(f"{crd['metadata']['name']} was not established; check its names")


def dry_run(crd: Object, resource_version: str) -> dict[str, str] | None:
    """Returns the warning of each guard, or nothing if Kubernetes itself rejects the change."""
    metadata = crd["metadata"] | {"resourceVersion": resource_version}
    warnings = write("replace", f"{CRDS}/{metadata['name']}?dryRun=All", crd | {"metadata": metadata})
    return None if warnings is None else dict(re.findall(r"with binding '[^']*-keep-fields-(\w+)': (.*)", warnings))


def install_guards(group: str, charts: dict[str, Path]) -> None:
    manifests = []
    for name, chart in charts.items():
        values = f"group={group},warnOnly=true"
        text = subprocess.check_output(["helm", "template", str(chart), "--set", values, "--show-only", "templates/keep-fields.yaml"], text=True)
        manifests.append(text.replace("-keep-fields", f"-keep-fields-{name}"))
    kubectl("create", "--filename=-", text="".join(manifests))
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    spec = {"group": group, "scope": "Cluster", "names": {"plural": "guardprobes", "kind": "GuardProbe"}, "versions": [version]}
    metadata = {"name": f"guardprobes.{group}", "annotations": {"api-approved.kubernetes.io": "unapproved"}}
    probe = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": metadata, "spec": spec}
    resource_version = create(probe)
    version["served"] = False
    if not any(len(dry_run(probe, resource_version) or {}) == len(charts) for _ in range(MAX_ATTEMPTS)):
        sys.exit(f"the guards of {group} do not act; check the charts")


def try_releases(files: list[Path], guards: list[str], counts: Counter[tuple[str, ...]]) -> None:
    """Takes the files of one CRD, from the oldest release to the newest."""
    crds = [read_crd(file) for file in files]
    for start, old in enumerate(crds):
        targets = [(end, new) for end, new in enumerate(crds) if new["spec"] != old["spec"]]
        if not targets:
            return
        resource_version = create(old)
        if not resource_version:
            counts["invalid",] += len(targets)
            continue
        for end, new in targets:
            warnings = dry_run(new, resource_version)
            if warnings is None:
                counts["invalid",] += 1
                continue
            damaged = next(harm(old, new), "")
            row = ("upgrade" if end > start else "downgrade", "harmful" if damaged else "harmless")
            counts[row] += 1
            counts.update((*row, guard) for guard in warnings)
            counts["errors",] += "current" in warnings and "can delete stored data" not in warnings["current"]
            wrong = [guard for guard in guards if (guard in warnings) != bool(damaged)]
            print(files[start], files[end].parent.name, *row, damaged, f"WRONG: {wrong}" if wrong else "", warnings.get("current", "")[:200], file=sys.stderr)
        kubectl("delete", "crd", old["metadata"]["name"])


def main() -> None:
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    kab = sys.argv[1]
    charts = {"earlier": Path(sys.argv[3]), "current": CHART} if len(sys.argv) == 4 else {"current": CHART}
    releases = defaultdict(list)
    for file in sorted(Path(sys.argv[2]).glob("*/*/*.json"), key=lambda file: [int(part) for part in re.findall(r"\d+", file.parent.name)]):
        releases[file.parent.parent.name, file.name].append(file)
    if not releases:
        sys.exit(f"{sys.argv[2]} has no file PROJECT/RELEASE/NAME.json")
    counts: Counter[tuple[str, ...]] = Counter()
    with tempfile.TemporaryDirectory() as folder, ExitStack() as cleanup:
        os.environ.update(KAB_STATE=f"{folder}/state", KUBECACHEDIR=f"{folder}/cache")
        os.environ["KUBECONFIG"] = subprocess.check_output([kab, "up"], text=True).strip()
        cleanup.callback(subprocess.call, [kab, "down"])
        for group in sorted({read_crd(files[0])["spec"]["group"] for files in releases.values()}):
            install_guards(group, charts)
        for _, files in sorted(releases.items()):
            try_releases(files, list(charts), counts)
    print("| change | tried |" + "".join(f" {name}: rejected | passed |" for name in charts) + "\n|---|---:|" + "---:|---:|" * len(charts))
    for row in ((direction, effect) for effect in ("harmful", "harmless") for direction in ("downgrade", "upgrade")):
        print(f"| {row[1]} {row[0]} | {counts[row]} |" + "".join(f" {counts[(*row, name)]} | {counts[row] - counts[(*row, name)]} |" for name in charts))
    print(f"\nKubernetes itself rejected {counts['invalid',]} more. The current guard rejected {counts['errors',]} because of an error, such as the cost limit.")


if __name__ == "__main__":
    main()
