"""--require-verified-email on every listener, and the sibling routes of --disable-operations."""
import base64
import contextlib
import re

import pytest
import sqs
from accounts import PASSWORD, administrator
from facade import Product
from harness import Node, free_ports, wait
from harness.client import expect, ok
from harness.hooks import advance
from mail_server import MailServer, token
from shared_fixtures import closing_fixture
from ws import Refused, Socket

FACADES = "beep", "chat", "minitwit", "minitwit-api", "remindme", "sqs", "tasks"
OPEN = {"logOut", "listSessions", "endSession", "getMe", "deleteMeWithPassword", "exportMe",
        "changePassword", "getEmail", "putEmail", "askVerification", "listApiKeys", "revokeApiKey",
        "listAppPasswords", "endAppPassword", "listIdentities", "endIdentity", "listCredentialTypes",
        "revokeCredentials"}

smtp = closing_fixture(MailServer)


@pytest.fixture(scope="module")
def node(smtp):
    with contextlib.closing(Node("--partitions", "2", "--limits", "off", *smtp.flags)) as made:
        made.facades = dict(zip(FACADES, free_ports(len(FACADES))))
        for name, port in made.facades.items():
            made.flags += ["--listen", f"127.0.0.1:{port},facade={name}"]
        made.root = administrator(made.start()).token
        made.earlier_key = sqs.signing_key(made.signup("earlier"))
        smtp.wait("earlier@example.org")
        made.stop()
        yield made.start("--require-verified-email")


def verify(node, smtp, address):
    ok(node.client().post("/v1/auth/email", {"token": token(smtp.wait(address), "email"), "password": PASSWORD}))


@pytest.mark.generated
def test_every_route_that_needs_a_token_is_refused_unless_it_is_listed(node):
    user, anonymous, refused = node.signup("idle"), node.client(), 0
    for path, methods in ok(anonymous.get("/openapi.json"))["paths"].items():
        for method, operation in methods.items():
            request = method.upper(), re.sub("{.*?}", user.user["id"], path), None
            if operation["operationId"] in OPEN:
                continue
            stranger = anonymous.exchange(*request, {})
            if stranger.status == 401 and stranger.code == "unauthorized":
                response = user.exchange(*request, {"Authorization": "Bearer " + user.token})
                assert response.status == 403, operation["operationId"]
                refused += response.code == "email_unverified"
    assert refused > 150


def test_a_mistyped_address_is_corrected_and_the_same_token_works(node, smtp):
    ada = node.signup("ada")
    assert ok(ada.get("/v1/auth/options"))["requires_verified_email"]
    with contextlib.closing(Socket(node.port, token=ada.token)) as socket:
        assert socket.call("GET", "/v1/reminders")["status"] == 403
        ok(ada.post("/v1/users/me/email/verification"))
        ok(ada.put("/v1/users/me/email", {"email": "right@example.org", "password": PASSWORD}))
        verify(node, smtp, "right@example.org")
        assert socket.call("GET", "/v1/reminders")["status"] == 200
    ok(ada.put("/v1/users/me/email", {"email": "pending@example.org", "password": PASSWORD}))
    advance(node, seconds=2)
    ok(ada.get("/v1/reminders"))
    ok(node.client(node.root).put("/v1/users/ada/email", {"email": "other@example.org"}))
    advance(node, seconds=2)
    assert ada.get("/v1/reminders").code == "email_unverified"
    expect(ada.delete_account(), 204)


def test_administrators_and_bots_need_no_address(node):
    root = node.client(node.root)
    ok(root.post("/v1/bots", {"username": "bot"}))
    for path in "/v1/api-keys", "/v1/users/bot/api-keys":
        ok(node.client(ok(root.post(path, {"name": "key"}))["key"]).get("/v1/reminders"))


def test_facades_and_earlier_keys_wait_for_the_verification(node, smtp):
    login = {"username": "earlier", "email": "earlier@example.org", "password": PASSWORD}
    beep, chat, remindme, tasks = (Product(node.facades[name]) for name in ("beep", "chat", "remindme", "tasks"))
    ok(beep.post("/authentication/signin", login))
    ok(beep.post("/authentication/refresh"))
    ok(remindme.post("/api/login/", login))
    tasks.token = ok(tasks.post("/users/login", login))["token"]
    chat_token = ok(chat.post("/login", login))["payload"]

    def statuses():
        return [response.status for response in (
            beep.get("/users"), chat.get("/users", headers={"dm874_jwt": chat_token}), remindme.get("/api/profile/"),
            tasks.get("/tasks"), node.client(node.earlier_key["key"]).get("/v1/topics"),
            sqs.Request(node.facades["sqs"], sqs.Signer(node.earlier_key), "ListQueues", {}).send())]

    def open_chat_socket():
        Socket(node.facades["chat"], "/ws", ["Sec-WebSocket-Protocol: " + chat_token]).close()

    assert statuses() == [403] * 6
    with pytest.raises(Refused):
        open_chat_socket()
    verify(node, smtp, "earlier@example.org")
    assert statuses() == [200] * 6
    open_chat_socket()


def test_beep_changes_the_password_before_the_verification(node):
    node.signup("bea")
    beep, login = Product(node.facades["beep"]), {"email": "bea@example.org", "password": PASSWORD}
    ok(beep.post("/authentication/signin", login))
    ok(beep.request("PATCH", "/authentication/password", {"oldPassword": PASSWORD, "newPassword": PASSWORD + "2"}))
    ok(beep.post("/authentication/signin", login | {"password": PASSWORD + "2"}))
    assert beep.get("/users").status == 403


def test_minitwit_does_not_act_for_an_unverified_account(node):
    api, web = Product(node.facades["minitwit-api"]), Product(node.facades["minitwit"], form=True)
    gate = {"Authorization": "Basic " + base64.b64encode(b"simulator:super_safe!").decode()}
    ok(api.post("/register", {"username": "mo", "email": "mo@example.org", "pwd": PASSWORD}, headers=gate))
    web.post("/login", {"username": "mo", "password": PASSWORD})
    for response in (api.post("/msgs/mo", {"content": "hello"}, headers=gate), web.post("/add_message", {"text": "hi"}),
                     api.post("/fllws/mo", {"follow": "mo"}, headers=gate)):
        assert response.status == 403 and "verified email" in response.text


def test_the_log_names_the_routes_that_still_sign_up_and_in():
    with contextlib.closing(Node("--partitions", "1", "--disable-operations", "sign_up,log_in,tasks.login")) as node:
        for name, port in zip(("remindme", "tasks"), free_ports(2)):
            node.flags += ["--listen", f"127.0.0.1:{port},facade={name}"]
        node.start()
        wait("it has warned", lambda: "other sign-in routes" in node.log_text())
        assert re.findall('routes remain enabled.*"operations":"(.*?)"', node.log_text()) == [
            "remindme.register,tasks.signup", "remindme.login"]
