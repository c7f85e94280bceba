"""--password-policy, wherever a password is chosen; and the password that deleting an account needs."""
import base64
import contextlib
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

import pytest
from accounts import PASSWORD, administrator, login
from beep import ORIGIN, Beep
from facade import Product, claims
from harness import Node, free_ports, wait
from harness.cli import succeeds
from harness.client import expect, ok
from harness.hooks import hashing_paused

STRONG = "gravel otter mandolin"
SIGN_UPS = {"tasks": "/users/signup", "remindme": "/api/signup/", "minitwit": "/register", "minitwit-api": "/register",
            "chat": "/register", "beep": "/authentication/signup"}


@contextlib.contextmanager
def node_with(*flags):
    facades = dict(zip(SIGN_UPS, free_ports(len(SIGN_UPS))))
    listeners = [word for name, port in facades.items() for word in ("--listen", f"127.0.0.1:{port},facade={name}")]
    with contextlib.closing(Node("--partitions", "1", "--cors-origins", ORIGIN, *listeners, *flags)) as made:
        made.facades, made.root = facades, administrator(made.start()).token
        yield made


@pytest.fixture(scope="module")
def node():
    with node_with() as made:
        yield made


@pytest.fixture(scope="module")
def strict():
    with node_with("--password-policy", "strict") as made:
        yield made


def sign_up_at(node, facade, name, password):
    port, body = node.facades[facade], {"username": name, "email": name + "@example.org", "password": password}
    if facade == "beep":
        return Beep(port).send("POST", SIGN_UPS[facade], **body, firstName="A", lastName="L")
    gate = {"Authorization": "Basic " + base64.b64encode(b"simulator:super_safe!").decode()}
    return Product(port, form=facade == "minitwit").request(
        "POST", SIGN_UPS[facade], body | {"pwd": password, "password2": password}, headers=gate)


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
    sign_up_at(node, "chat", "earlier", "password")
    user = node.login("earlier", "password")
    assert weak_field(user.put("/v1/users/me/password", {"old": "password", "new": "12345678"})) == "/new"
    token = ok(node.client(node.root).post("/v1/users/earlier/password-link"))["token"]
    assert weak_field(user.post("/v1/auth/password", {"token": token, "new": "earlier1"})) == "/new"
    ok(user.post("/v1/auth/password", {"token": token, "new": "砂利と川獺の楽器です"}))


@pytest.mark.parametrize("facade, password", [("tasks", "12345678"), ("minitwit", "default"), ("minitwit-api", "a"),
                                              ("chat", "password1"), ("beep", "Summer2024!")])
def test_only_strict_judges_at_a_facade_whose_client_cannot_show_why(node, strict, facade, password):
    assert "easy to guess" in sign_up_at(strict, facade, facade, password).text
    response = sign_up_at(node, facade, facade, password)
    name = claims(response.json["token"])[1]["preferred_username"] if facade == "tasks" else facade
    expect(login(node, name, password), 200)


@pytest.mark.parametrize("password, advice", [("password", "unrelated words"), ("x7#Qz", "at least 8 characters")])
def test_remindme_names_the_cause(node, password, advice):
    response = sign_up_at(node, "remindme", "eve", password)
    assert response.status in (400, 422) and advice in response.text


def test_all_of_beeps_routes_follow_the_policy(node, strict):
    for site, status in (node, 200), (strict, 400):
        site.signup("bea")
        browser = Beep(site.facades["beep"])
        ok(browser.sign_in("bea", PASSWORD))
        for new, expected in ("Su2024!", 400), ("Summer2024!", status):
            body = {"oldPassword": PASSWORD, "newPassword": new}
            expect(browser.request("PATCH", "/authentication/password", body), expected)
        token = ok(site.client(site.root).post("/v1/users/bea/password-link"))["token"]
        expect(browser.post("/authentication/verify-reset-password", {"token": token, "newPassword": "Winter2024!"}),
               status)


def test_basic_judges_nowhere():
    with node_with("--password-policy", "basic") as node:
        node.signup("ada", "password")
        ok(sign_up_at(node, "remindme", "eve", "p"))


def test_a_password_is_judged_while_all_hashers_are_busy(node):
    with ThreadPoolExecutor() as pool, hashing_paused(node):
        waiting = [pool.submit(node.signup, f"waits{number}") for number in range(3)]
        wait("they wait for their hashes", lambda: node.metric("belfry_compute_jobs") == 3)
        assert weak_field(node.client().post("/v1/auth/signup", {"username": "hasty", "password": "password"}))
    assert all(one.result().token for one in waiting)


def test_deleting_an_account_needs_its_password(node):
    user, path = node.signup("leaver", STRONG), "/v1/users/me/deletion"
    expect(user.delete("/v1/users/me"), 405)
    expect(user.post(path + "?keep_messages=true", {"password": STRONG}), 422)  # it belongs in the body
    expect(user.post(path, {}), 422)
    assert user.post(path, {"password": "wrong"}).code == "invalid_credentials"
    expect(user.post(path, {"password": STRONG}), 204)
    expect(login(node, "leaver", STRONG), 401)


def test_the_benchmark_still_removes_its_accounts(node):
    before = node.client(node.root).items("/v1/users?limit=200")
    succeeds("bench", "read", "--url", f"http://127.0.0.1:{node.port}",
             "--seconds", "1", "--connections", "1", "--rate", "5")
    assert node.client(node.root).items("/v1/users?limit=200") == before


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
