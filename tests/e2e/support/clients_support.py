"""For the suites of the clients: the installed client packages, programs that use them, and a mock of a node."""
import contextlib
import dataclasses
import json
import os
import re
import shutil
import ssl
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from doc_blocks import WALKTHROUGHS, split_sections
from harness import settings
from harness.settings import ROOT

WORKER_GUIDE = (ROOT / "docs/guides/workers.md").read_text()
_, GUIDES = split_sections((ROOT / "docs/guides/clients.md").read_text() + WORKER_GUIDE, WALKTHROUGHS)
BLOCKS = re.findall(r"^```(\w*)\n(.*?)^```\n", GUIDES, re.M | re.S)
PROGRAMS = {code.split()[1]: code for language, code in BLOCKS if language != "sh"}  # by the name in the first line
INSTALL_CLONE, INSTALL_PACKAGES = (code for language, code in BLOCKS if language == "sh")
EXTENSIONS = {"js": "mjs", "python": "py"}
CLIENTS = ("js", "python", "asyncio")  # the last runs Python's snippets through blocking_facade.py
PROLOGUES = {
    "js": 'import { Belfry, BelfryError } from "belfry-client";\nconst { NODES: nodes, API_KEY: key } = process.env;\n'
          "const show = (...values) => console.log(JSON.stringify(values));\n",
    "python": "import json, os\nfrom belfry_client import Belfry, BelfryError\n"
              "nodes, key = os.environ['NODES'], os.environ['API_KEY']\n"
              "def show(*values): print(json.dumps(values))\n"}
PROLOGUES["asyncio"] = PROLOGUES["python"] + "from blocking_facade import Belfry\n"


def environment(**more: str) -> dict[str, str]:
    """Neither installer may use a registry."""
    own = {name: value for name, value in os.environ.items()
           if not name.lower().endswith("_proxy") and name not in ("PYTHONPATH", "PYTHONDONTWRITEBYTECODE")}
    return own | {"PIP_NO_INDEX": "1", "PIP_DISABLE_PIP_VERSION_CHECK": "1",
                  "npm_config_offline": "true", "npm_config_audit": "false", "npm_config_fund": "false",
                  "npm_config_update_notifier": "false"} | more


def shell(script: str, folder: Path, **env: str) -> None:
    """Runs commands of the guide. Without a registry, pip needs the machine's setuptools."""
    pip = 'pip() { /usr/bin/python3 -m pip "$@" --target . --no-build-isolation --quiet; }\n'
    (folder / "package.json").write_text("{}")
    subprocess.run(["bash", "-euc", pip + script], cwd=folder, env=environment(**env), check=True)


class App:
    """A folder from which programs can import both clients."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        shutil.copy(Path(__file__).with_name("blocking_facade.py"), folder)

    @classmethod
    def from_packages(cls, folder: Path) -> "App":
        """Builds and installs them as the guide says, and adds the guide's programs."""
        shell(INSTALL_PACKAGES, folder, CLONE=str(ROOT))
        for name, code in PROGRAMS.items():
            (folder / name).write_text(code)
        return cls(folder)

    @classmethod
    def from_sources(cls, folder: Path) -> "App":
        """Copies them, which is faster."""
        shutil.copytree(ROOT / "tools/clients/javascript", folder / "node_modules/belfry-client")
        shutil.copytree(ROOT / "tools/clients/python/belfry_client", folder / "belfry_client",
                        ignore=shutil.ignore_patterns("__pycache__"))
        return cls(folder)

    @contextlib.contextmanager
    def running(self, name: str, **env: str) -> Iterator["subprocess.Popen[bytes]"]:
        command = ["node" if name.endswith(".mjs") else "/usr/bin/python3", name]
        with open(self.folder / f"{name}.out", "wb") as out:
            process = subprocess.Popen(command, cwd=self.folder, env=environment(**env), stdout=out)
        try:
            yield process
        finally:
            process.kill()
            process.wait()

    def printed(self, name: str) -> list[str]:
        """The complete lines that the program has printed since its last start."""
        return (self.folder / f"{name}.out").read_text().split("\n")[:-1]

    def run(self, language: str, nodes: list[str], js: str, python: str, key: str = "k", **env: str) -> list[Any]:
        """Runs the snippet of that language, and returns the arguments of each call of `show`."""
        name = f"snippet.{EXTENSIONS.get(language, 'py')}"
        code = js if language == "js" else f"if True:\n{python}"
        (self.folder / name).write_text(PROLOGUES[language] + code)
        with self.running(name, NODES=",".join(nodes), API_KEY=key, **env) as process:
            assert process.wait(120 * settings.SLOW) == 0
        return [json.loads(line) for line in self.printed(name)]


@dataclasses.dataclass
class Seen:
    method: str
    path: str
    headers: Message
    body: Any
    at: float


@dataclasses.dataclass
class Reply:
    status: int = 200
    body: Any = None  # JSON, or an iterator of the texts of a stream
    headers: dict[str, str] = dataclasses.field(default_factory=dict)


def problem(status: int, code: str, retry_after: int = 0) -> Reply:
    return Reply(status, {"code": code, "detail": code}, {"Retry-After": str(retry_after)})


class MockHandler(BaseHTTPRequestHandler):
    server: "Mock"

    def respond(self) -> None:
        sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        seen = Seen(self.command, self.path, self.headers, json.loads(sent or "null"), time.monotonic())
        reply = self.server.fixed.get(self.path)
        if reply is None:
            self.server.seen.append(seen)
            reply = self.server.script(seen)
        if reply is None:
            return
        streams = isinstance(reply.body, Iterator)
        with contextlib.suppress(OSError):  # the client has left
            self.send_response_only(reply.status)
            headers = {"Content-Type": "text/event-stream" if streams else "application/json", **reply.headers}
            for name, value in headers.items():
                self.send_header(name, value)
            self.end_headers()
            for text in reply.body if streams else [json.dumps(reply.body)]:
                self.wfile.write(text.encode())

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = do_OPTIONS = respond


class Mock(ThreadingHTTPServer):
    """A node on loopback whose responses `script` makes; None closes the connection without one."""

    def __init__(self, script: Callable[[Seen], Reply | None], tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", 0), MockHandler, bind_and_activate=False)
        self.request_queue_size = 64
        self.server_bind()
        self.server_activate()
        self.script, self.ended = script, threading.Event()
        self.seen: list[Seen] = []
        self.fixed = {"/livez": Reply(), "/readyz": Reply(), "/v1/nodes": Reply(body={"urls": []})}
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def close(self) -> None:
        self.ended.set()
        self.shutdown()
        self.server_close()
