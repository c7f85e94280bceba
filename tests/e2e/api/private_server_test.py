"""--private: what is otherwise public needs a sign-in, and users' links keep working."""
import contextlib
from urllib.parse import urlsplit

import pytest

from chat_users import Community, User
from harness import Client, Node, wait
from harness.cli import belfry
from harness.ports import free_ports
from ws import Socket


@pytest.fixture(scope="module")
def node():
    port, = free_ports(1)
    flags = "--private", "--limits", "off", "--listen", f"127.0.0.1:{port},facade=minitwit"
    with contextlib.closing(Node(*flags)) as node:
        node.minitwit = port
        yield node.start()


def with_key(node, user, **fields):
    return Client(node.port, user.call(201, "POST", "/api-keys", {"name": "key", **fields})["key"])


def test_public_routes_need_a_session_or_a_key_that_reads_channels(node):
    ada = User(node)
    assert node.client().get("/v1/auth/options").json["private"] is True
    clients = node.client(), node.client("wrong"), with_key(node, ada, scopes=["topics:read"]), with_key(node, ada)
    clients += with_key(node, ada, scopes=["channels:read"]),
    for path in "/timeline/public", *(f"/users/{ada.name}{end}" for end in ("", "/posts", "/following", "/followers")):
        ada.call(200, "GET", path)
        assert [client.get("/v1" + path).status for client in clients] == [401, 401, 403, 200, 200]
        assert node.client().request("HEAD", "/v1" + path).status == 401
    assert node.client().get("/v1/users/nobody").status == 401


def test_metrics_know_the_cookie(node):
    ada = User(node)
    ada.call(201, "PUT", "/topics/own-topic", {})
    ada.call(201, "PUT", "/topics/own-topic/groups/g", {})
    cookie = {"Cookie": "belfry_session=" + ada.client.token}
    wait("the topic is named", lambda: "own-topic" in node.client().request("GET", "/metrics", None, cookie).text)
    foreign = cookie | {"Sec-Fetch-Site": "cross-site"}
    assert "own-topic" not in node.client().request("GET", "/metrics", None, foreign).text


def test_a_socket_without_a_token_shows_no_profile(node):
    with contextlib.closing(Socket(node.port)) as socket:
        assert socket.call("GET", f"/v1/users/{User(node).name}")["status"] == 401


def test_a_facade_leads_to_its_sign_in(node):
    refused, login, style = (Client(node.minitwit).exchange("GET", path, None, {})
                             for path in ("/public", "/login", "/static/style.css"))
    assert (refused.status, login.status, style.status) == (401, 200, 200) and '/login"' in refused.text


def test_links_of_users_work(node):
    def target(url):
        return urlsplit(url)._replace(scheme="", netloc="").geturl()

    ada, visitor = User(node), node.client()
    channel = Community(ada).general
    hook = ada.call(201, "POST", f"/channels/{channel}/webhooks", {"name": "hook"})
    assert visitor.post(target(hook["address"]), {"text": "hello"}).status == 201
    assert visitor.get(target(ada.call(201, "POST", "/reminders/feed")["url"])).status == 200
    file = ada.upload(channel, "a")
    assert visitor.get(target(ada.call(200, "POST", f"/files/{file}/link")["url"])).body == b"bytes"


@pytest.mark.parametrize("facade, status, text", [("beanstalkd", 1, "has no sign-in"),
                                                  ("minitwit-api", 1, "needs --minitwit-key-file"),
                                                  ("sqs", 0, "anyone can still sign up")])
def test_settings_that_leave_a_way_in_are_named(tmp_path, facade, status, text):
    port, peer_port = free_ports(2)
    done = belfry("serve", "--check-config", "--private", "--data", str(tmp_path / "data"),
                  "--listen", f"127.0.0.1:{port},facade={facade}", "--peer-listen", f"127.0.0.1:{peer_port}")
    assert done.returncode == status and text in done.stderr
