"""Finds the console's controls that erase something, by pressing every button of a view."""
import re
from typing import Any

from console_users import Tab
from harness.browser import AIM

# While sessionStorage has "sent", it gets each write in place of the node, and outlasts a reload.
GUARD = """{
    const real = fetch
    window.fetch = async (url, init = {}) => {
        if (sessionStorage.sent === undefined || /^(GET|HEAD|)$/.test(init.method ?? "")
            || url.includes("/auth/cookie")) {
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


def erasures(page: Tab) -> list[str]:
    return [line for line in page.js("sessionStorage.sent").splitlines() if ERASES.search(line)]


def double_click(page: Tab, text: str, selector: str = "main button") -> None:
    """With the mouse. The second click lands on whatever the first has put there."""
    page.wait(f"({MARK})({selector!r}, {text!r})")
    x, y = page.js(AIM, "[data-aim]")
    page.js("endAim(), document.querySelector('[data-aim]').removeAttribute('data-aim')")
    for count in 1, 2:
        click_at(page, x, y, count)


def click_at(page: Any, x: float, y: float, count: int) -> None:
    for kind in "mousePressed", "mouseReleased":
        page.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=count)
