"""A claim of a username, an address or an identity is completed or freed, whatever happens to its request."""
import re
from concurrent import futures

import pytest

from accounts import PASSWORD
from claim_site import IDENTITIES, claim_site, send
from harness import wait
from harness.cli import operate
from harness.client import ok
from harness.hooks import advance, settle

pytestmark = pytest.mark.real_time("it preloads a library that interrupts requests")
CLAIMED, DECIDED = 1, 2  # commands of a request


@pytest.fixture(scope="module")
def site():
    with claim_site() as made:
        yield made
        made.node.stop()
        assert operate(made.node, "verify", "--invariants").startswith("whole\n")
        assert "inconsistency" not in made.node.log_text()  # the repair pass has covered up nothing


def let_alarms_run(site):
    advance(site.node, seconds=6)
    settle(site.node)


def kill_during(site, request, after):
    settle(site.node)
    assert site.cutter.cut(*request, after=after, by="kill")
    let_alarms_run(site)


def overlap(site, first, second):
    """Runs the second request while the first one's command is written but not applied. Returns both statuses."""
    settle(site.node)
    with futures.ThreadPoolExecutor(2) as pool, site.cutter.holding(1):
        earlier = pool.submit(send, first)
        wait("the first command is in the log", site.cutter.commands)
        later = pool.submit(send, (site.node.client(second[0].token), *second[1:]))
        assert not futures.wait([earlier, later], timeout=0.3).done
    return [earlier.result().status, later.result().status]


def single_sign_on(site, subject):
    return site.node.client(ok(site.sign_on(subject))["access_token"])


@pytest.mark.parametrize("after", [CLAIMED, DECIDED])
def test_an_interrupted_change_of_address(site, after):
    name, user = site.user()
    old, new = f"{name}@example.org", f"{name}@example.net"
    kill_during(site, site.verifying(user, new), after)
    kept, freed = (new, old) if after == DECIDED else (old, new)
    assert ok(user.get("/v1/users/me/email"))["email"] == kept
    assert (site.owner(kept), site.owner(freed)) == (user.user["id"], None)
    assert site.takes(freed) and not site.takes(kept)
    ok(user.delete_account())
    assert site.takes(kept)


def test_a_deletion_beside_an_open_claim(site):
    name, user = site.user()
    request = site.verifying(user, f"{name}@example.net")
    settle(site.node)
    assert site.cutter.cut(*request, after=CLAIMED, by="kill")
    ok(user.delete_account())
    let_alarms_run(site)
    assert site.takes(f"{name}@example.net")


def test_an_interrupted_verification_takes_nobodys_address(site):
    (name, holder), (_, user) = site.user(), site.user()
    request = site.verifying(user, f"{name}@example.org")
    kill_during(site, request, CLAIMED)
    assert site.owner(f"{name}@example.org") == holder.user["id"]
    ok(send(request))
    assert site.owner(f"{name}@example.org") == user.user["id"]


@pytest.mark.parametrize("after", [CLAIMED, DECIDED])
def test_an_interrupted_rename(site, after):
    name, user = site.user()
    kill_during(site, (user, "PUT", "/v1/users/me/username", {"username": name + "x"}), after)
    assert ok(user.get("/v1/users/me"))["username"] == (name + "x" if after == DECIDED else name)
    assert site.takes(name + "x") == (after == CLAIMED)
    assert bool(re.search(f'username_changed.*{user.user["id"]}', site.node.log_text())) == (after == DECIDED)


@pytest.mark.parametrize("after", [CLAIMED, DECIDED])
def test_an_interrupted_link(site, after):
    name, user = site.user()
    kill_during(site, site.linking(user, name), after)
    assert (ok(site.sign_on(name))["user"]["id"] == user.user["id"]) == (after == DECIDED)


def test_an_interrupted_unlink(site):
    name, user = site.user()
    identity = ok(send(site.linking(user, name)))
    assert ok(send(site.linking(user, name))) == identity
    kill_during(site, (user, "DELETE", f"{IDENTITIES}/{identity['id']}", None), 1)
    assert ok(site.sign_on(name))["user"]["id"] != user.user["id"]


def test_a_refused_identity_and_those_of_a_deleted_account_are_free(site):
    name, user = site.user()
    assert [send(site.linking(user, f"{name}-{n}")).status for n in range(11)] == [201] * 10 + [422]
    assert site.sign_on(f"{name}-10").status == 200
    ok(user.delete_account())
    assert site.sign_on(f"{name}-9").status == 200


def test_concurrent_unlinks_leave_a_way_in(site):
    user = single_sign_on(site, "first")
    ok(send(site.linking(user, "second")))
    first, second = ok(user.get(IDENTITIES))["items"]  # unlinking the first would also end the session
    requests = [(user, "DELETE", f"{IDENTITIES}/{item['id']}", None) for item in (second, first)]
    assert overlap(site, *requests) == [204, 409]
    assert len(ok(user.get(IDENTITIES))["items"]) == 1


def test_concurrent_claims_of_one_account_both_succeed(site):
    name, user = site.user()
    rename = user, "PUT", "/v1/users/me/username", {"username": name + "x"}
    assert overlap(site, site.linking(user, name), rename) == [201, 200]
    assert site.owner(name + "x") == ok(site.sign_on(name))["user"]["id"] == user.user["id"]


def test_the_providers_address_is_freed_if_the_user_chooses_another_meanwhile(site):
    user = single_sign_on(site, "chooser")
    choose = user, "PUT", "/v1/users/me/email", {"email": "chosen@example.org", "password": PASSWORD}
    code = site.code("chooser", email="offered@example.org", email_verified=True)
    assert overlap(site, choose, (site.node.client(), "POST", "/v1/auth/oidc/session", code)) == [204, 200]
    assert ok(user.get("/v1/users/me/email")).get("wanted") == "chosen@example.org"
    assert site.takes("offered@example.org")
