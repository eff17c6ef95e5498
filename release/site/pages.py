"""Joins the HTML pages of mdBook and of kab: gives them one look, corrects their links, and marks what Pagefind indexes."""

import html
import posixpath
import re
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

import check
import navigation
from navigation import Navigation, relative

LINK = re.compile(r'<a href="([^"]*)"')
HEADING = re.compile(r"<h[23]\b[^>]*>(.*?)</h[23]>", re.DOTALL)
SECTION = re.compile(r'<h2 id="([^"]*)">(.*?)</h2>', re.DOTALL)
# The first alternative skips the elements in which code must not become a link.
INLINE_CODE = re.compile(r"<(a|pre|script)\b.*?</\1>|<code>([^<]*)</code>", re.DOTALL)
POLICY = re.compile(r'(?<=<meta http-equiv="Content-Security-Policy" content=")[^"]*')
ASSETS = """
<link rel="icon" href="{root}/logo.svg">
<link rel="stylesheet" href="{root}/style.css">
<link rel="stylesheet" href="{root}/site.css">
<script src="{root}/site.js"></script>"""
# The pages whose HTML has another name than their Markdown.
HTML_NAMES = {"README": "index", "findings": "risks"}
# The README of the repository cannot be index.html, because the site has a front page of its own.
OVERVIEW = "overview.html"


def html_path(path: str) -> str:
    """Returns where the site has the page that is at `path` in the repository."""
    stem = posixpath.splitext(path)[0]
    if stem == "README":
        return OVERVIEW
    folder, name = posixpath.split(stem)
    return posixpath.join(folder, HTML_NAMES.get(name, name) + ".html")


def plain(markup: str) -> str:
    return html.unescape(re.sub(r"<[^>]*>", "", markup)).strip()


def with_anchors(text: str) -> str:
    """Gives each heading the anchor that GitHub gives it, because the manual links to the Markdown of kab's pages."""
    ids = set(re.findall(r' id="([^"]*)"', text))

    def add_anchor(heading: re.Match[str]) -> str:
        anchor = re.sub(r"[^\w-]", "", plain(heading[1]).lower().replace(" ", "-"))
        if anchor in ids:
            return heading[0]
        ids.add(anchor)
        return f'<a id="{anchor}"></a>{heading[0]}'

    return HEADING.sub(add_anchor, text)


def with_assets_allowed(policy: str) -> str:
    """Extends the Content Security Policy of a report by the site's own styles, script and logo."""
    sources = dict(directive.strip().split(" ", 1) for directive in policy.split(";"))
    for name in ("style-src", "script-src", "img-src"):
        if "'self'" not in sources.get(name, ""):
            sources[name] = f"{sources.get(name, '')} 'self'".strip()
    return "; ".join(f"{name} {allowed}" for name, allowed in sources.items())


def search_attributes(page: str) -> str:
    if page == "search.html" or page.startswith("nightly/"):
        return ""
    # The many reports repeat the words of the few guides, which a reader needs first.
    if page.startswith("reports/") and page.count("/") > 1 and page not in (navigation.ARTICLE, navigation.CALCULATOR):
        return ' data-pagefind-body data-pagefind-weight="0.2"'
    return " data-pagefind-body"


@dataclass
class Site:
    folder: Path
    checkout: Path
    navigation: Navigation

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
            target = html_path(target)
            # mdBook has replaced the ending of each link to Markdown.
            sources.append(f"{stem}.md")
        # A report does not know whether the front page of its suite is an article, whose script forwards this anchor.
        results = posixpath.join(posixpath.dirname(target), "results.html")
        if target.endswith("/index.html") and ending == "#method" and (self.folder / results).is_file():
            target = results
        if (self.folder / target).is_file():
            return relative(target, page) + ending
        source = next((path for path in sources if (self.checkout / path).exists()), None)
        # The check reports a missing file, and a page that the site should have.
        if source is None or source.endswith(".md"):
            return link
        if self.navigation.repository is None:
            return None
        return f"{self.navigation.repository}/blob/HEAD/{source}{ending}"

    def with_links(self, page: str, text: str) -> str:
        """Corrects the links of `page`, and links each file of the site that it names."""

        def correct(link: re.Match[str]) -> str:
            address = self.address(page, html.unescape(link[1]))
            return f'<a href="{html.escape(address)}"' if address is not None else "<a"

        def link_file(code: re.Match[str]) -> str:
            target = check.named_file(page, code[2] or "")
            if target is None or not (self.folder / target).is_file():
                return code[0]
            return f'<a href="{relative(target, page)}">{code[0]}</a>'

        return INLINE_CODE.sub(link_file, LINK.sub(correct, text))

    def finished(self, page: str, text: str) -> str:
        text = with_anchors(self.with_links(page, text))
        if contents := self.navigation.contents_of(page):
            headings = {plain(title): f"#{anchor}" for anchor, title in SECTION.findall(text)}
            text = text.replace("<main>", navigation.sidebar(contents, page, headings) + "<main>", 1)
            text = text.replace("</main>", navigation.pager(contents, page) + "</main>", 1)
        text = POLICY.sub(lambda policy: with_assets_allowed(policy[0]), text, count=1)
        # The page's own styles follow its title, so they override those of the site.
        text = text.replace("</title>", "</title>" + ASSETS.format(root=relative(".", page)), 1)
        text = text.replace("<body>", "<body>\n" + self.navigation.header(page), 1)
        return text.replace("<main", "<main" + search_attributes(page), 1)

    def finish_pages(self) -> None:
        for file in self.folder.rglob("*.html"):
            page = file.relative_to(self.folder).as_posix()
            file.write_text(self.finished(page, file.read_text(encoding="utf-8")), encoding="utf-8")
