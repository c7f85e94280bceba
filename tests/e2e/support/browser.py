"""The base class of tests that drive a browser (tools/lib/harness/browser.py)."""
import re
import unittest

from belfry import NodeTest
from harness.browser import Browser


class BrowserTest(NodeTest):
    """A node for all tests of the class, a browser for all of the file. An error that a page told fails the test, unless the test expects it."""

    browser = None  # started by the first class of a file, closed after the last
    needs_full_browser = False  # the same for all classes of a file

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.addClassCleanup(cls.node.close)
        cls.start_browser()

    @classmethod
    def start_browser(cls):
        if BrowserTest.browser is None:
            BrowserTest.browser = Browser(full=cls.needs_full_browser)
            unittest.addModuleCleanup(BrowserTest.browser.close)
            unittest.addModuleCleanup(setattr, BrowserTest, "browser", None)

    @classmethod
    def tearDownClass(cls):
        pass  # the clean-ups do it, also when the browser did not start

    def setUp(self):
        self.browser.errors.clear()
        self.expected = []
        self.addCleanup(lambda: self.assertEqual([e for e in self.browser.errors if not any(re.search(p, e) for p in self.expected)], []))

    def expect_errors(self, pattern):
        """Errors that fit the pattern are what this test wants."""
        self.expected.append(pattern)

    def page(self, url=None, **look):
        """A tab that is closed after the test."""
        page = self.browser.page(url, **look)
        self.addCleanup(page.close)
        return page


class FullBrowserTest(BrowserTest):
    needs_full_browser = True
