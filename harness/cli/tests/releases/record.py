#!/usr/bin/env python3
"""Records the examples and `--set` paths of each release, from the history of the repository. It needs PyYAML.

Each file has only what no earlier release had. ../slow/releases.rs tests them.
"""

import json
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped, unused-ignore]

RELEASES = ["4f2b9ad", "e29a8d0", "cfd0910", "2e1251f", "bd88970", "54ab5b6", "88e403d", "b30c954", "7b0e218", "4f9742b"]
FOLDER = Path(__file__).resolve().parent
# These name a cluster or a file that only the reader has.
NEEDS_SETUP = re.compile(r"--context|--lab|--kind-config|--operator \.|my-scenario|--crd certificates")
COMMAND = re.compile(r"^(?:(?:cargo )?kab run|just run-scenario) ([^#\n]*)", re.MULTILINE)
EXAMPLE = re.compile(r"^```yaml \S.*?^```\n", re.MULTILINE | re.DOTALL)
AMOUNT = re.compile(r"[0-9.]+[a-zA-Z/]{0,4}")
NOT_VERBS = {"name", "systems", "arms", "parallel", "after"}
# What kab only passes on to a server.
CONTENT = {"body", "headers", "flags"}


def git(*args: str) -> str:
    return subprocess.check_output(["git", *args], cwd=FOLDER, text=True)


def files(release: str, path: str, ending: str) -> Iterator[str]:
    for name in git("ls-tree", "--full-tree", "--name-only", release, path).split():
        if name.endswith(ending):
            yield git("show", f"{release}:{name}")


def scalars(path: str, value: Any) -> Iterator[tuple[str, Any]]:
    if isinstance(value, dict):
        for key, field in value.items():
            if isinstance(key, str) and key not in CONTENT:
                yield from scalars(f"{path}.{key}", field)
    elif not isinstance(value, list):
        yield path, value


def amounts(path: str, value: Any) -> list[tuple[str, Any]]:
    return [(at, scalar) for at, scalar in scalars(path, value) if AMOUNT.fullmatch(str(scalar))]


def settings(spec: Any) -> Iterator[tuple[str, Any]]:
    """Yields each count, size, rate and duration, and at least one path of each part that has a name."""
    yield from amounts("cluster", spec.get("cluster"))
    for step in spec["steps"]:
        (verb,) = step.keys() - NOT_VERBS
        path = f"steps.{step['name']}.{verb}"
        fallback = (f"{path}.count", 1) if verb == "apply" else (path, step[verb])
        yield from amounts(path, step[verb]) or [next(scalars(path, step[verb]), fallback)]
    for name, parameter in spec.get("parameters", {}).items():
        yield name, parameter["default"]
    for name, axis in spec.get("matrix", {}).items():
        if "values" in axis:
            yield f"matrix.{name}.values", axis["values"]
        yield from amounts(f"matrix.{name}.search", axis.get("search"))
    for claim in spec["claims"]:
        yield f"claims.{claim['id']}.statement", "Text"
    for remedy in spec.get("remedies", []):
        yield f"remedies.{remedy['name']}.what", "Text"


def main() -> None:
    seen: set[str] = set()

    def is_new(key: str) -> bool:
        known = key in seen
        seen.add(key)
        return not known

    for number, release in enumerate(RELEASES, 1):
        manual = "".join([*files(release, "README.md", ".md"), *files(release, "docs/", ".md")])
        blocks = [example for example in EXAMPLE.findall(manual) if is_new(example)]
        for found in COMMAND.findall(manual):
            command = " ".join(found.replace("--dry-run", "").split())
            if not NEEDS_SETUP.search(command) and is_new(command):
                blocks.append(f"```sh\nkab run {command}\n```\n")
        for text in files(release, "scenarios/", ".yaml"):
            scenario = yaml.load(text, yaml.CSafeLoader)
            name = scenario["metadata"]["name"]
            new = [(path, value) for path, value in settings(scenario["spec"]) if is_new(f"{name} {path}")]
            if new:
                lines = "".join(f"{path}={json.dumps(value)}\n" for path, value in new)
                blocks.append(f"```sets {name}\n{lines}```\n")
        (FOLDER / f"{number:02}-{release}.txt").write_text("".join(blocks))


if __name__ == "__main__":
    main()
