"""usage: python3 -B release/site/test_site.py"""

import subprocess
import tempfile
import threading
import unittest
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from pathlib import Path

import build
import check
import pages
from navigation import Navigation


class SiteTest(unittest.TestCase):
    def folder(self, files):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        for name, text in files.items():
            file = Path(folder.name, name)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
        return Path(folder.name)

    def faults_of(self, markup):
        others = {"docs/b.html": '<h2 id="there">', "docs/b.md": "", "logo.svg": ""}
        return check.faults(self.folder({"index.html": markup} | others))

    def test_correct_links_pass(self):
        markup = '<a href="docs/b.html#there"><a href="https://example.com/a.md"><img src="logo.svg">'
        self.assertEqual(self.faults_of(markup), [])

    def test_each_fault_is_found(self):
        cases = {
            '<a href="docs/b.md">': "docs/b.md ends in raw Markdown",
            '<a href="docs/c.html">': "docs/c.html is missing",
            '<a href="docs/b.html#here">': "docs/b.html#here has no such anchor",
            '<a href="/docs/b.html">': "/docs/b.html does not work below a path",
            '<a href="../index.html">': "../index.html does not work below a path",
            '<script src="https://example.com/a.js"></script>': "https://example.com/a.js loads from another host",
            "<style>a { background: url(//example.com/a) }</style>": "//example.com/a loads from another host",
        }
        for markup, fault in cases.items():
            self.assertEqual(self.faults_of(markup), [f"index.html: {fault}"])

    def test_raw_markdown_is_found(self):
        for markdown in ("`until`", "**Plan**", "[the tour](tour.md)", "|---:|", "## Limits"):
            self.assertEqual(self.faults_of(f"<pre>a</pre><p>\n{markdown}\n</p>"), [f"index.html: {markdown} is raw Markdown"])

    def test_code_and_ordinary_signs_are_not_raw_markdown(self):
        markups = (
            "<pre><code><span># a comment</span> `date`</code> **a**</pre>",
            "<code>[a](b)</code><script>say(`a`)</script>",
            "<p>2 ** 3 ** 2, one ` sign, a | b, items[0] (the first), issue #3</p>",
        )
        for markup in markups:
            self.assertEqual(self.faults_of(markup), [])
        self.assertEqual(check.faults(self.folder({"nightly/a/report.html": "<p>unknown field `a`</p>"})), [])

    def test_a_named_file_must_exist(self):
        report = {"reports/a/report.html": "<code>data.json.gz</code> <code>docs/backup.md</code>"}
        faults = [f"reports/a/report.html: {name} is named, but missing" for name in ("data.json.gz", "docs/backup.md")]
        self.assertEqual(check.faults(self.folder(report)), faults)
        self.assertEqual(check.faults(self.folder(report | {"reports/a/data.json.gz": "", "docs/backup.html": ""})), [])

    def test_the_manual_may_name_the_files_of_a_run(self):
        self.assertEqual(self.faults_of("<code>record.json</code><pre><code>docs/none.md</code></pre>"), [])

    def test_a_named_file_becomes_a_link(self):
        site = pages.Site(self.folder({"a/data.json.gz": "", "docs/b.html": ""}), self.folder({}), Navigation({}, {}))
        for name, address in (("data.json.gz", "data.json.gz"), ("docs/b.md", "../docs/b.html")):
            code = f"<code>{name}</code>"
            self.assertEqual(site.with_links("a/report.html", code), f'<a href="{address}">{code}</a>')
            for markup in (f'<a href="#x">{code}</a>', f"<pre>{code}</pre>"):
                self.assertEqual(site.with_links("a/report.html", markup), markup)

    def test_a_report_may_load_only_the_files_of_the_site(self):
        self.assertEqual(
            pages.with_assets_allowed("default-src 'none'; style-src 'self' file:; script-src 'sha256-a'"),
            "default-src 'none'; style-src 'self' file:; script-src 'sha256-a' 'self'; img-src 'self'",
        )

    def test_the_repository_is_in_the_header_and_in_the_installation(self):
        repository = "https://example.com/a&b"
        self.assertIn('<a href="https://example.com/a&amp;b">Source</a>', Navigation({}, {}, repository=repository).header("a.html"))
        self.assertNotIn("Source", Navigation({}, {}).header("a.html"))
        self.assertEqual(
            build.with_clone("Run:\n```sh\ncargo kab\n```", repository),
            f"Run:\n```sh\ngit clone '{repository}' kab && cd kab\ncargo kab\n```",
        )

    def test_the_front_page_has_the_answer_and_the_picture_of_the_readme(self):
        answer = "<!-- answer -->\n**Only 7.**\n<!-- /answer -->"
        page = build.front_page(f"![badge](https://example.com/a.svg) Elsewhere ![A storm](a.svg)\n{answer}")
        self.assertIn("**Only 7.**", page)
        self.assertIn("![A storm](a.svg)", page)
        self.assertNotIn("Elsewhere", page)
        self.assertIn("[![A storm](a.svg)](a.md)", build.front_page(f"[![A storm](a.svg)](a.md)\n{answer}"))
        with self.assertRaises(SystemExit):
            build.front_page(answer)

    def test_links_lead_to_pages_or_to_the_repository(self):
        built = self.folder({"overview.html": "", "docs/index.html": "", "reports/x/risks.html": ""})
        checkout = self.folder({"scenarios/a.yaml": "", "harness/README.md": ""})
        site = pages.Site(built, checkout, Navigation({}, {}, repository="https://example.com/kab"))
        cases = {
            "README.html#glossary": "index.html#glossary",
            "../README.html#limits": "../overview.html#limits",
            "../reports/x/findings.md": "../reports/x/risks.html",
            "../scenarios/a.yaml": "https://example.com/kab/blob/HEAD/scenarios/a.yaml",
            "../scenarios/none.yaml": "../scenarios/none.yaml",
            "../harness/README.html": "../harness/README.html",
        }
        for link, address in cases.items():
            self.assertEqual(site.address("docs/a.html", link), address)
        self.assertIsNone(pages.Site(built, checkout, Navigation({}, {})).address("docs/a.html", "../scenarios/a.yaml"))

    def check_deployed(self, files):
        server = HTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=self.folder(files)))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        command = [Path(__file__).resolve().with_name("check-deployed.sh"), f"http://127.0.0.1:{server.server_port}/kab/", "42-1", "0"]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def test_the_deployed_build_passes(self):
        self.assertEqual(self.check_deployed({"kab/build.txt": "42-1\n"}).returncode, 0)

    def test_any_other_site_fails(self):
        cases = {"41-1": {"kab/build.txt": "41-1\n"}, "42-10": {"kab/build.txt": "42-10\n"}, "nothing": {"kab/index.html": ""}}
        for served, files in cases.items():
            result = self.check_deployed(files)
            self.assertEqual(result.returncode, 1)
            self.assertIn(f"has {served} instead of 42-1", result.stderr)


if __name__ == "__main__":
    unittest.main()
