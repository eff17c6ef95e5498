"""The header of all pages, and the contents and the links to the neighbours of a page that was written in Markdown."""

import html
import posixpath
from dataclasses import dataclass
from pathlib import Path
from string import Template

HEADER = Template((Path(__file__).parent / "header.html").read_text(encoding="utf-8"))
ARTICLE = "reports/published/index.html"
CALCULATOR = "reports/published/calculator.html"
MANUAL = "docs/index.html"
REPORTS = "reports/index.html"
NIGHT = "nightly/index.html"

type Chapters = dict[str, str]
"""The path of each page, by its title."""

type Contents = dict[str, Chapters]
"""The pages of one sidebar, by the heading of their part."""


def relative(target: str, page: str) -> str:
    return posixpath.relpath(target, posixpath.dirname(page) or ".")


def link(title: str, address: str, is_current: bool = False) -> str:
    current = ' aria-current="true"' if is_current else ""
    return f'<a href="{html.escape(address)}"{current}>{html.escape(title)}</a>'


def chapters_of(contents: Contents) -> Chapters:
    return {title: path for chapters in contents.values() for title, path in chapters.items()}


@dataclass
class Navigation:
    manual: Contents
    reports: Contents
    has_night: bool = False
    repository: str | None = None

    def section_of(self, page: str) -> str | None:
        """Returns the entry of the header to which `page` belongs."""
        if page in (ARTICLE, CALCULATOR):
            return page
        if page in chapters_of(self.manual).values():
            return MANUAL
        return {"reports": REPORTS, "nightly": NIGHT}.get(page.partition("/")[0])

    def header(self, page: str) -> str:
        sections = {"What we found": ARTICLE, "Calculator": CALCULATOR, "Manual": MANUAL, "Reports": REPORTS}
        if self.has_night:
            sections["Last night"] = NIGHT
        links = [link(title, relative(path, page), path == self.section_of(page)) for title, path in sections.items()]
        if self.repository:
            links.append(link("Source", self.repository))
        return HEADER.substitute(root=relative(".", page), links="".join(links))

    def contents_of(self, page: str) -> Contents | None:
        return next((contents for contents in (self.manual, self.reports) if page in chapters_of(contents).values()), None)


def sidebar(contents: Contents, page: str, headings: Chapters) -> str:
    """Lists `contents`, and below the entry of `page` its `headings`, each with its anchor."""
    own_headings = "".join(f"<li>{link(title, anchor)}</li>" for title, anchor in headings.items())
    lines = ['<button type="button" class="site-menu" popovertarget="site-contents">☰ Contents</button>']
    lines.append('<nav id="site-contents" aria-label="Contents" popover>')
    for part, chapters in contents.items():
        lines.append(f"<b>{html.escape(part)}</b><ul>")
        for title, path in chapters.items():
            below = f"<ul>{own_headings}</ul>" if path == page and headings else ""
            lines.append(f"<li>{link(title, relative(path, page), path == page)}{below}</li>")
        lines.append("</ul>")
    return "\n".join([*lines, "</nav>"])


def pager(contents: Contents, page: str) -> str:
    chapters = list(chapters_of(contents).items())
    position = [path for _, path in chapters].index(page)
    links = []
    for relation, label, neighbour in (("prev", "Previous", position - 1), ("next", "Next", position + 1)):
        if 0 <= neighbour < len(chapters):
            title, path = chapters[neighbour]
            links.append(f'<a rel="{relation}" href="{relative(path, page)}"><small>{label}</small>{html.escape(title)}</a>')
    return f'<nav class="site-pager" aria-label="Previous and next page">{"".join(links)}</nav>'
