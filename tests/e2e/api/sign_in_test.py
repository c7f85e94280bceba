"""Every way to sign in ignores spaces around the login name, and a QR code makes a session of its own."""
import contextlib
import subprocess

import pytest

from beep import ORIGIN, Beep
from facade import Product
from harness import Node, free_ports

PASSWORD = "correct horse"
FACADES = ("tasks", "remindme", "chat", "minitwit", "beep")


@pytest.fixture(scope="module")
def site():
    ports = dict(zip(FACADES, free_ports(len(FACADES))))
    listeners = [word for name, port in ports.items() for word in ("--listen", f"127.0.0.1:{port},facade={name}")]
    with contextlib.closing(Node("--partitions", "2", "--limits", "off", "--cors-origins", ORIGIN, *listeners)) as node:
        assert node.start().signup("ada").patch("/v1/users/me", {"minitwit": True}).status == 200
        yield node, ports


@pytest.mark.parametrize("login", [" ada", "ada ", "  ada@example.org ", "\u00a0ada\u3000"])
def test_spaces_around_a_login_name(site, login):
    node, ports = site
    by_name, by_email = ({member: login, "password": PASSWORD} for member in ("username", "email"))
    assert node.client().post("/v1/auth/login", {"login": login, "password": PASSWORD}).status == 200
    assert Product(ports["tasks"]).post("/users/login", by_email).status == 200
    assert Product(ports["remindme"]).post("/api/user-login/", by_name).status == 200
    assert Product(ports["chat"]).post("/login", by_name).json["$type"] == "Success"
    assert Product(ports["minitwit"], form=True).post("/login", by_name).status == 302
    assert Beep(ports["beep"]).post("/authentication/signin", by_email).status == 200


@pytest.mark.parametrize("login, password", [("a da", PASSWORD), ("  ", PASSWORD), ("ada", PASSWORD + " ")])
def test_other_spaces_count(site, login, password):
    assert site[0].client().post("/v1/auth/login", {"login": login, "password": password}).status == 401


def test_an_alias_is_tried_as_typed_and_then_trimmed(site):
    tasks = Product(site[1]["tasks"])
    for alias, password in (("bob", "first"), ("bob ", "second")):
        user = {"name": "Bob", "username": alias, "email": password + "@team", "password": password}
        assert tasks.post("/users/signup", user).status < 300
    for login, password in (("bob ", "first"), ("bob ", "second"), (" first@team", "first")):
        assert tasks.post("/users/login", {"email": login, "password": password}).status == 200


def scan(port, phone):
    """A computer shows its QR code to the phone. Returns what it then signs in with."""
    with contextlib.closing(Beep(port)) as computer:
        code = computer.get("/authentication/qr-code").json["token"]
        computer.listen("qr-code/" + code)
        assert phone.post("/authentication/qr-code/" + code).status == 204
        return {"token": code, "passKey": computer.events.hear("qr-code/" + code)}


def test_the_key_of_a_qr_code_works_once(site):
    node, port = site[0], site[1]["beep"]
    alan, phone, computer = node.signup("alan"), Beep(port), Beep(port)
    assert phone.sign_in("alan", PASSWORD).status == 200
    key = scan(port, phone)
    assert computer.post("/authentication/signin", key).status == 200
    assert Beep(port).post("/authentication/signin", key).status == 400
    assert computer.post("/authentication/logout").status == 200
    assert Beep(port).post("/authentication/signin", key).status == 400
    assert computer.post("/authentication/signin", scan(port, phone)).status == 200
    assert Beep(port).post("/authentication/signin", key).status == 400
    assert len(alan.get("/v1/auth/sessions").json["items"]) == 3


@pytest.mark.real_time("oathtool reads the real clock")
def test_a_qr_code_makes_a_session_of_its_own(site):
    node, port = site[0], site[1]["beep"]
    grace, phone, shared, own = node.signup("grace"), Beep(port), Beep(port), Beep(port)
    secret = grace.post("/v1/users/me/second-factor", {"password": PASSWORD}).json["secret"]
    code = subprocess.check_output(["oathtool", "--totp", "--base32", secret], text=True).strip()
    recovery_codes = grace.post("/v1/users/me/second-factor/confirm", {"code": code}).json["recovery_codes"]
    assert phone.sign_in("grace", PASSWORD, totpToken=recovery_codes[0]).status == 200
    for computer in (shared, own):  # the phone stands for password and second factor
        assert computer.post("/authentication/signin", scan(port, phone)).status == 200
    assert len(grace.get("/v1/auth/sessions").json["items"]) == 4

    assert shared.post("/authentication/logout").status == 200
    assert len(grace.get("/v1/auth/sessions").json["items"]) == 3
    assert phone.get("/users/@me").status == 200

    unused = scan(port, phone)
    assert phone.post("/authentication/logout").status == 200
    assert own.get("/users/@me").status == 200
    assert Beep(port).post("/authentication/signin", unused).status == 400
