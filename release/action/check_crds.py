#!/usr/bin/env python3
"""Checks the CRDs that a project deploys: their change since a base, who can access them, and their size.

It prints a summary, and appends it to the file in GITHUB_STEP_SUMMARY. The exit codes are those of kab.
Each option is an input of action.yaml, which passes an unset one as an empty text. docs/ci.md describes them.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap
from dataclasses import dataclass, field
from enum import IntEnum
from pathlib import Path
from typing import Any, NoReturn, Self

DEFAULT_KINDS = 5
SIZE_SCENARIOS = ["your-crd-etcd", "your-crd-load", "your-crd-watches"]
KUSTOMIZATIONS = ["kustomization.yaml", "kustomization.yml", "Kustomization"]

# The summary has about this many lines of findings, so that it fits on one screen.
MAX_LINES = 30
WIDTH = 120
MAX_NAMES = 12

# kab rejects a folder without objects, and a base without CRDs. These are on both sides, so they are no change.
ANY_OBJECT = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "default"}}
ANY_CRD = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "placeholders.kab.dev"},
    "spec": {
        "group": "kab.dev",
        "scope": "Namespaced",
        "names": {"plural": "placeholders", "kind": "Placeholder"},
        "versions": [
            {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
        ],
    },
}


class Exit(IntEnum):
    PASSED = 0
    PROBLEM = 1
    USAGE = 2
    UNDECIDED = 3
    ENVIRONMENT = 4


LABELS = {Exit.PROBLEM: "Problem", Exit.USAGE: "Error", Exit.ENVIRONMENT: "Error", Exit.UNDECIDED: "Undecided"}


class CheckError(Exception):
    """An error after which nothing more can be checked."""

    def __init__(self, message: str, output: str = "", code: Exit = Exit.USAGE) -> None:
        super().__init__(message)
        self.output = output
        self.code = code


@dataclass
class Finding:
    code: Exit
    title: str
    detail: str = ""
    remedy: str = ""
    # How to accept it, and the line for that.
    if_intended: str = ""
    accepting_line: str = ""
    # What a failed command has printed.
    output: str = ""


@dataclass
class Result:
    findings: list[Finding] = field(default_factory=list)
    checked: list[str] = field(default_factory=list)
    left_out: list[str] = field(default_factory=list)

    def ordered(self) -> list[Finding]:
        return sorted(self.findings, key=lambda finding: list(LABELS).index(finding.code))

    def code(self) -> Exit:
        return self.ordered()[0].code if self.findings else Exit.PASSED


@dataclass(frozen=True)
class Crd:
    """A line of `kab init --list`."""

    name: str
    kind: str
    size: int
    may_grant_access: bool
    missing_role: str | None
    serves_stored_version: bool
    restricts_names: bool
    has_sample: bool
    has_valid_object: bool

    @classmethod
    def parse(cls, line: str) -> Self:
        crd = json.loads(line)
        return cls(
            name=crd["name"],
            kind=crd["kind"],
            size=crd["bytes"],
            may_grant_access=crd["mayGrantAccess"],
            missing_role=crd["missingRole"],
            serves_stored_version=crd["servesStoredVersion"],
            restricts_names=crd["restrictsNames"],
            has_sample=crd["sample"] is not None,
            has_valid_object=crd["hasValidObject"],
        )


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        raise CheckError(f"{message}; see --help")


def lines(text: str) -> list[str]:
    return [line.strip() for line in text.splitlines() if line.strip()]


def words(text: str) -> list[str]:
    return text.replace(",", " ").split()


def parse_options() -> argparse.Namespace:
    parser = Parser(description=__doc__)
    for name, split, about in [
        ("path", lines, "Check this Kustomize folder, chart, file or folder [default: config/default, or config/crd]"),
        ("values", lines, "Render charts with this file of values"),
        ("kinds", words, f"Test the sizes of these kinds, or of `none` [default: up to {DEFAULT_KINDS}]"),
        ("set", words, "Test the sizes with this number, such as objects=2000"),
        ("with-remedy", words, "Test the sizes with this remedy, such as streamed-lists"),
        ("public", words, "Let everyone read the objects of these kinds"),
    ]:
        parser.add_argument(f"--{name}", type=split, action="extend", default=[], help=about)
    for name, about in [
        ("base", "Compare with this Git revision or folder [default: where HEAD left origin/HEAD, or main]"),
        ("samples", "Copy objects from this file or folder [default: config/samples]"),
        ("accept", "Accept the changes in this file [default: .kab-accept.yaml]"),
        ("kab", "Run this binary [default: kab]"),
        ("out", "Write the reports to this new folder [default: a temporary one]"),
    ]:
        parser.add_argument(f"--{name}", default="", help=about)
    return parser.parse_args()


def run(*command: str | Path, env: dict[str, str] | None = None) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(
            command,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            env=os.environ | {"NO_COLOR": "1"} | (env or {}),
            check=False,
        )
    except OSError as error:
        message = f"Cannot run {command[0]}: {error.strerror}. Install it, or correct its path."
        raise CheckError(message, code=Exit.ENVIRONMENT) from error


def output_of(*command: str | Path, failure: str, env: dict[str, str] | None = None) -> str:
    done = run(*command, env=env)
    if done.returncode != 0:
        raise CheckError(failure, done.stderr)
    return done.stdout


def read_json(file: Path) -> Any:
    return json.loads(file.read_text(encoding="utf-8"))


def names(items: list[str]) -> str:
    more = f" and {len(items) - MAX_NAMES} more" if len(items) > MAX_NAMES else ""
    return ", ".join(items[:MAX_NAMES]) + more


def kinds(crds: list[Crd]) -> str:
    return names([crd.kind for crd in crds])


def base_commit(base: str) -> str:
    """Returns the commit at which HEAD left `base`, or `base` itself in a clone without that history."""
    advice = "Name a branch, a commit or a folder in `base`."
    for revision in [base] if base else ["origin/HEAD", "main", "master"]:
        found = run("git", "rev-parse", "--verify", "--end-of-options", f"{revision}^{{commit}}")
        if found.returncode == 0:
            commit = found.stdout.strip()
            return run("git", "merge-base", commit, "HEAD").stdout.strip() or commit
    if not base:
        raise CheckError(f"Git knows neither origin/HEAD nor main here. {advice}")
    # With --depth, the fetch would cut the history of a complete clone.
    is_shallow = run("git", "rev-parse", "--is-shallow-repository").stdout.strip() == "true"
    failure = f"Cannot fetch the base {base}. {advice} In a private repository, the checkout must keep its credentials."
    output_of("git", "fetch", *(["--depth=1"] if is_shallow else []), "--", "origin", base, failure=failure)
    return output_of("git", "rev-parse", "FETCH_HEAD", failure=failure).strip()


def check_out_base(base: str, scratch: Path) -> Path:
    """Returns the base's copy of the current folder. It changes neither the work tree nor the index."""
    if base and Path(base).is_dir() and run("git", "rev-parse", "--verify", "--end-of-options", base).returncode != 0:
        return Path(base)
    commit = base_commit(base)
    failure = f"Cannot read the base {commit}."
    top, _, prefix = output_of("git", "rev-parse", "--show-toplevel", "--show-prefix", failure=failure).partition("\n")
    # `git archive` would omit the files that have `export-ignore`.
    git = ["git", "-C", top, "-c", "core.sparseCheckout=false"]
    index = {"GIT_INDEX_FILE": str(scratch / "index")}
    output_of(*git, "read-tree", commit, failure=failure, env=index)
    output_of(*git, "checkout-index", "--all", f"--prefix={scratch}/base/", failure=failure, env=index)
    return scratch / "base" / prefix.removesuffix("\n")


