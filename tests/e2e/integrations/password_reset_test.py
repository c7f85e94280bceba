"""An account that only an identity provider can open gets no password by email."""
import contextlib

import pytest

from accounts import administrator
from harness import Node, wait
from harness.hooks import settle
from slapd import PEOPLE, Slapd, sign_in
from strict_smtp import StrictSmtp


@pytest.mark.needs("slapd")
def test_only_an_administrator_gives_a_directory_account_a_password(tmp_path):
    def emails_after_a_request():
        assert node.client().post("/v1/auth/forgot", {"email": "ada@example.org"}).status == 204
        settle(node)
        return sum(mail["Subject"] != "Your password was changed" for mail in smtp.messages("ada@example.org"))
    with contextlib.closing(StrictSmtp()) as smtp, contextlib.closing(Slapd(tmp_path)) as slapd, \
            contextlib.closing(Node("--partitions", "2")) as node:
        wait("slapd listens", slapd.is_up)
        node.start("--ldap-url", slapd.url(), "--ldap-base", PEOPLE, "--public-url", "https://belfry.example/",
                   "--mail-from", "bell@belfry.example", "--smtp-url", f"smtp://127.0.0.1:{smtp.port}")
        admin = administrator(node)
        assert sign_in(node, "ada")["email"] == "ada@example.org"
        assert emails_after_a_request() == 0
        token = admin.post("/v1/users/ada/password-link").json["token"]
        assert node.client().post("/v1/auth/password", {"token": token, "new": "correct horse"}).status == 204
        assert emails_after_a_request() == 1
