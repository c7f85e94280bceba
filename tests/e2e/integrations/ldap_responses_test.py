"""LDAP sign-in against a mock of Active Directory: every response that a server may give, and servers that hang."""
import contextlib
import json
import os
import socket
import struct
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness import Node, free_ports, settings, wait
from harness.processes import cpu_seconds
from mock_directory import (ADMINS, BASE, SEARCHER, SEARCHER_PASSWORD, MockDirectory, disconnect, entries_then,
                            notice_of_disconnection, raw, result, silence, windows_error)


@contextlib.contextmanager
def node_for(url, *flags):
    with contextlib.closing(Node("--partitions", "2", "--ldap-url", url, "--ldap-base", BASE.lower(), *flags)) as node:
        secret = Path(node.dir, "ldap.password")
        secret.write_text(SEARCHER_PASSWORD + "\n")
        secret.chmod(0o600)
        yield node.start("--ldap-attribute", "samaccountname", "--ldap-user", SEARCHER, "--ldap-password-file",
                         str(secret), "--ldap-admin-group", ADMINS.lower())


@pytest.fixture(scope="module")
def servers():
    limits = "--limits", "sign-in=10000/60"  # not "off", which would lift the limit of wrong passwords
    with contextlib.closing(MockDirectory()) as directory, node_for(directory.url, *limits) as node:
        yield node, directory


@pytest.fixture
def node(servers):
    return servers[0]


@pytest.fixture
def directory(servers):
    yield servers[1]
    servers[1].script.clear()
    servers[1].binds.clear()


def sign_in(node, login, password="secret"):
    return node.client().post("/v1/auth/ldap", {"login": login, "password": password})


def user_of(response):
    assert response.status == 200, response.text
    return response.json["user"]


@contextlib.contextmanager
def logging(node, *texts):
    offset = os.path.getsize(node.log_path)
    yield
    wait(f"the log says {texts}", lambda: all(text in node.log_text(offset) for text in texts), diagnose=node.log_tail)


# ---- finding the user ----

def test_the_identity_is_the_guid(node, directory):
    dn = directory.add_user("Ada", "Lovelace\\, Ada (Sales) *é")
    ada = user_of(sign_in(node, "ADA"))
    assert ada["username"] == "Ada"
    assert user_of(sign_in(node, " ada "))["id"] == ada["id"]
    directory.entries[directory.add_user("king")]["objectGUID"] = directory.entries[dn]["objectGUID"]
    assert user_of(sign_in(node, "king"))["id"] == ada["id"]
    directory.entries[dn]["objectGUID"] = [b"\0\xff" + b"another person"]
    assert user_of(sign_in(node, "ada"))["id"] != ada["id"]


def test_without_a_guid_the_spelling_of_the_dn_does_not_matter(node, directory):
    dn = directory.add_user("plain")
    del directory.entries[dn]["objectGUID"]
    first = user_of(sign_in(node, "plain"))
    respelled = dn.replace("CN=plain,", "cn=Plain, ")
    directory.entries[respelled], directory.passwords[respelled] = directory.entries.pop(dn), "secret"
    assert user_of(sign_in(node, "plain"))["id"] == first["id"]


def test_what_a_server_would_misread_is_never_sent(node, directory):
    directory.add_user("empty")
    for login, password in ("empty", ""), ("empty", "\0"), ("empty", "secret\0x"), ("empty\0x", "secret"), (" ", "x"):
        assert sign_in(node, login, password).status in (401, 422)
    assert directory.binds == []


def test_filter_characters_are_literal(node, directory):
    directory.add_user("a*(b)\\é", "odd")
    assert [sign_in(node, login).status for login in ("a*", "*", "x)(cn=*", "a*(b)\\é")] == [401, 401, 401, 200]


@pytest.mark.parametrize("count, code", [(2, 0), (2, 4), (1, 4)])
def test_several_matches_sign_in_nobody(node, directory, count, code):
    dns = [directory.add_user("twin", f"twin {n}") for n in range(count)]
    directory.script["search"] = entries_then(dns, result(code))
    with logging(node, "several entries have this login"):
        assert sign_in(node, "twin").status == 401
    assert not set(directory.binds) & set(dns)


