"""A revocation that spares the caller's session does not bring back that session's revoked tokens."""
from accounts import PASSWORD, administrator
from harness.cli import operate
from harness.client import ok
from shared_fixtures import node_fixture

node = node_fixture("--partitions", "2", "--workers", "1")


def test_a_demoted_administrator_does_not_regain_the_role_by_changing_their_password(node):
    root = administrator(node)
    node.signup("ada", PASSWORD)
    operate(node, "admin", "ada")
    session = ok(node.client().post("/v1/auth/login", {"login": "ada", "password": PASSWORD}))
    old = node.client(session["access_token"])
    assert old.get("/v1/users").status == 200
    ok(root.patch("/v1/users/ada", {"role": "user"}))
    assert old.get("/v1/users").status == 401

    renewed = ok(node.client().post("/v1/auth/refresh", {"refresh_token": session["refresh_token"]}))
    new = node.client(renewed["access_token"])
    for before, after in ((PASSWORD, "another horse, stapled"), ("another horse, stapled", "a third horse, unstapled")):
        ok(new.put("/v1/users/me/password", {"old": before, "new": after}))
        assert (old.get("/v1/users").status, new.get("/v1/users").status) == (401, 403)

    node.kill()
    node.start()
    assert [node.client(client.token).get("/v1/users").status for client in (old, new)] == [401, 403]
