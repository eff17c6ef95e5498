"""Checks that a site works below any path, loads nothing from other hosts, shows no raw Markdown, and has each file that
its pages link to or name.
"""

import posixpath
import re
from collections.abc import Iterator
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

STYLE_URL = re.compile(r"""(?:url\(\s*|@import\s+(?=["']))["']?([^"')]+)""")
# Inline code, bold text, a link, the line below the head of a table, and a heading.
MARKDOWN = re.compile(r"`[^`]+`|\*\*\w[^*]*\*\*|\[[^]]+\]\([^)\s]+\)|\| *:?-{3,}:? *\||^#{1,6} \w.*", re.MULTILINE)
VERBATIM = {"code", "pre", "script", "style", "textarea"}
WRITTEN_PAGE = re.compile(r"((?:docs|reports)/[a-z0-9-]+)\.md")
DATA_FILE = re.compile(r"[\w-]+\.(?:json|jsonl|csv)(?:\.gz)?")


def named_file(page: str, code: str) -> str | None:
    """Returns the path in the site of the file that this inline code names, if a reader expects to find it there.

    The manual also names the files of the reader's own runs, so only a report promises a file of data.
    """
    if written := WRITTEN_PAGE.fullmatch(code):
        return f"{written[1]}.html"
    if posixpath.basename(page) == "report.html" and DATA_FILE.fullmatch(code):
        return posixpath.join(posixpath.dirname(page), code)
    return None


class Page(HTMLParser):
    def __init__(self, text: str) -> None:
        super().__init__()
        self.ids: set[str] = set()
        self.links: list[str] = []
        self.resources: list[str] = []
        self.inline_code: list[str] = []
        self.raw_markdown: list[str] = []
        self.open_verbatim: list[str] = []
        self.feed(text)
        self.close()

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        if tag in VERBATIM:
            self.open_verbatim.append(tag)
        for name, value in attrs:
            if not value:
                continue
            if name == "id":
                self.ids.add(value)
            elif tag == "a" and name == "href":
                self.links.append(value)
            elif name in ("href", "src", "srcset", "action"):
                self.resources.append(value)

    def handle_endtag(self, tag: str) -> None:
        if self.open_verbatim[-1:] == [tag]:
            self.open_verbatim.pop()

    def handle_data(self, data: str) -> None:
        match self.open_verbatim:
            case []:
                self.raw_markdown += MARKDOWN.findall(data)
            case ["code"]:
                self.inline_code.append(data)
            case ["style"]:
                self.resources += STYLE_URL.findall(data)


def fault(site: Path, pages: dict[Path, Page], file: Path, address: str) -> str | None:
    """Says what is wrong with an address that must stay within the site."""
    parts = urlsplit(address)
    if parts.scheme == "data":
        return None
    if parts.scheme or parts.netloc:
        return "loads from another host"
    target = (file.parent / unquote(parts.path)).resolve() if parts.path else file
    if parts.path.startswith("/") or not target.is_relative_to(site):
        return "does not work below a path"
    if target.suffix == ".md":
        return "ends in raw Markdown"
    if not target.is_file():
        return "is missing"
    if parts.fragment and target in pages and unquote(parts.fragment) not in pages[target].ids:
        return "has no such anchor"
    return None


def faults_of_text(site: Path, path: str, page: Page) -> Iterator[str]:
    for markdown in page.raw_markdown:
        yield f"{path}: {markdown} is raw Markdown"
    for code in page.inline_code:
        target = named_file(path, code)
        if target and not (site / target).is_file():
            yield f"{path}: {code} is named, but missing"


def faults(site: Path) -> list[str]:
    site = site.resolve()
    pages = {file: Page(file.read_text(encoding="utf-8")) for file in site.rglob("*.html")}
    addresses = {file: STYLE_URL.findall(file.read_text(encoding="utf-8")) for file in site.rglob("*.css")}
    for file, page in pages.items():
        addresses[file] = page.resources + [link for link in page.links if not urlsplit(link).scheme]
    found = set()
    for file, of_file in addresses.items():
        for address in set(of_file):
            if cause := fault(site, pages, file, address):
                found.add(f"{file.relative_to(site)}: {address} {cause}")
    for file, page in pages.items():
        path = file.relative_to(site).as_posix()
        # A night quotes the errors of servers. They may look like Markdown, and must not stop the deployment.
        if not path.startswith("nightly/"):
            found.update(faults_of_text(site, path, page))
    return sorted(found)
