"""Released routes, fields, flags, commands, metrics, error codes and names of the clients keep working.

tests/fixtures/interface/ has the list of each release, written by tools/record-interface from its binary. The same
extraction runs on the binary under test. Add names freely; a name that disappears fails here.
"""
import re
import shutil
from pathlib import Path

import pytest

from belfry import BINARY
from harness.settings import ROOT
from interface.clients import client_facts
from interface.extract import extract
from interface.facts import Fact, breaks, dumps, loads
from releases import COMMITS

pytestmark = pytest.mark.release
extracts = pytest.mark.needs("gdb", "npm")

LISTS = ROOT / "tests/fixtures/interface"
RELEASES = sorted({"173472af", *COMMITS} | {path.stem for path in LISTS.glob("*.txt")})

JSON_BODIES = {
    r"\w+ /v1/topics/\S+: response\S*\.body type null is new":
        "A body is any JSON value, but only if its publisher sends one. Earlier publishers send strings.",
}
# For each release: a regular expression for the differences, and why they are accepted. CHANGELOG.md tells users.
DELIBERATE = {
    "173472af": {
        **JSON_BODIES,
        r".*: operationId [a-z]+_\w+ is missing":
            "An operation has one id, and 0.1.0 gave each another.",
        r"DELETE /v1/cluster/nodes/\{id\}/drain: status 200 is missing":
            "A mistake in its description: the node answered 202, as the samples show.",
        r"GET /v1/topics/\{topic\}/groups/\{group\}/stream: header Last-Event-ID .*":
            "A mistake in its description: this stream ignored the header.",
        r"GET /v1/topics/\S+/(messages|messages/\{id\}|dead-letters): response(\.items\[\])?\.(attempt|receipt) .*":
            "A mistake in its description: only deliveries had these members.",
        r"POST /v1/topics/\S+/(nack|extend): request\.receipts required is new":
            "A mistake in its description: the node refused these without receipts.",
    },
    "0.1.0": {
        **JSON_BODIES,
        r"sample GET /v1/cluster\?format=table: (response[. ](?!header).*|returns application/json is missing)":
            "It ignored the parameter. The table of 173472af is back.",
        r"\w+ /v1/cluster(/backup)?: response\.(last|partitions\[\]\.leader) type null is new":
            "It omitted these members where 173472af sent null. The null is back.",
        r"POST /v1/cluster/nodes/\{id\}/restart: status 409 is missing":
            "A mistake in its description: the 409 was a problem document, as it is now.",
        r"POST /v1/topics/\S+/(nack|extend): request\.receipts required is new":
            "A mistake in its description: the node refused these without receipts.",
    },
}
# The description of 173472af gives the schema of one item for these pages.
PAGES_DESCRIBED_AS_ITEMS = {"GET /v1/topics/{topic}/groups", "GET /v1/topics/{topic}/messages",
                            "GET /v1/topics/{topic}/groups/{group}/dead-letters"}


def released(release):
    facts = loads((LISTS / f"{release}.txt").read_text())
    if release != "173472af":
        return facts
    return {Fact(fact.subject, fact.detail.replace("response.", "response.items[].", 1))
            if fact.subject in PAGES_DESCRIBED_AS_ITEMS else fact for fact in facts}


@pytest.fixture(scope="module")
def today():
    return extract(Path(BINARY), ROOT)


@extracts
@pytest.mark.parametrize("release", RELEASES)
def test_the_released_interface_still_works(release, today):
    found = breaks(released(release), today)
    accepted = DELIBERATE.get(release, {})
    broken = [line for line in found if not any(re.fullmatch(pattern, line) for pattern in accepted)]
    assert not broken, f"clients of {release} would break:\n" + "\n".join(broken)
    assert [pattern for pattern in accepted if not any(re.fullmatch(pattern, line) for line in found)] == []


def test_every_release_in_the_changelog_has_a_list():
    dated = re.findall(r"^## (\d+\.\d+\.\d+) \(\d{4}-", (ROOT / "CHANGELOG.md").read_text(), re.M)
    assert dated and set(dated) <= set(RELEASES)


@extracts
def test_a_list_reads_back_as_written(today):
    assert loads(dumps(today)) == today


@extracts
@pytest.mark.parametrize("fact", [
    Fact("command serve", "flag --backup-keep"),
    Fact("command topics peek", "flag --from"),
    Fact("command status", "variable BELFRY_DATA"),
    Fact("metric belfry_queue_depth", "label group"),
    Fact("error topic_full", "status 409"),
    Fact("facade tasks", "PUT /tasks/{id}"),
    Fact("GET /v1/reminders", "query completed"),
    Fact("GET /v1/reminders", "response.items[].title"),
    Fact("POST /v1/reminders", "header Idempotency-Key"),
    Fact("POST /v1/reminders", "request.due_at"),
], ids=str)
def test_a_removal_is_named(fact, today):
    assert breaks(today, today - {fact}) == [f"{fact} is missing"]


@extracts
def test_changes_in_the_source_of_the_clients_are_named(node, today, tmp_path):
    clients = shutil.copytree(ROOT / "tools/clients", tmp_path / "clients")
    for file, old, new in (("python/belfry_client/client.py", "def reply(", "def respond("),
                           ("python/belfry_client/client.py", "concurrency: int = 1", "concurrency: int"),
                           ("python/belfry_client/errors.py", "self.uncertain", "self.unsure"),
                           ("javascript/index.js", "async publish(", "async enqueue("),
                           ("javascript/index.d.ts", "refreshToken?", "token?")):
        (clients / file).write_text((clients / file).read_text().replace(old, new))
    before = {fact for fact in today if fact.subject.startswith(("python ", "javascript "))}
    after = loads(dumps(client_facts(clients, node.client().get("/openapi.json").json)))
    assert breaks(before, after) == [
        "javascript Belfry: implements publish is missing", "javascript Options: member refreshToken is missing",
        "python Belfry.reply is missing", "python Belfry.worker: parameter concurrency required is new",
        "python BelfryError: attribute uncertain is missing"]


@pytest.mark.parametrize("old, new, expected", [
    ("", " request.b\n request.b required", ["request.b required is new"]),
    (" request.a required", "", []),
    ("", " request.b\n request.b.c\n request.b.c required", []),
    (" request.a maxLength 9", " request.a maxLength 8", ["request.a maxLength is tighter"]),
    (" request.a minimum 0", " request.a minimum 1", ["request.a minimum is tighter"]),
    (" request.a maxLength 9\n request.a minLength 1", " request.a maxLength 10", []),
    (" response.a", " response.a\n response.a type null", ["response.a type null is new"]),
    (" accepts text/plain", " accepts */*", []),
    (" accepts text/plain", " accepts text/html", ["accepts text/plain is missing"]),
])
def test_restrictions_may_loosen_but_not_tighten(old, new, expected):
    route = "POST /r\n request\n request.a\n"
    assert breaks(loads(route + old), loads(route + new)) == [f"POST /r: {line}" for line in expected]
