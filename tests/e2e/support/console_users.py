"""Users of the console for browser tests: each has an API client and, if wanted, a tab."""
import functools
import itertools
import json
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness import Node, wait
from harness.browser import Browser, Page

PASSWORD = "correct horse"
SIGN_IN = """async (login, password) => {
    const {enter} = await import(document.querySelector("script").src.replace("main", "api"))
    await enter("login", {login, password})
}"""
AXE = """async selector => (await axe.run(selector, {resultTypes: ["violations"]})).violations
    .flatMap(({id, nodes}) => nodes.map(node => [id, node.html, node.failureSummary]))"""
FILL = """fields => Object.entries(fields).forEach(([name, value]) => {
    const field = (document.querySelector("dialog") ?? document).querySelector(`[name=${name}]`)
    field[typeof value === "boolean" ? "checked" : "value"] = value
    for (const type of ["input", "change"]) field.dispatchEvent(new Event(type, {bubbles: true}))
})"""
numbers = itertools.count()


@functools.cache
def axe_source() -> str:
    deps = Path(__file__).resolve().parents[3] / "tools/deps"
    modules = subprocess.run([deps, "--npm"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
    return Path(modules, "axe-core/axe.min.js").read_text(encoding="utf-8")


class User:
    """A new account. Each call has a connection of its own, because a node closes idle ones."""

    def __init__(self, node: Node, name: str) -> None:
        self.node, self.name = node, f"{name}{next(numbers)}x"
        self.token = node.signup(self.name).token
        self.id = self.call("GET", "/users/me")["id"]

    def request(self, method: str, path: str, body: Any = None) -> Any:
        return self.node.client(self.token).request(method, "/v1" + path, body)

    def call(self, method: str, path: str, body: Any = None) -> Any:
        response = self.request(method, path, body)
        assert response.status < 300, (method, path, response.status, response.text)
        return response.json if response.text else None

    def until(self, path: str, condition: Callable[[Any], object]) -> None:
        """Waits until what the path returns meets the condition."""
        wait(f"{path} meets its condition", lambda: condition(self.call("GET", path)))

    def chat(self, *others: "User") -> str:
        return str(self.call("POST", "/direct", {"usernames": [other.name for other in others]})["id"])

    def write(self, channel: str, text: str) -> str:
        return str(self.call("POST", f"/channels/{channel}/messages", {"text": text})["id"])

    def community(self, *members: "User") -> tuple[str, str]:
        """Creates a community, and returns its id and that of its channel."""
        space = self.call("POST", "/spaces", {"name": "Garden", "public": True})["id"]
        channel = self.call("POST", f"/spaces/{space}/channels", {"name": "general"})["id"]
        for member in members:
            member.call("POST", f"/spaces/{space}/join")
            member.until("/spaces", lambda page: any(one["id"] == space for one in page["items"]))
        return space, channel


class Tab(Page):  # type: ignore[misc]  # browser.py has no annotations
    """A tab in which a user is signed in."""

    def __init__(self, browser: Browser, user: User, view: str, port: int | None = None) -> None:
        super().__init__(browser)
        self.look(width=1280, height=800)
        self.open_as_stranger(f"http://127.0.0.1:{port or user.node.port}/")
        self.call("Page.bringToFront")
        self.go(view)
        self.js(SIGN_IN, user.name, PASSWORD)
        self.has("nav")

    def go(self, view: str) -> None:
        self.js("view => { location.hash = '#/' + view }", view)

    def reload(self) -> None:
        self.arrive(lambda: self.call("Page.reload"), "the reload")

    def send(self, text: str) -> None:
        """Types a message, key by key, and sends it."""
        self.wait("document.activeElement.matches('.composer textarea')")
        self.keys(text)
        self.press("Enter")

    def has(self, selector: str, text: str = "") -> None:
        """Waits for an element with this text in it."""
        self.wait(f"{self.find(selector, text)} !== undefined")

    def lacks(self, selector: str, text: str = "") -> None:
        self.wait(f"{self.find(selector, text)} === undefined")

    def push(self, text: str, selector: str = "button") -> None:
        """Waits for the button with this text, and activates it."""
        self.wait(f"(one => one && !one.disabled && (one.click(), true))({self.find(selector, text)})")

    def choose(self, menu: str, text: str) -> None:
        """Opens the menu in an element, and chooses an item."""
        self.push("", menu + " .menu > button")
        self.push(text, "[role=menuitem]")

    def fill(self, **fields: str | bool) -> None:
        """Sets fields by name, in the dialog if one is open."""
        for name, value in fields.items():
            self.wait(f"!!(document.querySelector('dialog') ?? document).querySelector('[name={name}]')")
            self.js(FILL, {name: value})

    def submit(self, **fields: str | bool) -> None:
        """Fills in the dialog's form, and sends it."""
        self.has("dialog")
        self.fill(**fields)
        self.push("", "dialog form button:not([type])")

    def texts(self, selector: str) -> Any:
        return self.js("all => [...document.querySelectorAll(all)].map(one => one.textContent.trim())", selector)

    def check(self, selector: str = "dialog") -> None:
        """Waits for a part of the page, in which axe-core must find nothing."""
        self.has(selector)
        self.lacks(".waiting")
        if not self.js("'axe' in window"):
            self.js(axe_source())
        assert self.js(AXE, selector) == []

    @staticmethod
    def find(selector: str, text: str) -> str:
        return (f"[...document.querySelectorAll({json.dumps(selector)})]"
                f".find(one => one.textContent.includes({json.dumps(text)}))")