def is_kustomization(folder: Path) -> bool:
    return any((folder / name).is_file() for name in KUSTOMIZATIONS)


def render(source: Path, values: list[Path], side: str) -> dict[Path, bytes]:
    """Returns the manifests that `source` deploys, by their origin. A missing `source` deploys nothing."""
    if source.name in [*KUSTOMIZATIONS, "Chart.yaml"]:
        source = source.parent
    command: list[str | Path]
    if is_kustomization(source):
        command = ["kustomize", "build"] if shutil.which("kustomize") else ["kubectl", "kustomize"]
    elif (source / "Chart.yaml").is_file():
        command = ["helm", "template", "--include-crds", "--skip-tests", "--dependency-update", "--namespace=default"]
        command += [f"--values={file}" for file in values]
        command += ["release"]
    elif source.is_dir():
        found: dict[Path, bytes] = {}
        for entry in sorted(source.iterdir()):
            is_folder = entry.is_dir() and not entry.is_symlink()
            if not entry.name.startswith(".") and (is_folder or entry.suffix in (".yaml", ".yml", ".json")):
                found |= render(entry, values, side)
        return found
    else:
        return {source: source.read_bytes()} if source.exists() else {}
    text = output_of(*command, source.absolute(), failure=f"Cannot render the manifests of {side}.")
    # Helm reports the download of dependencies on stdout, before the first document.
    start = text.find("---\n") if command[0] == "helm" else 0
    return {source: text[max(start, 0) :].encode()}


