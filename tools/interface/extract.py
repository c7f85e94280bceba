"""Collects all facts of one binary."""
import tempfile
from pathlib import Path

from interface.commands import command_facts
from interface.description import Description
from interface.facts import Fact
from interface.server import running
from interface.session import session_facts
from interface.tables import table_facts


def extract(binary: Path) -> set[Fact]:
    binary = binary.resolve()
    with tempfile.TemporaryDirectory(prefix="belfry-") as name:
        directory = Path(name)
        facts = command_facts(binary, directory) | table_facts(binary)
        serve_flags = {fact.detail.removeprefix("flag ") for fact in facts if fact.subject == "command serve"}
        with running(binary, directory, serve_flags) as server:
            facts |= Description(server.request("GET", "/openapi.json").json()).facts()
            facts |= session_facts(server, binary, directory)
    return facts | {Fact(fact.subject) for fact in facts}