def test_referrals_are_not_followed(node, directory):
    with contextlib.closing(MockDirectory()) as other, pytest.MonkeyPatch.context() as patch:
        patch.setattr(directory, "referral", other.url)
        directory.add_user("referred")
        with logging(node, "referrals are not followed"):
            assert sign_in(node, "elsewhere").status == 401
        for step in "bind", "search":
            directory.script[step] = result(10, referral=other.url)
            with logging(node, f"Referral ({other.url})"):
                assert sign_in(node, "referred").status == 502
        assert other.binds == []


# ---- a failure is not a wrong password, and not a missing membership ----

FAILURES = {
    "Operations error": result(1), "Time limit exceeded": result(3), "Size limit exceeded": result(4),
    "authentication required": result(8), "Administrative limit exceeded": result(11), "is busy": result(51),
    "is unavailable": result(52), "unwilling to perform": result(53, "shutting down"), "Other": result(80),
    "closed the connection": disconnect, "not valid LDAP": raw(b"\x04\x0dnot a message"),
    "its response": raw(b"\x30\x84\x7f\xff\xff\xff\x02\x01\x01\x61")}


@pytest.mark.parametrize("step", ["service bind", "search", "bind"])
def test_a_failure_is_not_a_wrong_password(node, directory, step):
    directory.add_user(step)
    for cause, response in FAILURES.items():
        directory.script[step] = response
        with logging(node, "identity provider failed", directory.url, cause):
            assert sign_in(node, step).status == 502, cause
    directory.script.clear()
    assert sign_in(node, step).status == 200


@pytest.mark.parametrize("step", ["second service bind", "group", "nested groups"])
def test_a_failure_does_not_change_the_role(node, directory, step):
    members = directory.entries[ADMINS]["member"] = [directory.add_user(step)]
    admin = node.client(sign_in(node, step).json["access_token"])
    members.clear()
    for cause, response in FAILURES.items():
        directory.script[step] = response
        with logging(node, "group membership unknown", cause):
            assert user_of(sign_in(node, step))["role"] == "admin", cause
    assert admin.get("/v1/users").status == 200
    directory.script.clear()
    assert user_of(sign_in(node, step))["role"] == "user"


@pytest.mark.release
def test_a_notice_of_disconnection_is_not_a_verdict(directory, monkeypatch):
    monkeypatch.setenv("LSAN_OPTIONS", "detect_leaks=0")  # libldap 2.5 does not free the notice
    directory.add_user("dropped")
    with node_for(directory.url) as node:
        for code in 0, 49, 52:
            directory.script["bind"] = notice_of_disconnection(code)
            with logging(node, "ended the session"):
                assert sign_in(node, "dropped", "wrong").status == 502


def test_a_search_that_ends_early_is_not_trusted(node, directory):
    directory.script["search"] = entries_then([directory.add_user("early")], result(3))
    assert sign_in(node, "early").status == 502


def test_reasons_for_a_refused_bind_reach_only_the_log(node, directory):
    directory.add_user("barred")
    wrong = sign_in(node, "barred", "wrong").json
    for reason, response in {"at this time": windows_error("530"), "password has expired": windows_error("532"),
                             "is disabled": windows_error("533"), "account has expired": windows_error("701"),
                             "must be changed": windows_error("773"), "is locked": windows_error("775"),
                             "account is locked": result(19, "Exceed password retry limit."),
                             "account is disabled": result(53, "Account inactivated.")}.items():
        directory.script["bind"] = response
        with logging(node, "LDAP sign-in refused", reason):
            refused = sign_in(node, "barred")
        assert (refused.status, refused.code, refused.json.get("detail")) == (401, wrong["code"], wrong.get("detail"))
    directory.script["bind"] = windows_error("51f")
    assert sign_in(node, "barred").status == 502


