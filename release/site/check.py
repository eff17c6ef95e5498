"""Checks that a site works below any path, loads nothing from other hosts, and has no link to Markdown or to a missing target."""

import re
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

STYLE_URL = re.compile(r"""(?:url\(\s*|@import\s+(?=["']))["']?([^"')]+)""")


class Page(HTMLParser):
    def __init__(self, text: str) -> None:
        super().__init__()
        self.ids: set[str] = set()
        self.links: list[str] = []
        self.resources: list[str] = []
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if not value:
                continue
            if name == "id":
                self.ids.add(value)
            elif tag == "a" and name == "href":
                self.links.append(value)
            elif name in ("href", "src", "srcset", "action"):
                self.resources.append(value)

    def handle_data(self, data: str) -> None:
        if self.lasttag == "style":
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
    return sorted(found)
