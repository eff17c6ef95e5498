#!/usr/bin/env python3
"""Tries `kab inspect --against` on the releases of real CRDs.

Usage: benches/inspect_vs_releases.py KAB FOLDER

FOLDER is that of guard_vs_releases.py, whose comparison also decides here which changes are harmful. kab must not pass any of
them, between any two releases. For each upgrade to the next release, the script also starts an API server, and prints the
problems that only the server has shown. Read those, because the script cannot tell whether they are real.
"""

import json
import re
import subprocess
import sys
import tempfile
from collections import Counter
from itertools import permutations
from pathlib import Path

from guard_vs_releases import Object, harm, read_crd

INCOMPLETE = "upgrades whose trial on an API server did not finish"


def inspect(kab: str, old: Path, new: Path, server: str) -> Object:
    with tempfile.TemporaryDirectory() as out:
        command = [kab, "inspect", str(new), "--against", str(old), "--api-server", server, "--out", out]
        result = subprocess.run(command, text=True, capture_output=True, check=False)
        if result.returncode not in (0, 1, 3):
            sys.exit(f"kab failed for {new} against {old}: {result.stderr}")
        inspection: Object = json.loads(Path(out, "inspection.json").read_text())
        return inspection


def problems(inspection: Object) -> dict[str, Object]:
    return {finding["id"]: finding for finding in inspection["findings"] if finding["severity"] == "problem"}


def verdict(inspection: Object, crd: str) -> str:
    if any(name.split("/")[1] == crd for name in problems(inspection)):
        return "a problem"
    return "undecided" if any(gap["id"].split("/")[1] == crd for gap in inspection["notSeen"]) else "passed"


def try_project(kab: str, project: Path, counts: Counter[str]) -> None:
    releases = sorted(project.iterdir(), key=lambda release: [int(part) for part in re.findall(r"\d+", release.name)])
    for old, new in permutations(releases, 2):
        by_schemas = inspect(kab, old, new, "skip")
        for file in sorted(old.glob("*.json")):
            crd = read_crd(file)
            later = new / file.name
            damaged = next(harm(crd, read_crd(later)), "") if later.exists() else "the whole CRD"
            if damaged:
                result = verdict(by_schemas, crd["metadata"]["name"])
                counts[f"harmful changes that are {result}"] += 1
                if result != "a problem":
                    print(f"{file} to {new.name} damages {damaged}, but is {result}")
        if releases.index(new) != releases.index(old) + 1:
            continue
        by_server = inspect(kab, old, new, "require")
        gaps = [gap["why"] for gap in by_server["notSeen"] if not gap["isUndecided"]]
        counts[INCOMPLETE if gaps else "upgrades with an API server"] += 1
        for name, finding in problems(by_server).items():
            if name not in problems(by_schemas):
                counts["problems that only the server has shown"] += 1
                print(f"{new}: {name}:", *finding["details"])
        for line in by_server["notes"] + gaps:
            print(f"{new}: {line}", file=sys.stderr)


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    projects = sorted({file.parent.parent for file in Path(sys.argv[2]).glob("*/*/*.json")})
    if not projects:
        sys.exit(f"{sys.argv[2]} has no file PROJECT/RELEASE/NAME.json")
    counts: Counter[str] = Counter()
    for project in projects:
        try_project(sys.argv[1], project, counts)
    for what, count in sorted(counts.items()):
        print(f"{count} {what}")
    sys.exit(1 if counts["harmful changes that are passed"] or counts[INCOMPLETE] else 0)


if __name__ == "__main__":
    main()
