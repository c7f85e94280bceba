"""--password-policy strict: wherever a password is chosen, and when an account is deleted."""
import contextlib
from urllib.parse import quote

import pytest
from accounts import administrator, login
from harness import Client, Node, free_ports
from harness.cli import succeeds
from harness.client import expect, ok

STRONG = "gravel otter mandolin"


@pytest.fixture(scope="module")
def node():
    with contextlib.closing(Node("--partitions", "1")) as made:
        made.facades = dict(zip(("tasks", "remindme", "minitwit-api"), free_ports(3)))
        made.root = administrator(made.start()).token
        made.signup("earlier", "password")
        made.stop()
        for name, port in made.facades.items():
            made.flags += ["--listen", f"127.0.0.1:{port},facade={name}"]
        yield made.start("--password-policy", "strict")


def weak_field(response):
    error, = expect(response, 422)["errors"]
    assert error["code"] == "weak_password"
    return error["pointer"]


@pytest.mark.parametrize("password", ["password", "12345678", "P@ssw0rd123", "qwertyuiop", "ｐａｓｓｗｏｒｄ", "12" * 60,
                                      "Xqzvik-Wrulb", "xqzvik-wrulb1", "kjwq.zzpf@example.org", "kjwq.zzpf"])
def test_a_guessable_password_is_refused(node, password):
    body = {"username": "Xqzvik-Wrulb", "email": "kjwq.zzpf@example.org", "password": password}
    assert weak_field(node.client().post("/v1/auth/signup", body)) == "/password"
    assert weak_field(node.client(node.root).post("/v1/users", body)) == "/password"


def test_an_old_password_works_and_a_refused_reset_keeps_its_link(node):
    user = node.login("earlier", "password")
    assert weak_field(user.put("/v1/users/me/password", {"old": "password", "new": "12345678"})) == "/new"
    token = ok(node.client(node.root).post("/v1/users/earlier/password-link"))["token"]
    assert weak_field(user.post("/v1/auth/password", {"token": token, "new": "earlier1"})) == "/new"
    ok(user.post("/v1/auth/password", {"token": token, "new": "砂利と川獺の楽器です"}))


@pytest.mark.parametrize("facade, path", [("tasks", "/users/signup"), ("remindme", "/api/signup/"),
                                          ("minitwit-api", "/register")])
def test_facades_name_the_cause(node, facade, path):
    form = "username=eve&email=eve@example.org&password=password&pwd=password"
    response = Client(node.facades[facade]).exchange("POST", path, form,
                                                     {"Content-Type": "application/x-www-form-urlencoded"})
    assert response.status in (400, 422) and "easy to guess" in response.text


def test_deleting_an_account_needs_its_password(node):
    user, path = node.signup("leaver", STRONG), "/v1/users/me/deletion"
    assert path in expect(user.delete("/v1/users/me"), 403)["detail"]
    expect(user.post(path, {}), 422)
    assert user.post(path, {"password": "wrong"}).code == "invalid_credentials"
    expect(user.post(path, {"password": STRONG}), 204)
    expect(login(node, "leaver", STRONG), 401)


def test_the_benchmark_still_removes_its_accounts(node):
    before = node.client(node.root).items("/v1/users?limit=200")
    succeeds("bench", "read", "--url", f"http://127.0.0.1:{node.port}",
             "--seconds", "1", "--connections", "1", "--rate", "5")
    assert node.client(node.root).items("/v1/users?limit=200") == before


@pytest.mark.parametrize("facade, path", [("tasks", "/users/signup"), ("remindme", "/api/signup/"),
                                          ("minitwit-api", "/register")])
def test_facades_need_eight_characters(node, facade, path):
    form = "username=short&email=short@example.org&password=x7%23Qz&pwd=x7%23Qz"
    response = Client(node.facades[facade]).exchange("POST", path, form,
                                                     {"Content-Type": "application/x-www-form-urlencoded"})
    assert response.status in (400, 422) and "at least 8 characters" in response.text


def test_names_and_sequences_are_guessable_in_any_script(node):
    body = {"username": "Александра", "first_name": "Xqzvíkju", "last_name": "Wrulbzkó"}
    weak = "١٢٣٤٥٦٧٨", "абвгдежз", "СТУФХЦЧШ", "александра", "xqzvikju", "XqzvíkjuWrulbzkó", "pässwörd", "桜" * 12
    for password in weak:
        assert weak_field(node.client().post("/v1/auth/signup", {**body, "password": password})) == "/password"
    strong = "гравий выдра мандолина"
    user = node.client(ok(node.client().post("/v1/auth/signup", {**body, "password": strong}))["access_token"])
    token = ok(node.client(node.root).post(f"/v1/users/{quote(body['username'])}/password-link"))["token"]
    for password in weak:
        assert weak_field(user.put("/v1/users/me/password", {"old": strong, "new": password})) == "/new"
        assert weak_field(user.post("/v1/auth/password", {"token": token, "new": password})) == "/new"