def test_spellings_of_a_login_share_the_limit_of_wrong_passwords(node, directory):
    directory.add_user("guessed")
    assert {sign_in(node, "Guessed" + " " * n, "wrong").status for n in range(22)} == {401, 429}
    assert sign_in(node, "guessed").status == 429


def test_active_directory_follows_nested_groups(node, directory):
    directory.entries[f"CN=Inner,{BASE}"] = {"member": [directory.add_user("nested", "Nested\\, N. (IT)")]}
    directory.entries[ADMINS]["member"] = [f"CN=Inner,{BASE}"]
    assert user_of(sign_in(node, "nested"))["role"] == "admin"


# ---- several servers, and servers that hang ----


@pytest.mark.real_time("it reads the node's CPU time")
def test_every_step_has_a_deadline_and_none_spins(node, directory):
    """All wait at the same time: for the TLS handshake, in the middle of a response, and for a whole one."""
    for login in "half", "mute", "groupless":
        directory.add_user(login)
    directory.script.update({("search", "half"): raw(b"\x30\x20\x02\x01"), ("bind", "mute"): silence,
                             ("group", "groupless"): silence})
    with socket.create_server(("127.0.0.1", 0)) as silent, ThreadPoolExecutor(4) as pool:
        silent_url = "ldaps://127.0.0.1:%d" % silent.getsockname()[1]
        with node_for(f"{silent_url} {directory.url}") as second, logging(second, "TLS handshake failed: timed out"):
            directory.add_user("patient")
            before = cpu_seconds(second.process.pid)
            responses = pool.map(sign_in, [node, node, node, second], ["half", "mute", "groupless", "patient"])
            assert [response.status for response in responses] == [502, 502, 200, 200]
            assert cpu_seconds(second.process.pid) - before < 2.5  # half of the wait


def test_failover_stays_with_the_server_that_works(directory):
    directory.add_user("roaming")
    with contextlib.closing(MockDirectory()) as first:
        first.entries, first.passwords = directory.entries, directory.passwords
        with node_for(f"ldap://127.0.0.1:{free_ports(1)[0]},{first.url}, {directory.url}") as node:
            user = user_of(sign_in(node, "roaming"))
            assert sign_in(node, "roaming", "wrong").status == 401
            assert directory.binds == []  # a verdict is final
            first.script["bind"] = result(51)
            with logging(node, "trying the next one", first.url):
                assert user_of(sign_in(node, "roaming"))["id"] == user["id"]
            first.binds.clear()
            assert sign_in(node, "roaming").status == 200
            assert first.binds == []
            first.script.clear()
            directory.script["search"] = disconnect
            assert user_of(sign_in(node, "roaming"))["id"] == user["id"]


def test_a_hung_directory_blocks_neither_openid_connect_nor_shutdown():
    """The server is named four times, so that each sign-in holds its thread for the full 20 seconds."""
    body = json.dumps({"login": "ada", "password": "secret"})
    request = ("POST /v1/auth/ldap HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
               f"Content-Length: {len(body)}\r\n\r\n{body}").encode()
    issuer = f"http://127.0.0.1:{free_ports(1)[0]}"
    with contextlib.ExitStack() as stack:
        silent = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        silent.settimeout(20 * settings.SLOW)
        node = stack.enter_context(node_for(("ldaps://127.0.0.1:%d " % silent.getsockname()[1]) * 4, "--oidc-issuer",
                                            issuer, "--oidc-client-id", "belfry", "--public-url", "http://127.0.0.1/"))
        clients = [stack.enter_context(socket.create_connection(("127.0.0.1", node.port))) for _ in range(6)]
        for client in clients:
            client.sendall(request)
        for _ in range(4):
            stack.enter_context(silent.accept()[0])
        assert node.client().post("/v1/auth/oidc", {}).status == 502  # the issuer refuses the connection
        for client in clients:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            client.close()
        node.stop()
        failures = [line for line in node.log_text().splitlines() if "identity provider failed" in line]
        assert issuer in failures[0]
        assert len(failures) >= 5 and all("this node is shutting down" in line for line in failures[1:])
