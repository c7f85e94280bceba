"""Links that release 0.2.0 issued work after the upgrade, until the address or the password changes."""
import pytest

from account_links import LINKS, Account, mailing_node, own_address, own_password
from harness import wait
from harness.hooks import settle
from releases import release_binary

pytestmark = [pytest.mark.release, pytest.mark.old_releases]


def test_links_of_an_earlier_release():
    with mailing_node(release_binary("0.2.0")) as node:
        cells = [(account, issue(account), change) for issue in LINKS for change in (None, own_address, own_password)
                 for account in [Account(node)]]
        wait("no email is queued", lambda: not node.admin.items("/mails"))
        node.stop()
        node.binary = None
        node.start()
        wait("the upgrade is finished", lambda: node.metric("belfry_upgrade_pending") == 0)
        settle(node)
        for account, link, change in cells:
            account.sign_in(node)
            if change:
                change(account)
            assert account.open(link) == (401 if change else 204)
