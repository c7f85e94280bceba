"""The newest peer protocol only adds to that of the last release.

node/peer_protocol_test.c compares the code with the newest fixture alone.
"""
from interface.facts import loads
from releases import ROOT, window

FIXTURES = {int(path.stem.removeprefix("protocol-")): path for path in ROOT.glob("tests/fixtures/peers/protocol-*.txt")}


def test_the_messages_of_the_last_release_are_unchanged():
    assert min(FIXTURES) == window()["PROTOCOL"]
    old, new = (loads(FIXTURES[number].read_text()) for number in (min(FIXTURES), max(FIXTURES)))
    changed = sorted(str(fact) for fact in old - new if "_V1" not in fact.subject)  # no node sends retired types
    assert changed == [], "use a new type number: see node/peers/README.md"
    messages = {fact.subject for fact in old}
    assert [str(fact) for fact in new - old if fact.subject in messages and fact.detail.endswith(" required")] == []
