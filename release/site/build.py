"""Builds the site: mdBook renders the Markdown, kab's own HTML pages are copied beside it, and Pagefind indexes both.

Each page keeps the path that it has in the repository. Start this with build.sh, which gets the two tools.
"""

import argparse
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path
from string import Template

import check
import pages
from navigation import Chapters, Contents, Navigation, chapters_of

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
FILES_OF_SUITE = ("*.html", "*.css", "*.svg", "data.json.gz", "revision.json")
# A result inside a closed fold-out would open a page on which the reader cannot see it.
NOT_SEARCHED = "details:not([open]), [aria-labelledby=details]"
ANSWER = re.compile(r"<!-- answer -->(.*?)<!-- /answer -->", re.DOTALL)
# A picture of the repository, with the link around it if it has one.
PICTURE = re.compile(r"(\[)?!\[[^]]*\]\((?!https:)[^)]+\)(?(1)\]\([^)]+\))")


def parts_of_manual() -> Contents:
    """Reads the tables of docs/README.md, so that the navigation needs no list of its own."""
    parts: Contents = {}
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


def contents_of_manual() -> Contents:
    start = {"Overview": "README.md", "The manual": "docs/README.md"}
    contents = {"Start": start} | parts_of_manual() | {"The project": PROJECT_PAGES}
    listed = chapters_of(contents).values()
    if unlisted := {f"docs/{file.name}" for file in (ROOT / "docs").glob("*.md")} - set(listed):
        sys.exit(f"{', '.join(sorted(unlisted))} would have no place in the navigation; add a row to docs/README.md")
    return contents


def as_html(contents: Contents) -> Contents:
    return {part: {title: pages.html_path(path) for title, path in chapters.items()} for part, chapters in contents.items()}


def front_page(readme: str) -> str:
    """Takes the answer and the picture from the README, so that the front page has no figures of its own."""
    answer = ANSWER.search(readme)
    picture = PICTURE.search(readme)
    if answer is None or picture is None:
        sys.exit("the front page needs the block <!-- answer --> and a picture from README.md; restore them there")
    return Template((HERE / "front.md").read_text(encoding="utf-8")).substitute(answer=answer[1], picture=picture[0])


def with_clone(installation: str, repository: str) -> str:
    """Starts the first commands of the installation with a `git clone`."""
    before, fence, after = installation.partition("```sh\n")
    if not fence:
        sys.exit("docs/installation.md has no block of `sh` commands for the `git clone`; add one")
    return f"{before}{fence}git clone {shlex.quote(repository)} kab && cd kab\n{after}"


def render_markdown(chapters: Chapters, repository: str | None) -> None:
    texts = {path: (ROOT / path).read_text(encoding="utf-8") for path in chapters.values()}
    if repository:
        texts["docs/installation.md"] = with_clone(texts["docs/installation.md"], repository)
    texts["overview.md"] = texts.pop("README.md")
    texts["index.md"] = front_page(texts["overview.md"])
    texts["search.md"] = (HERE / "search.md").read_text(encoding="utf-8")
    titles = {path: title for title, path in chapters.items()}
    titles |= {"overview.md": "Overview", "index.md": "Can Kubernetes be your database?", "search.md": "Search"}
    # mdBook renders the pages that this file lists, and takes their titles from it.
    texts["SUMMARY.md"] = "".join(f"- [{titles[path]}]({path})\n" for path in texts)
    for path, text in texts.items():
        file = STAGE / "src" / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")
    shutil.copy(HERE / "book.toml", STAGE)
    shutil.copytree(HERE / "theme", STAGE / "theme")
    subprocess.run(["mdbook", "build", STAGE], check=True)
    (STAGE / "book/toc.html").unlink()
    copy_files(STAGE / "book", SITE, ("*.html", "highlight.js"))


def copy_files(folder: Path, target: Path, patterns: Iterable[str]) -> None:
    for pattern in patterns:
        for file in folder.rglob(pattern):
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
        help="link to this repository and its source files, such as https://github.com/OWNER/kab [default: no such links]",
    )
    parser.add_argument("--nightly", metavar="FOLDER", type=Path, help="add these pages of a night below nightly/")
    options = parser.parse_args()
    if options.repository and not options.repository.startswith("https://"):
        parser.error(f"--repository is {options.repository}; give the https:// address that a browser shows")
    if options.nightly and not (options.nightly / "index.html").is_file():
        parser.error(f"{options.nightly} has no index.html; name the folder `pages` that nightly/run.sh has written")

    repository = options.repository and options.repository.rstrip("/").removesuffix(".git")
    manual = contents_of_manual()
    reports = {"Reports": written_reports() | GENERATED_PAGES}
    shutil.rmtree(STAGE, ignore_errors=True)
    render_markdown(chapters_of(manual | reports), repository)
    shutil.copytree(HERE / "assets", SITE, dirs_exist_ok=True)
    shutil.copy(ROOT / "harness/report/templates/style.css", SITE)
    copy_files(ROOT / "docs", SITE / "docs", ("*.png", "*.svg"))
    for suite in published_suites():
        copy_files(suite, SITE / suite.relative_to(ROOT), FILES_OF_SUITE)
    if options.nightly:
        copy_files(options.nightly, SITE / "nightly", FILES_OF_SUITE)
    navigation = Navigation(as_html(manual), as_html(reports), bool(options.nightly), repository or None)
    pages.Site(SITE, ROOT, navigation).finish_pages()
    pagefind = [sys.executable, "-m", "pagefind_bin", "--site", str(SITE), "--exclude-selectors", NOT_SEARCHED, "--silent"]
    subprocess.run(pagefind, check=True)

    if faults := check.faults(SITE):
        sys.exit("\n".join([*faults, f"the site has {len(faults)} faults; correct them in their source files"]))
    if not options.repository:
        print("The site has no links to the repository or to source files, because --repository is missing.")
    print(f"To look at the site, run: python3 -m http.server --bind 127.0.0.1 --directory {SITE}")


if __name__ == "__main__":
    main()
