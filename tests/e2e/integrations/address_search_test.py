"""The search of support/address_search.py finds no account that two people share."""
import os

import pytest

from address_search import FLAGS, Search
from claim_site import claim_site
from harness.hooks import settle

pytestmark = [pytest.mark.real_time("it preloads a library that interrupts requests"), pytest.mark.needs("time")]
FIRST_SEED = int(os.environ.get("SEED", 1)) * 10_000
SETTINGS = pytest.mark.parametrize("flags", [(), ("--require-verified-email",)], ids=["open", "required"])


def search_at(site):
    return Search(site, lambda: settle(site.node, timeout=120))


def search(first, count, *flags):
    with claim_site(flags=(*FLAGS, *flags)) as site:
        run = search_at(site)
        findings = run.run(range(FIRST_SEED + first, FIRST_SEED + first + count))
        print(*sorted(run.outcomes.items()), sep="\n")
        assert not findings, f"{len(findings)} findings, the first in {findings[0]}"
        return run.outcomes


@SETTINGS
def test_nobody_shares_or_loses_an_account(flags):
    outcomes = search(0, 30, *flags)
    assert outcomes["confirm", 422] and outcomes["press the button", 409]


@pytest.mark.soak
@pytest.mark.timeout(900)  # as long as its tokens last
@pytest.mark.parametrize("first", range(0, 1000, 250))
@SETTINGS
def test_a_thousand_sequences(flags, first):
    outcomes = search(first, 250, *flags)
    for label in "confirm by password", "confirm by a new password", "reset", "revoke":
        assert outcomes[label, 204], label
    assert outcomes["ask for a new account", 200] and outcomes["enter the code", 200] and outcomes["link", 201]
