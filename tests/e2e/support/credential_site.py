"""A node with a mail server, a directory and two facades, and users who have verified their address there."""
import contextlib
import re
import tempfile
from collections.abc import Iterator
from datetime import datetime
from typing import Any

import mock_directory
from account_links import Account, MailingNode
from beep import ORIGIN
from chat_users import PASSWORD
from explorer.vocabulary import totp
from harness import Response, free_ports, wait
from harness.client import expect
from harness.hooks import settle
from strict_smtp import StrictSmtp


@contextlib.contextmanager
def directory_with_flags() -> Iterator[tuple[mock_directory.MockDirectory, list[str]]]:
    with contextlib.closing(mock_directory.MockDirectory()) as directory, tempfile.NamedTemporaryFile("w") as secret:
        print(mock_directory.SEARCHER_PASSWORD, file=secret, flush=True)
        yield directory, ["--ldap-url", directory.url, "--ldap-base", mock_directory.BASE, "--ldap-attribute",
                          "samaccountname", "--ldap-user", mock_directory.SEARCHER, "--ldap-password-file", secret.name]


def next_mailed(smtp: StrictSmtp, address: str, pattern: str, request: Any) -> str:
    """Calls `request`, and returns the pattern's group in the email that follows."""
    def found() -> list[str]:
        return [match for mail in smtp.messages(address) for match in re.findall(pattern, str(mail.get_payload()))]
    before = len(found())
    request()
    return str(wait("the email arrives", lambda: found()[before:])[0])


class Site(MailingNode):
    directory: mock_directory.MockDirectory
    tasks_port: int

    def post(self, path: str, **body: Any) -> Response:
        with contextlib.closing(self.client()) as client:
            return client.post("/v1/auth/" + path, body)

    def sign_in_by_ldap(self, login: str, **more: str) -> Response:
        return self.post("ldap", login=login, password="secret", **more)

    def status_of(self, token: str) -> int:
        return self.client(token).get("/v1/reminders").status


@contextlib.contextmanager
def credential_site(*flags: str) -> Iterator[Site]:
    beep, tasks = free_ports(2)
    with contextlib.closing(StrictSmtp()) as smtp, directory_with_flags() as (directory, ldap), contextlib.closing(Site(
            "--partitions", "2", "--limits", "sign-in=off", "--public-url", ORIGIN, "--cors-origins", ORIGIN, *ldap,
            "--listen", f"127.0.0.1:{beep},facade=beep", "--listen", f"127.0.0.1:{tasks},facade=tasks",
            "--mail-from", "bell@belfry.example", "--smtp-url", f"smtp://127.0.0.1:{smtp.port}")) as site:
        site.smtp, site.directory, site.beep_port, site.tasks_port = smtp, directory, beep, tasks
        site.start(*flags)
        yield site


class Owner(Account):
    def __init__(self, site: Site, verifies: bool = True) -> None:
        super().__init__(site)
        self.site = site
        if verifies:
            self.verify()

    def verify(self) -> None:
        mail = wait("the verification email", lambda: self.site.smtp.messages(self.address))[0]
        self.call(204, "POST", "/auth/email", {"token": re.findall(r"#email=([\w-]+)", str(mail.get_payload()))[0]})

    def _request(self, path: str, pattern: str) -> str:
        return next_mailed(self.site.smtp, self.address, pattern,
                           lambda: expect(self.site.post(path, email=self.address), 204))

    def code(self) -> str:
        return self._request("code", r"code is (\d+)")

    def reset_token(self) -> str:
        return self._request("forgot", r"#password=([\w-]+)")

    def notice(self, subject: str) -> str:
        settle(self.site)
        mail, = wait(subject, lambda: [one for one in self.site.smtp.messages(self.address)
                                       if one["Subject"] == subject])
        return str(mail.get_payload())

    def link_identity(self, login: str) -> str:
        self.site.directory.add_user(login)
        body = {"login": login, "password": "secret", "own_password": PASSWORD}
        return str(self.call(201, "POST", "/users/me/identities/ldap", body)["id"])

    def enrol(self) -> list[str]:
        """Turns on a second factor, and returns the recovery codes."""
        secret = self.call(201, "POST", "/users/me/second-factor", {"password": PASSWORD})["secret"]
        now = self.call(200, "PATCH", "/users/me", {})["updated_at"]  # the node's clock may have been advanced
        code = totp(secret, datetime.fromisoformat(now).timestamp())
        return list(self.call(200, "POST", "/users/me/second-factor/confirm", {"code": code})["recovery_codes"])
