"""Collects all facts of one binary."""
from pathlib import Path

from interface.commands import command_facts
from interface.description import Description
from interface.facts import Fact
from interface.server import running
from interface.session import session_facts
from interface.tables import table_facts


def extract(binary: Path) -> set[Fact]:
    binary = binary.resolve()
    facts = command_facts(binary) | table_facts(binary)
    serve_flags = {fact.detail.removeprefix("flag ") for fact in facts if fact.subject == "command serve"}
    with running(binary, serve_flags) as node:
        facts |= Description(node.client().get("/openapi.json").json).facts()
        facts |= session_facts(node, binary)
    return facts | {Fact(fact.subject) for fact in facts}
