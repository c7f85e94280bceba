"""The console's modules as a node serves them, for tests that run them in Node.js."""
import re
from pathlib import Path

from harness import Node


def download(node: Node, folder: Path, *names: str) -> Path:
    """Fills the folder with these modules and all that they import."""
    left, client = list(names), node.client()
    (folder / "package.json").write_text('{"type": "module"}')
    while left:
        name = left.pop()
        if not (folder / name).exists():
            source = client.get(client.get("/console/any/" + name).headers["Location"]).body
            (folder / name).write_bytes(source)
            left += re.findall(r'\b(?:from|import) "\./([\w.]+)"', source.decode())
    return folder
