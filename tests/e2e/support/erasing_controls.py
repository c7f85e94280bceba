"""Finds the console's controls that erase something, by pressing every button of a view, and tries each."""
import re
from collections.abc import Callable, Sequence
from typing import Any

from console_users import Tab
from harness import wait
from harness.browser import AIM
from harness.settings import ROOT
from village import GO

Step = str | Callable[[Tab], object]  # a selector to click, or a function

# While sessionStorage has "sent", it gets each write in place of the node, and outlasts a reload.
# One that can only create is let through, since its refusal may lead to a question.
GUARD = """{
    const real = fetch
    window.fetch = async (url, init = {}) => {
        if (sessionStorage.sent === undefined || /^(GET|HEAD|)$/.test(init.method ?? "")
            || url.includes("/auth/cookie") || new Headers(init.headers).get("If-None-Match") === "*") {
            return real(url, init)
        }
        sessionStorage.sent += `${init.method} ${url}\\n`
        return Response.json({status: 409, code: "guarded", detail: "Guarded."}, {status: 409})
    }
}"""
ERASES = re.compile(r"^DELETE |/(seek|purge|purge-tenant|deletion|revoke|logout)(\?|$)")
# Those that only show something else, or that end the test's own session.
PASSED_OVER = (".page-tabs *, .tenants *, .tenant .group-head :first-child, [aria-expanded], [name=edit], "
               ".account *, .sessions + .buttons :first-child")
# Presses each, and returns the texts of those that ask first. Items of a menu are marked with "menu:".
PRESS_ALL = """async passedOver => {
    const frames = () => new Promise(done => requestAnimationFrame(() => setTimeout(done))), asking = new Set()
    const press = async (button, name) => {
        button.click()
        await frames()
        if (document.querySelector("dialog .danger")) asking.add(name)
        document.querySelector("dialog")?.close()
        await frames()
    }
    for (const button of document.querySelectorAll(`main button[type=button]:enabled:not(${passedOver})`)) {
        if (button.checkVisibility()) await press(button, button.textContent.trim())
    }
    for (const menu of document.querySelectorAll("main .menu > button:not(.account *)")) {
        for (let i = 0, items = [0]; i < items.length; i++) {
            menu.click()
            await frames()
            items = document.querySelectorAll("[role=menuitem]")
            await press(items[i], "menu:" + items[i].textContent.trim())
        }
    }
    return [...asking]
}"""
MARK = """(all, text) => {
    const one = [...document.querySelectorAll(all)]
        .find(one => one.textContent.trim() === text && one.checkVisibility() && !one.disabled)
    one?.setAttribute("data-aim", "")
    return Boolean(one)
}"""

ASKS = re.compile(r"(?<!function )\bconfirm(First|Erasure)\(")


class Confirmations:
    """Notes which lines of the sources have asked for a confirmation after a double click, by a breakpoint."""

    def __init__(self, page: Tab) -> None:
        self.page = page
        self.lines = [(path.name, number, line) for path in sorted((ROOT / "node/console/web").rglob("*.js"))
                      for number, line in enumerate(path.read_text().splitlines(), 1)]

    def __enter__(self) -> "Confirmations":
        number, = (number for _, number, line in self.lines if "openDialog(title, Confirmation" in line)
        self.page.call("Debugger.enable")
        self.page.call("Debugger.setBreakpointByUrl", urlRegex=r"/dialog\.js$", lineNumber=number - 1,
                       condition="window.isTried && (sessionStorage.askers += new Error().stack), false")
        return self

    def __exit__(self, *_: object) -> None:
        self.page.call("Debugger.disable")

    def unreached(self) -> list[str]:
        stacks = self.page.js("sessionStorage.askers")
        return [f"{file}:{number}" for file, number, line in self.lines
                if ASKS.search(line) and f"/{file}:{number}:" not in stacks]


def arrive(page: Tab, view: str, steps: Sequence[Step]) -> None:
    page.js(GO, "#/" + view)
    for step in steps:
        if callable(step):
            step(page)
        else:
            page.push("", step)


def confirms_nothing(page: Tab, view: str, steps: Sequence[Step], control: str) -> None:
    """The control asks first. Neither a double click, a held key nor a reload sends an erasing request."""
    page.js("sessionStorage.sent = ''")
    arrive(page, view, steps)
    page.js("window.isTried = true")
    double_click(page, control, "dialog button, body:not(:has(dialog)) main button")
    page.has("dialog .danger:enabled")
    x, y = page.js(AIM, "dialog .danger")
    page.js("endAim()")
    click_at(page, x, y, 2)  # as if the dialog had put its button under the pointer
    page.js("document.querySelector('dialog .danger').focus()")
    page.call("Input.dispatchKeyEvent", type="keyDown", key="Enter", text="\r", autoRepeat=True)
    page.has("dialog .danger:enabled")
    page.reload()
    page.has("main h1, main h2")
    assert page.js("sessionStorage.sent") == "", (view, control)


def erasures(page: Tab) -> list[str]:
    return [line for line in page.js("sessionStorage.sent").splitlines() if ERASES.search(line)]


def double_click(page: Tab, text: str, selector: str = "main button") -> None:
    """With the mouse. The second click lands on whatever the first has put there."""
    def first_click() -> Any:
        """A view that is still loading moves its buttons. The page gets no click that has missed."""
        x, y = page.wait(f"({MARK})({selector!r}, {text!r}) && ({AIM})('[data-aim]')")
        click_at(page, x, y, 1)
        has_missed = page.js("document.querySelector('[data-aim]')?.removeAttribute('data-aim'), endAim()")
        return not has_missed and (x, y)
    place: Any = wait(text + " stays in one place", first_click)
    click_at(page, place[0], place[1], 2)


def click_at(page: Any, x: float, y: float, count: int) -> None:
    for kind in "mousePressed", "mouseReleased":
        page.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=count)
