"""Joins the HTML pages of mdBook and of kab: gives them one header, corrects their links, and marks what Pagefind indexes."""

import html
import posixpath
import re
from dataclasses import dataclass
from pathlib import Path
from string import Template
from urllib.parse import urlsplit

HEADER = Template((Path(__file__).parent / "header.html").read_text(encoding="utf-8"))
LINK = re.compile(r'<a href="([^"]*)"')
HEADING = re.compile(r"<h[23]\b[^>]*>(.*?)</h[23]>", re.DOTALL)
# The pages whose HTML has another name than their Markdown.
HTML_NAMES = {"README": "index", "findings": "risks"}


def with_anchors(text: str) -> str:
    """Gives each heading the anchor that GitHub gives it, because the manual links to the Markdown of kab's pages."""
    ids = set(re.findall(r' id="([^"]*)"', text))

    def add_anchor(heading: re.Match[str]) -> str:
        title = html.unescape(re.sub(r"<[^>]*>", "", heading[1]))
        anchor = re.sub(r"[^\w-]", "", title.strip().lower().replace(" ", "-"))
        if anchor in ids:
            return heading[0]
        ids.add(anchor)
        return f'<a id="{anchor}"></a>{heading[0]}'

    return HEADING.sub(add_anchor, text)


def search_attributes(page: str) -> str:
    if page == "search.html" or page.startswith("nightly/"):
        return ""
    # The many reports repeat the words of the few guides, which a reader needs first.
    is_generated = page.startswith("reports/") and page.count("/") > 1 and page != "reports/published/index.html"
    if is_generated:
        return ' data-pagefind-body data-pagefind-weight="0.2"'
    return " data-pagefind-body"


@dataclass
class Site:
    folder: Path
    checkout: Path
    repository: str | None

    def address(self, page: str, link: str) -> str | None:
        """Returns where a link of `page` must lead, or None for a source file if there is no repository."""
        parts = urlsplit(link)
        if parts.scheme or not parts.path:
            return link
        ending = link.removeprefix(parts.path)
        target = posixpath.normpath(posixpath.join(posixpath.dirname(page), parts.path))
        stem, suffix = posixpath.splitext(target)
        sources = [target]
        if suffix in (".md", ".html"):
            folder, name = posixpath.split(stem)
            target = posixpath.join(folder, HTML_NAMES.get(name, name) + ".html")
            # mdBook has replaced the ending of each link to Markdown.
            sources.append(f"{stem}.md")
        # A report does not know whether the front page of its suite is an article, whose script forwards this anchor.
        results = posixpath.join(posixpath.dirname(target), "results.html")
        if target.endswith("/index.html") and ending == "#method" and (self.folder / results).is_file():
            target = results
        if (self.folder / target).is_file():
            return posixpath.relpath(target, posixpath.dirname(page) or ".") + ending
        source = next((path for path in sources if (self.checkout / path).exists()), None)
        # The check reports a missing file, and a page that the site should have.
        if source is None or source.endswith(".md"):
            return link
        if self.repository is None:
            return None
        return f"{self.repository.rstrip('/').removesuffix('.git')}/blob/HEAD/{source}{ending}"

    def finished(self, page: str, text: str) -> str:
        def correct(link: re.Match[str]) -> str:
            address = self.address(page, html.unescape(link[1]))
            return f'<a href="{html.escape(address)}"' if address is not None else "<a"

        root = posixpath.relpath(".", posixpath.dirname(page) or ".")
        nightly = f'<a href="{root}/nightly/index.html">Last night</a>' if (self.folder / "nightly").is_dir() else ""
        header = HEADER.substitute(root=root, nightly=nightly)
        text = with_anchors(LINK.sub(correct, text))
        start = re.search(r"<main\b[^>]*(?=>)", text) or re.search(r"<body\b[^>]*(?=>)", text)
        if start is None:
            return text
        # Pagefind would take the first heading of the page, which in mdBook is the name of the site.
        content = text[start.end() + 1 :].replace("<h1", '<h1 data-pagefind-meta="title"', 1)
        return f"{text[: start.end()]}{search_attributes(page)}>{header}{content}"

    def finish_pages(self) -> None:
        for file in self.folder.rglob("*.html"):
            page = file.relative_to(self.folder).as_posix()
            # mdBook shows this one in a frame, as the navigation of browsers without JavaScript.
            if page != "toc.html":
                file.write_text(self.finished(page, file.read_text(encoding="utf-8")), encoding="utf-8")