class Check:
    """One run of all checks. It writes the manifests to `out/new` and `out/base`, and kab's reports beside them."""

    def __init__(self, options: argparse.Namespace, out: Path, result: Result) -> None:
        self.options = options
        self.out = out
        self.result = result
        self.kab: str = options.kab or "kab"
        self.accept = Path(options.accept or ".kab-accept.yaml")
        self.samples = Path(options.samples or "config/samples")

    def run_all(self, base: Path) -> None:
        for path in [*self.options.values, self.options.samples]:
            if not Path(path).exists():
                raise CheckError(f"{path} does not exist. Correct `values` or `samples`.")
        old, new = self.read_sides(base)
        public = select(self.options.public, new, "public")
        is_default = not self.options.kinds
        named = [] if self.options.kinds == ["none"] else select(self.options.kinds, new, "kinds")
        self.check_change(old, new)
        if unserved := [crd for crd in new if not crd.serves_stored_version]:
            self.result.left_out.append(f"the RBAC and the sizes of {kinds(unserved)}, whose stored version is not served")
        served = [crd for crd in new if crd.serves_stored_version]
        self.check_access(served, public)
        candidates = self.candidates_for_sizes(old, served) if is_default else served
        sized = candidates[:DEFAULT_KINDS] if is_default else named
        if self.result.findings and sized:
            self.result.left_out.append(f"the sizes of {kinds(sized)}, which kab tests once the rest passes")
        else:
            self.check_sizes(sized)
        if others := [crd for crd in candidates if crd not in sized]:
            self.result.left_out.append(f"the sizes of {kinds(others)}; to test them, name them in `kinds`")

    def read_sides(self, base: Path) -> tuple[list[Crd], list[Crd]]:
        """Returns the CRDs of the base and of the change. Both use the same paths, so that no CRD can drop out."""
        roles = "config/default" if Path("config/default").is_dir() else "config/rbac"
        candidates = [self.options.path] if self.options.path else [["config/default"], ["config/crd", roles]]
        for paths in candidates:
            for path in self.options.path:
                if Path(path).is_absolute():
                    raise CheckError(f"{path} is absolute, so kab cannot find it in the base. Write a relative `path`.")
                if not Path(path).exists() and not (base / path).exists():
                    raise CheckError(f"{path} does not exist. Correct `path`.")
            new = self.read_side(Path(), paths, "new")
            old = self.read_side(base, paths, "base")
            if old or new:
                return old, new
        raise CheckError(
            f"There is no CRD in {names(candidates[-1] if self.options.path else ['config/default', 'config/crd'])}. "
            "Name your Kustomize folder, chart or files in `path`. If a value enables a chart's CRDs, set `values`."
        )

    def read_side(self, root: Path, paths: list[str], name: str) -> list[Crd]:
        side = "the base" if name == "base" else "this change"
        folder = self.out / name
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        (folder / "namespace.json").write_text(json.dumps(ANY_OBJECT))
        # The base gets a file of values that it does not have yet.
        values = [root / file if (root / file).exists() else Path(file) for file in self.options.values]
        manifests: dict[Path, bytes] = {}
        for path in paths:
            manifests |= render(root / path, values, side)
        for number, (origin, content) in enumerate(manifests.items()):
            (folder / f"{number}-{origin.stem}.yaml").write_bytes(content)
        command = [self.kab, "init", str(folder), "--list"]
        if name == "new" and self.samples.exists():
            # A project can have a folder of samples without a valid one.
            with_samples = run(*command, f"--sample={self.samples}")
            if with_samples.returncode == 0 or self.options.samples:
                command.append(f"--sample={self.samples}")
        listed = output_of(*command, failure=f"Cannot read the manifests of {side}.")
        return [Crd.parse(line) for line in listed.splitlines()]

    def run_kab(self, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
        print("kab", *arguments, file=sys.stderr, flush=True)
        done = run(self.kab, *arguments)
        with (self.out / "kab.log").open("a", encoding="utf-8") as log:
            print("$ kab", *arguments, f"\n{done.stderr}{done.stdout}", file=log)
        return done

    def check_change(self, old: list[Crd], new: list[Crd]) -> None:
        if not old or not new:
            for side in ["base", "new"]:
                (self.out / side / "placeholder.json").write_text(json.dumps(ANY_CRD))
        report = self.out / "change"
        accept = [f"--accept={self.accept}"] if self.accept.exists() else []
        done = self.run_kab(
            "inspect", self.out / "new", "--against", self.out / "base", "--api-server=require", "--out", report, *accept
        )
        if not (report / "inspection.json").exists():
            raise CheckError("kab could not compare the CRDs.", done.stderr, error_code(done))
        findings = self.change_findings(read_json(report / "inspection.json"))
        if done.returncode != 0 and not findings:
            raise CheckError("The comparison of the CRDs failed.", done.stderr + done.stdout, error_code(done))
        self.result.findings += findings
        note = "" if old else "; the base has no CRD at this path, so all are new"
        self.result.checked.append(f"the change of {kinds(new or old)}{note}")

    def change_findings(self, inspection: Any) -> list[Finding]:
        if_intended = f"add this line to {self.accept}"
        findings = []
        for found in inspection["findings"]:
            if found["severity"] == "problem" and found["accepted"] is None:
                line = f"- {{ id: {json.dumps(found['id'])}, problem: true, reason: WHY }}"
                detail = " ".join(found["details"])
                findings.append(Finding(Exit.PROBLEM, found["title"], detail, found["remedy"], if_intended, line))
        for gap in inspection["notSeen"]:
            if gap["accepted"] is None:
                finding = Finding(Exit.UNDECIDED, gap["subject"], gap["why"])
                # Nobody intends that the API server is missing.
                if gap["isUndecided"]:
                    finding.if_intended = if_intended
                    finding.accepting_line = f"- {{ id: {json.dumps(gap['id'])}, reason: WHY }}"
                findings.append(finding)
        return findings

    def check_access(self, crds: list[Crd], public: list[Crd]) -> None:
        if missing := next((crd.missing_role for crd in crds if crd.missing_role), None):
            title = f"kab cannot test the RBAC without {missing}."
            remedy = "If the cluster provides that role, put a copy of it into a file, and add that file to `path`."
            self.result.findings.append(Finding(Exit.UNDECIDED, title, remedy=remedy))
            return
        granted = [crd for crd in crds if crd.may_grant_access]
        for crd in granted:
            # The scenario's first intent lets the role `view` read.
            readers = ["--set", 'steps.rights.access.intent.0.who=["*"]'] if crd in public else []
            for finding in self.test(crd, "access", ["your-crd-rbac"], readers):
                if finding.code == Exit.PROBLEM and crd not in public:
                    finding.if_intended = "and everyone may read these objects, add this input to the action"
                    finding.accepting_line = f"public: {' '.join([*self.options.public, crd.kind])}"
                self.result.findings.append(finding)
        if granted:
            self.result.checked.append(f"the RBAC of {kinds(granted)}")
        if others := [crd for crd in crds if not crd.may_grant_access]:
            self.result.left_out.append(
                f"the RBAC of {kinds(others)}, for which these manifests grant no role; if others do, add them to `path`"
            )

    def candidates_for_sizes(self, old: list[Crd], new: list[Crd]) -> list[Crd]:
        """Starts with the CRDs that are new or have another size, then those with a sample, and then large ones."""
        if singletons := [crd for crd in new if crd.restricts_names]:
            self.result.left_out.append(f"the sizes of {kinds(singletons)}, whose objects must have a certain name")
        others = [crd for crd in new if not crd.restricts_names]
        if invalid := [crd for crd in others if not crd.has_valid_object]:
            self.result.left_out.append(
                f"the sizes of {kinds(invalid)}, for which kab has no valid object; add one to {self.samples}"
            )
        old_sizes = {crd.name: crd.size for crd in old}
        valid = [crd for crd in others if crd.has_valid_object]
        return sorted(valid, key=lambda crd: (old_sizes.get(crd.name) == crd.size, not crd.has_sample, -crd.size))

    def check_sizes(self, crds: list[Crd]) -> None:
        arguments = [f"--set={number}" for number in self.options.set]
        arguments += [f"--with-remedy={remedy}" for remedy in self.options.with_remedy]
        for crd in crds:
            findings = self.test(crd, "size", SIZE_SCENARIOS, arguments)
            # A busy machine can leave a claim undecided. A problem gets no second attempt.
            if findings and all(finding.code == Exit.UNDECIDED for finding in findings):
                findings = self.test(crd, "size-again", SIZE_SCENARIOS, arguments)
            for finding in findings:
                if finding.code == Exit.PROBLEM:
                    finding.if_intended = "give the action your own numbers, in an input such as"
                    finding.accepting_line = "set: objects=500 writes=1/s watchers=5 memory=8GB quota=4GiB"
                elif not finding.remedy:
                    finding.remedy = f"If the API server rejects the objects, add a valid one to {self.samples}."
            self.result.findings += findings
        if copied := [crd for crd in crds if crd.has_sample]:
            self.result.checked.append(f"the sizes of {kinds(copied)}, with copies of your samples")
        if generated := [crd for crd in crds if not crd.has_sample]:
            self.result.checked.append(
                f"the sizes of {kinds(generated)}, with generated objects, which are smaller than real ones; "
                f"add a valid sample to {self.samples}"
            )

    def test(self, crd: Crd, topic: str, scenarios: list[str], arguments: list[str]) -> list[Finding]:
        """Runs `scenarios` on the CRD, as a suite with the name `topic`."""
        folder = self.out / "kinds" / re.sub(r"[^a-z0-9.-]", "_", crd.name)
        folder.mkdir(parents=True, exist_ok=True)
        scenario = folder / "scenario.yaml"
        if not scenario.exists():
            # kab selects the same object as for the list.
            options = [f"--sample={self.samples}"] if crd.has_sample else []
            options += [f"--manifests={self.out / 'new'}"] if crd.may_grant_access else []
            done = self.run_kab("init", self.out / "new", f"--name={crd.name}", "--out", scenario, *options)
            if done.returncode != 0:
                return [Finding(error_code(done), f"{crd.kind}: kab cannot test this CRD.", output=done.stderr)]
        suite = {
            "apiVersion": "kab.dev/v1alpha1",
            "kind": "Suite",
            "metadata": {"name": topic, "summary": "Tests a CRD of your project."},
            "spec": {
                "describesCrd": True,
                "withoutNeeds": True,
                "parts": [{"title": "Your CRD", "run": [{"scenario": name} for name in scenarios]}],
            },
        }
        suite_file = self.out / f"{topic}.yaml"
        suite_file.write_text(json.dumps(suite))
        report = folder / topic
        done = self.run_kab("run", f"suite:{suite_file}", "--crd", scenario, "--fail-on=problem", "--out", report, *arguments)
        if done.returncode == 0:
            return []
        findings = suite_findings(report, crd.kind) if (report / "matrix.json").exists() else []
        if done.returncode != Exit.PROBLEM:
            # The user has a remedy for these.
            findings = [finding for finding in findings if finding.code != Exit.PROBLEM]
        return findings or [Finding(error_code(done), f"{crd.kind}: the test of {topic} failed.", output=done.stderr)]


def error_code(done: subprocess.CompletedProcess[str]) -> Exit:
    return Exit(done.returncode) if done.returncode in LABELS else Exit.ENVIRONMENT


def select(wanted: list[str], crds: list[Crd], option: str) -> list[Crd]:
    for name in wanted:
        if not any(name in (crd.kind, crd.name) for crd in crds):
            raise CheckError(f"`{option}` has {name}, but the kinds are: {kinds(crds) or 'none'}. Correct it.")
    return [crd for crd in crds if crd.kind in wanted or crd.name in wanted]


def suite_findings(folder: Path, kind: str) -> list[Finding]:
    findings = []
    for part in read_json(folder / "matrix.json")["parts"]:
        for row in part["rows"]:
            if row["state"] == "complete":
                report = read_json(folder / row["name"] / "report.json")
                findings += claim_findings(report, kind, row["mitigation"] or "")
            elif isinstance(row["state"], dict):
                findings.append(Finding(Exit.ENVIRONMENT, f"{kind}: {row['name']} failed.", row["state"]["broken"]))
            else:
                findings.append(Finding(Exit.UNDECIDED, f"{kind}: {row['name']} did not run.", row.get("notRun", "")))
    return findings


def claim_findings(report: Any, kind: str, mitigation: str) -> list[Finding]:
    findings = []
    for claim in report["claims"]:
        # The first verdict is that without a remedy.
        verdict = next((found for found in report["record"]["verdicts"] if found["claim"] == claim["id"]), None)
        if verdict is None:
            continue
        detail = verdict.get("summary") or verdict["reason"]
        if verdict["verdict"] == claim.get("problem"):
            title = verdict.get("cause") or claim.get("otherwise") or claim["statement"]
            findings.append(Finding(Exit.PROBLEM, f"{kind}: {title}", detail, mitigation))
        elif verdict["verdict"] != "confirmed":
            remedy = "If the machine was busy, run the job again."
            findings.append(Finding(Exit.UNDECIDED, f"{kind}: {claim['statement']}", detail, remedy))
    return findings


def wrapped(text: str, indent: str = "  ", max_lines: int = 4) -> list[str]:
    return textwrap.wrap(
        text, WIDTH, initial_indent=indent, subsequent_indent="  ", max_lines=max_lines, break_on_hyphens=False
    )


def describe(finding: Finding, known_remedies: set[str]) -> list[str]:
    shown = wrapped(f"{LABELS[finding.code]}: {finding.title}", indent="") + wrapped(finding.detail, max_lines=6)
    shown += [f"  {line[: 2 * WIDTH]}" for line in finding.output.strip().splitlines()[-15:]]
    if finding.remedy and finding.remedy not in known_remedies:
        known_remedies.add(finding.remedy)
        shown += wrapped(f"What to do: {finding.remedy}")
    if finding.accepting_line:
        shown += [f"  If this is intended, {finding.if_intended}:", f"    {finding.accepting_line}"]
    return [*shown, ""]


def summary(result: Result, max_lines: int) -> str:
    """Returns Markdown. All texts from the project are in one code block, so they stay text."""
    shown: list[str] = []
    known_remedies: set[str] = set()
    for index, finding in enumerate(result.ordered()):
        more = describe(finding, known_remedies)
        if shown and len(shown) + len(more) > max_lines:
            shown += [f"The log of this step has {len(result.findings) - index} more.", ""]
            break
        shown += more
    for what in [] if result.findings else result.checked:
        shown += wrapped(f"Checked: {what}.", indent="")
    for what in result.left_out:
        shown += wrapped(f"Not checked: {what}.", indent="")
    text = "\n".join(shown).rstrip()
    fence = "`" * max([3] + [len(ticks) + 1 for ticks in re.findall("`+", text)])
    heading = {
        Exit.PASSED: "✓ kab found no problem",
        Exit.PROBLEM: "✗ kab found a problem",
        Exit.UNDECIDED: "✗ kab could not decide everything",
    }.get(result.code(), "✗ kab could not check the CRDs")
    return f"### {heading}\n\n{fence}text\n{text}\n{fence}\n"


def main() -> Exit:
    result = Result()
    try:
        options = parse_options()
        out = Path(options.out or tempfile.mkdtemp(prefix="kab-check-")).absolute()
        out.mkdir(parents=True, exist_ok=True)
        if any(out.iterdir()):
            raise CheckError(f"{out} is not empty. Name a new folder in `out`.")
        print(f"The reports and kab.log are in {out}", file=sys.stderr)
        with tempfile.TemporaryDirectory() as scratch:
            Check(options, out, result).run_all(check_out_base(options.base, Path(scratch)))
    except CheckError as error:
        result.findings.append(Finding(error.code, str(error), output=error.output))
    except (OSError, ValueError, KeyError) as error:
        remedy = "If `kab` names a binary, it must have the version of this script."
        result.findings.append(Finding(Exit.ENVIRONMENT, f"Cannot read or write a file: {error!r}", remedy=remedy))
    print(summary(result, sys.maxsize))
    if file := os.environ.get("GITHUB_STEP_SUMMARY"):
        with open(file, "a", encoding="utf-8") as page:
            page.write(summary(result, MAX_LINES))
    return result.code()


if __name__ == "__main__":
    sys.exit(main())
