"""The parts of docs/guides/backend.md that need other programs: the shop's button, and proxies that check tokens."""
import contextlib
import http.client
import json
import os
import re
import socket
import sys
from pathlib import Path

import jwt
import pytest
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from doc_blocks import parse
from harness import Node, free_ports, wait
from harness.browser import Browser
from harness.client import ok
from harness.hooks import advance, settle
from harness.settings import ROOT
from mail_server import MailServer
from recipes import run, running

GUIDE = (ROOT / "docs/guides/backend.md").read_text()
SMALL = "--partitions", "2", "--workers", "1"


def wait_for_port(port):
    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0
    wait(f"port {port} listens", listens, 60)


def status(port, token, method="GET", path="/", **headers):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        connection.request(method, path, headers={"Authorization": "Bearer " + token, **headers})
        return connection.getresponse().status


@pytest.mark.needs("browser", "node", "npm")
def test_the_shops_user_has_one_account_for_password_and_button(tmp_path):
    ports = free_ports(2)
    shop, issuer = (f"http://127.0.0.1:{port}" for port in ports)
    (tmp_path / "shop.py").write_text(parse(GUIDE).files["shop.py"].replace("3000", str(ports[0])))
    (tmp_path / "users").write_text(json.dumps({"g-1": {"email": "grace@example.org", "email_verified": True}}))
    (tmp_path / "secret").touch(0o600)
    (tmp_path / "secret").write_text("a secret: of+ours\n")
    flags = re.search(r"`(--cors-origins .*?)`", GUIDE)[1].replace("3000", str(ports[0])).split()
    with contextlib.ExitStack() as stack:
        smtp = stack.enter_context(contextlib.closing(MailServer()))
        node = stack.enter_context(contextlib.closing(Node(
            *SMALL, *smtp.flags, *flags, "--oidc-issuer", issuer, "--oidc-client-id", "belfry",
            "--oidc-client-secret-file", str(tmp_path / "secret")))).start()
        stack.enter_context(running(
            tmp_path / "issuer.log", "node", Path(__file__).with_name("identity_provider.mjs"), ports[1],
            tmp_path / "users", shop + "/callback", run(ROOT / "tools/deps", "--npm").strip()))
        stack.enter_context(running(tmp_path / "shop.log", sys.executable, tmp_path / "shop.py",
                                    env=os.environ | {"BELFRY_URL": f"http://127.0.0.1:{node.port}"}))
        for port in ports:
            wait_for_port(port)
        # The issuer's pages import a web font, which must not be fetched.
        browser = Browser("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
        page = stack.enter_context(contextlib.closing(browser)).page(shop + "/signup")

        def submit(**values):
            for name, value in values.items():
                page.type(f"[name={name}]", value)
            page.follow("button")
        submit(username="grace", email="grace@example.org", password="correct horse")
        token, = re.findall(r"#email=([\w-]+)", smtp.wait("grace@example.org").get_content())
        page.open(f"{shop}/email?token={token}")
        submit()
        page.sees("Enter the account's password")
        page.open(f"{shop}/email?token={token}")
        submit(password="correct horse")
        page.sees("Done")
        page.open(shop + "/signup")
        page.follow("#provider")
        submit(login="g-1", password="any")
        submit()  # the consent
        by_password = jwt.decode(node.login("grace").token, options={"verify_signature": False})
        page.sees(f"Hello, grace ({by_password['sub']})")
        assert page.js("location.origin + location.pathname") == shop + "/callback"
        page.open(shop + "/callback?code=x&state=another")
        page.sees("cancelled")


@pytest.mark.needs("caddy")
def test_caddy_passes_on_no_query_or_condition(tmp_path):
    port, = free_ports(1)
    lines = "\n".join(re.findall(r"^\| `((?:uri|header_up) .*?)` \|", GUIDE, re.M))
    with contextlib.closing(MailServer()) as smtp, \
            contextlib.closing(Node(*SMALL, *smtp.flags, "--require-verified-email")) as node:
        unverified = node.start().signup("ada").token
        (tmp_path / "Caddyfile").write_text(f"{{\nadmin off\n}}\nhttp://127.0.0.1:{port} {{\nbind 127.0.0.1\n"
                                            f"forward_auth 127.0.0.1:{node.port} {{\n{lines}\n}}\nrespond 202\n}}\n")
        with running(tmp_path / "log", "caddy", "run", cwd=tmp_path,
                     env={"PATH": os.environ["PATH"], "HOME": tmp_path}):
            wait_for_port(port)
            for headers in {}, {"If-Match": '"1"'}, {"If-None-Match": "*"}:
                assert status(port, unverified, "PUT", "/x?page=2", **headers) == 202
            assert status(port, "none") == 401


@pytest.mark.needs("haproxy")
def test_the_key_file_of_haproxy_lasts_without_rotation(tmp_path):
    port, = free_ports(1)
    name, value = re.search(r"`(signing-key-every-s) = (\d+)`", GUIDE).groups()
    with contextlib.closing(Node(*SMALL, "--token-algorithm", "ES256", "--" + name, value)) as node:
        token = node.start().signup("ada").token
        keys = ok(node.client().get("/.well-known/jwks.json"))["keys"]
        key, = (jwt.PyJWK(one).key for one in keys if one["kid"] == jwt.get_unverified_header(token)["kid"])
        (tmp_path / "key.pem").write_bytes(key.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo))
        (tmp_path / "haproxy.cfg").write_text(
            f"global\nmaxconn 10\nfrontend app\nmode http\ntimeout client 1m\nbind 127.0.0.1:{port}\n"
            "http-request deny unless { http_auth_bearer,jwt_verify(ES256,key.pem) -m int 1 }\n"
            "http-request return status 202\n")
        for days in 91, 2:
            advance(node, days=days)
            settle(node)
        with running(tmp_path / "log", "haproxy", "-f", "haproxy.cfg", cwd=tmp_path):
            wait_for_port(port)
            assert [status(port, one) for one in (node.login("ada").token, "none")] == [202, 403]
