"""A tab of the console whose network, time zone and clock a test controls."""
import os
from typing import Any

from console_users import Tab, User
from harness.browser import Browser
from slow_link import SlowLink

MODULE = "import(document.querySelector('script').src.replace('main', '%s'))"
CLOCK = """window.skew = 0
window.Date = class extends Date {
    constructor(...given) { super(...given.length ? given : [Date.now()]) }
    static now() { return super.now() + skew }
}"""
# A notice does not fade, so its Undo waits for a slow machine.
KEEP_NOTICES = "(real => { window.setTimeout = (...given) => given[1] === 8000 ? 0 : real(...given) })(setTimeout)"
PASTE = """(selector, text) => {
    const clipboardData = new DataTransfer()
    clipboardData.setData("text", text)
    document.querySelector(selector).dispatchEvent(new ClipboardEvent("paste", {clipboardData, cancelable: true}))
}"""


class OfflineTab(Tab):
    def __init__(self, browser: Browser, user: User, link: SlowLink, zone: str = "UTC") -> None:
        self.link, self.zone = link, zone
        super().__init__(browser, user, "reminders", link.port)
        self.has(".reminders li, .empty")
        for name in ("quick", "reminder_editor", "ring_offline", "outbox_dialogs"):  # as the service worker keeps them
            self.module(name, "0")

    def open_as_stranger(self, url: str) -> Any:
        self.call("Emulation.setTimezoneOverride", timezoneId=self.zone)
        self.call("Page.addScriptToEvaluateOnNewDocument", source=f"{CLOCK};{KEEP_NOTICES}")
        return super().open_as_stranger(url)

    def module(self, name: str, expression: str) -> Any:
        """Evaluates an expression in which `module` is that module of the console."""
        return self.js(f"{MODULE % name}.then(module => {expression})")

    def set_clock(self, minutes: float) -> None:
        """Sets the page's date so far from the real one."""
        self.js(f"skew = {minutes * 60000}")

    def add(self, text: str) -> None:
        self.type(".quick input", text)
        self.press("Enter")

    def in_row(self, title: str, selector: str) -> None:
        """Activates a button in a reminder's row."""
        self.push("", f".reminders li:has(.tick[aria-label*='{title}']) {selector}")

    def in_menu(self, title: str, choice: str, menu: str = "More") -> None:
        self.in_row(title, f"[title={menu}]")
        self.push(choice, "[role=menuitem]")

    def undo(self, notice: str) -> None:
        self.has(".news", notice)
        self.push("Undo", ".news button")

    def paste(self, selector: str, text: str) -> None:
        self.has(selector)
        self.js(PASTE, selector, text)

    def edit(self, row: str, **fields: str | bool) -> None:
        self.in_row(row, ".summary > button")
        self.fill(**fields)
        self.push("Save")

    def flush(self) -> Any:
        """Mends the link, waits until the outbox has only refused entries, and returns these."""
        self.link.mend()
        self.module("outbox", "void (window.outbox = module.outbox)")
        self.wait("outbox.get().every(entry => entry.problem)")
        return self.js("outbox.get()")

    def review(self, name: str, selector: str = "main") -> None:
        """axe-core finds nothing, and it fits a phone. With SCREENSHOTS=FOLDER it keeps pictures."""
        self.check(selector)
        for width in (390, 1280):
            self.look(width=width, height=1000)
            assert self.js(f"(part => part.scrollWidth - part.clientWidth)(document.querySelector('{selector}'))") == 0
            if folder := os.environ.get("SCREENSHOTS"):
                self.screenshot(f"{folder}/{name}-{width}.png")
