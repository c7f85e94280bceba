"""Each way to get a reset or verification link, and each way to change an address or a password."""
import contextlib
import re
from collections.abc import Iterator

from beep import ORIGIN, Beep
from chat_users import PASSWORD, User
from harness import Node, free_ports, wait
from harness.cli import operate
from harness.hooks import settle
from strict_smtp import StrictSmtp

NEW_PASSWORD = "battery staple"
Link = tuple[str, dict[str, str]]  # the path and the body of the request that uses it


class MailingNode(Node):
    smtp: StrictSmtp
    beep_port: int
    admin: User


@contextlib.contextmanager
def mailing_node(binary: str | None = None) -> Iterator[MailingNode]:
    port, = free_ports(1)
    with contextlib.closing(StrictSmtp()) as smtp, contextlib.closing(MailingNode(
            "--partitions", "1", "--limits", "off", "--public-url", ORIGIN, "--cors-origins", ORIGIN,
            "--listen", f"127.0.0.1:{port},facade=beep", "--mail-from", "bell@belfry.example",
            "--smtp-url", f"smtp://127.0.0.1:{smtp.port}")) as node:
        node.binary = binary
        node.start()
        node.smtp, node.beep_port, node.admin = smtp, port, User(node)
        operate(node, "admin", node.admin.name)
        node.admin.sign_in(node)
        yield node


class Account(User):
    def __init__(self, node: MailingNode) -> None:
        super().__init__(node)
        self.node, self.address = node, self.name + "@example.org"

    def emailed(self, address: str, kind: str) -> str:
        """The token of the newest such email."""
        if not self.node.binary:  # a release has no test hooks
            settle(self.node)
        tokens: list[str] = wait("the email arrives", lambda: [
            token for mail in self.node.smtp.messages(address)
            for token in re.findall(f"#{kind}=([\\w-]+)", str(mail.get_payload()))])
        return tokens[-1]

    def open(self, link: Link) -> int:
        path, body = link
        if self.node.binary:  # a release before 0.8.0 refuses that member
            body = {name: value for name, value in body.items() if name != "password"}
        response = self.node.client().post(path, body)
        assert "invalid_credentials" not in response.text, "a wrong password says nothing about the link"
        return response.status

    def beep(self, method: str, path: str, body: dict[str, str]) -> None:
        browser = Beep(self.node.beep_port)
        assert browser.sign_in(self.name, PASSWORD).status == 200
        assert browser.request(method, path, body).status == 200


# ---- the links ----

def reset_link(token: str) -> Link:
    return "/v1/auth/password", {"token": token, "new": NEW_PASSWORD}


def verification_link(a: Account, address: str = "", password: str = PASSWORD) -> Link:
    return "/v1/auth/email", {"token": a.emailed(address or a.address, "email"), "password": password}


def new_address_link(a: Account, prefix: str = "pending-") -> Link:
    a.call(204, "PUT", "/users/me/email", {"email": prefix + a.address, "password": PASSWORD})
    return verification_link(a, prefix + a.address)


def emailed_reset_link(a: Account) -> Link:
    assert a.open(verification_link(a)) == 204
    a.call(204, "POST", "/auth/forgot", {"email": a.address})
    return reset_link(a.emailed(a.address, "password"))


def administrators_reset_link(a: Account) -> Link:
    return reset_link(a.node.admin.client.post(f"/v1/users/{a.name}/password-link").json["token"])


def command_line_reset_link(a: Account) -> Link:
    return reset_link(re.findall(r"[\w-]{64}", operate(a.node, "accounts", "password-link", a.name))[0])


LINKS = [emailed_reset_link, administrators_reset_link, verification_link, new_address_link]


# ---- the changes ----

def own_password(a: Account, old: str = PASSWORD, new: str = NEW_PASSWORD) -> None:
    a.call(204, "PUT", "/users/me/password", {"old": old, "new": new})


def password_and_back(a: Account) -> None:
    own_password(a)
    own_password(a, NEW_PASSWORD, PASSWORD)


def password_by_command_line(a: Account) -> None:
    assert a.open(command_line_reset_link(a)) == 204


def password_at_beep(a: Account) -> None:
    a.beep("PATCH", "/authentication/password", {"oldPassword": PASSWORD, "newPassword": NEW_PASSWORD})


def reset_at_beep(a: Account) -> None:
    token = administrators_reset_link(a)[1]["token"]
    a.beep("POST", "/authentication/verify-reset-password", {"token": token, "newPassword": NEW_PASSWORD})


def own_address(a: Account) -> None:
    assert a.open(new_address_link(a, "new-")) == 204


def address_and_back(a: Account) -> None:
    own_address(a)
    assert a.open(new_address_link(a, "")) == 204


def address_by_administrator(a: Account) -> None:
    a.node.admin.call(204, "PUT", f"/users/{a.name}/email", {"email": "new-" + a.address})


def address_at_beep(a: Account) -> None:
    a.beep("POST", "/users/@me/email/update", {"newEmail": "new-" + a.address, "password": PASSWORD})
    a.beep("POST", "/authentication/verify", verification_link(a, "new-" + a.address)[1])


def everything_else(a: Account) -> None:
    a.sign_in(a.node)
    a.call(200, "PATCH", "/users/me", {"first_name": "Ada"})
    a.call(204, "PATCH", "/users/me/email", {"reminders": True})
    a.call(401, "PUT", "/users/me/password", {"old": "a wrong guess", "new": NEW_PASSWORD})
    a.call(401, "PUT", "/users/me/email", {"email": "new-" + a.address, "password": "a wrong guess"})
    a.call(204, "POST", "/auth/logout?everywhere=true")


CHANGES = [own_password, password_and_back, password_by_command_line, password_at_beep, reset_at_beep, own_address,
           address_and_back, address_by_administrator, address_at_beep]
