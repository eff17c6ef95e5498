"""Builds the site: mdBook renders the Markdown, kab's own HTML pages are copied over its output, and Pagefind indexes both.

Each page keeps the path that it has in the repository. Start this with build.sh, which gets the two tools.
"""

import argparse
import re
import shutil
import subprocess
import sys
from pathlib import Path

import check
import pages

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
STAGE = ROOT / "target" / "site"
SITE = STAGE / "public"
FIRST_LINK_OF_ROW = re.compile(r"\| \[(.+?)\]\((.+?\.md)\)")
PROJECT_PAGES = {
    "The built-in scenarios": "scenarios/README.md",
    "The Helm chart": "release/chart/README.md",
    "What is tested on kind": "kind-config/README.md",
    "The node image": "kind-config/node-image/README.md",
    "Benchmarks of kab": "benches/README.md",
    "Architecture": "ARCHITECTURE.md",
    "Contributing": "CONTRIBUTING.md",
    "Changelog": "CHANGELOG.md",
}
# The generated pages that have no counterpart in HTML.
GENERATED_PAGES = {
    "Conditions of the published runs": "reports/published/method.md",
    "Costs per unit": "reports/published/costs.md",
}

Chapters = dict[str, str]
"""The path of each page in the repository, by its title."""


def parts_of_manual() -> dict[str, Chapters]:
    """Reads the tables of docs/README.md, so that the navigation needs no list of its own."""
    parts: dict[str, Chapters] = {}
    heading = ""
    for line in (ROOT / "docs/README.md").read_text(encoding="utf-8").splitlines():
        if line.startswith("## "):
            heading = line.removeprefix("## ")
        elif row := FIRST_LINK_OF_ROW.match(line):
            parts.setdefault(heading, {})[row[1]] = f"docs/{row[2]}"
    return parts


def written_reports() -> Chapters:
    files = sorted((ROOT / "reports").glob("*.md"), key=lambda file: (file.name != "README.md", file.name))
    titles = [file.read_text(encoding="utf-8").partition("\n")[0].removeprefix("# ") for file in files]
    return {title: f"reports/{file.name}" for title, file in zip(titles, files)}


def stage_markdown(source: Path) -> None:
    start = {"kab": "README.md", "What we found": "reports/published/README.md", "The manual": "docs/README.md"}
    parts = parts_of_manual() | {"Reports": written_reports() | GENERATED_PAGES, "The project": PROJECT_PAGES}
    summary = [f"[{title}]({path})" for title, path in start.items()]
    for part, chapters in parts.items():
        summary += ["", f"# {part}", ""] + [f"- [{title}]({path})" for title, path in chapters.items()]
    summary += ["", "[Search](search.md)", ""]

    paths = [path for chapters in [start, *parts.values()] for path in chapters.values()]
    if unlisted := {f"docs/{file.name}" for file in (ROOT / "docs").glob("*.md")} - set(paths):
        sys.exit(f"{', '.join(sorted(unlisted))} would have no place in the navigation; add a row to docs/README.md")
    for path in paths:
        (source / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / path, source / path)
    shutil.copy(HERE / "search.md", source)
    (source / "SUMMARY.md").write_text("\n".join(summary), encoding="utf-8")


def copy_pages(folder: Path, target: Path) -> None:
    for file in folder.rglob("*"):
        if file.suffix in (".html", ".css", ".svg"):
            copy = target / file.relative_to(folder)
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, copy)


def published_suites() -> list[Path]:
    """Leaves out the folders of the user's own runs, which can name hosts and paths."""
    kept = re.findall(r"^!/(reports/[\w-]+)$", (ROOT / ".gitignore").read_text(encoding="utf-8"), re.MULTILINE)
    return [ROOT / path for path in kept]


def main() -> None:
    parser = argparse.ArgumentParser(prog="just site", description="Build the site in target/site/public.")
    parser.add_argument(
        "--repository",
        metavar="URL",
        help="link to source files in this repository, such as https://github.com/OWNER/kab [default: no such links]",
    )
    parser.add_argument("--nightly", metavar="FOLDER", type=Path, help="add these pages of a night below nightly/")
    options = parser.parse_args()
    if options.repository and not options.repository.startswith("https://"):
        parser.error(f"--repository is {options.repository}; give the https:// address that a browser shows")
    if options.nightly and not (options.nightly / "index.html").is_file():
        parser.error(f"{options.nightly} has no index.html; name the folder `pages` that nightly/run.sh has written")

    shutil.rmtree(STAGE, ignore_errors=True)
    stage_markdown(STAGE / "src")
    for name in ("book.toml", "site.css"):
        shutil.copy(HERE / name, STAGE)
    subprocess.run(["mdbook", "build", STAGE, "--dest-dir", SITE], check=True)
    for suite in published_suites():
        copy_pages(suite, SITE / suite.relative_to(ROOT))
    for picture in (ROOT / "docs").glob("*.png"):
        shutil.copy(picture, SITE / "docs")
    if options.nightly:
        copy_pages(options.nightly, SITE / "nightly")
    pages.Site(SITE, ROOT, options.repository).finish_pages()
    subprocess.run([sys.executable, "-m", "pagefind_bin", "--site", SITE, "--silent"], check=True)

    if faults := check.faults(SITE):
        sys.exit("\n".join([*faults, f"the site has {len(faults)} faulty links; correct them in their source files"]))
    if not options.repository:
        print("Links to source files are plain text, because --repository is missing.")
    print(f"To look at the site, run: python3 -m http.server --bind 127.0.0.1 --directory {SITE}")


if __name__ == "__main__":
    main()
