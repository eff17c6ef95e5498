"""usage: python3 -B release/site/test_site.py"""

import tempfile
import unittest
from pathlib import Path

import check
import pages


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

    def test_links_lead_to_pages_or_to_the_repository(self):
        built = self.folder({"docs/index.html": "", "reports/x/risks.html": ""})
        checkout = self.folder({"scenarios/a.yaml": "", "harness/README.md": ""})
        site = pages.Site(built, checkout, "https://example.com/kab.git")
        cases = {
            "README.html#glossary": "index.html#glossary",
            "../reports/x/findings.md": "../reports/x/risks.html",
            "../scenarios/a.yaml": "https://example.com/kab/blob/HEAD/scenarios/a.yaml",
            "../scenarios/none.yaml": "../scenarios/none.yaml",
            "../harness/README.html": "../harness/README.html",
        }
        for link, address in cases.items():
            self.assertEqual(site.address("docs/a.html", link), address)
        self.assertIsNone(pages.Site(built, checkout, None).address("docs/a.html", "../scenarios/a.yaml"))


if __name__ == "__main__":
    unittest.main()
