"""Three people, two mailboxes and an issuer try each way into an account, in random order.

People confirm any email that they get, but type only their own password. The issuer vouches only for a person's own
mailbox. Whoever gets into an account writes a reminder there. The oracle:

- Nobody reads another's reminder.
- Whoever has their password or their verified mailbox gets back in; into a provider's account, by the button.
- An account that was never used may be lost.

Many sequences share a node, each with its own names. They take their steps in turn, so that one wait for the emails
serves them all.
"""
import collections
import contextlib
import dataclasses
import random
import re
from collections.abc import Callable, Iterator
from typing import Any

from accounts import administrator
from claim_site import IDENTITIES, Site
from harness import Response
from harness.client import ok

FLAGS = "--oidc-link-by-email", "--email-sign-in"
STEPS = 18
RESETS_MAX = 2  # of three an hour; the oracle needs the last
SECRET = re.compile(r"#(email|password)=([\w-]+)|sign-in (code) is (\d+)")
Steps = Iterator[None]  # yields to wait for the emails


@dataclasses.dataclass
class Person:
    name: str
    mailbox: str | None
    sessions: list[tuple[str, str]] = dataclasses.field(default_factory=list)  # token, account id
    keys: list[tuple[str, str]] = dataclasses.field(default_factory=list)

    @property
    def password(self) -> str:
        return "the secret of " + self.name


@dataclasses.dataclass
class Account:
    owner: Person
    username: str
    has_password: bool
    first_address: str | None
    is_used: bool = False


@dataclasses.dataclass
class Finding:
    kind: str
    seed: int
    story: list[str]

    def __str__(self) -> str:
        return "\n  ".join([f"sequence {self.seed}: {self.kind}", *self.story])


class Search:
    def __init__(self, site: Site, wait_for_emails: Callable[[], None]) -> None:
        self.wait_for_emails = wait_for_emails
        self.site, self.client, self.root = site, site.node.client(), administrator(site.node)
        self.secrets: dict[tuple[str, str], str] = {}  # the newest, by mailbox and kind
        self.findings: list[Finding] = []
        self.outcomes: collections.Counter[tuple[str, int]] = collections.Counter()

    def deliver(self) -> None:
        self.wait_for_emails()
        mails = self.site.smtp.mails
        while mails:
            _, (mailbox,), mail, _ = mails.pop(0)
            if found := SECRET.search(mail.get_content()):
                self.secrets[mailbox, found[1] or found[3]] = found[2] or found[4]

    def run(self, seeds: range) -> list[Finding]:
        running = [Sequence(self, seed).run() for seed in seeds]
        while running := [steps for steps in running if next(steps, "ended") is None]:
            self.deliver()
        return self.findings


class Sequence:
    def __init__(self, search: Search, seed: int) -> None:
        self.search, self.seed, self.random = search, seed, random.Random(seed)
        self.mailboxes = [f"{name}{seed}@example.org" for name in ("al", "vi")]
        self.people = [Person(f"al{seed}", self.mailboxes[0]), Person(f"vi{seed}", self.mailboxes[1]),
                       Person(f"mal{seed}", None)]
        self.accounts: dict[str, Account] = {}
        self.resets: collections.Counter[str] = collections.Counter()
        self.story: list[str] = []

    def run(self) -> Steps:
        weights: dict[Callable[[Person], Steps | None], float] = {
            self.sign_up: 4, self.be_invited: 1, self.sign_in: 1, self.use: 1, self.create_key: 1,
            self.change_address: 3, self.resend: 1, self.confirm: 6, self.reset: 2, self.enter_code: 2,
            self.press_button: 3, self.link: 1, self.unlink: 0.5, self.revoke: 1}
        for _ in range(STEPS):
            action, = self.random.choices(list(weights), list(weights.values()))
            yield from action(self.random.choice(self.people)) or ()
            yield
        for account in self.accounts:
            self.check_readers(account)
        for account in list(self.accounts):
            yield from self.check_return(account)

    def call(self, who: Person, label: str, route: str, body: Any = None, token: str | None = None) -> Response:
        method, path = route.split()
        self.search.client.token = token
        response = self.search.client.request(method, "/v1" + path, body)
        self.story.append(f"{who.name}: {label} {(body or {}).get('email', '')} -> {response.status}")
        self.search.outcomes[label, response.status] += 1
        assert response.status < 500 and response.status != 429, (response.text, self.story)
        return response

    def as_user(self, who: Person, label: str, route: str, body: Any = None) -> tuple[Response, str] | None:
        """With one of the person's newest sessions. Also returns its account."""
        if not who.sessions:
            return None
        token, account = self.random.choice(who.sessions[-2:])
        return self.call(who, label, route, body, token), account

    # ---- the oracle ----

    def report(self, kind: str) -> None:
        self.search.findings.append(Finding(kind, self.seed, list(self.story)))

    def check_readers(self, account_id: str) -> None:
        account = self.accounts[account_id]
        for reader in self.people:
            for token in [token for token, of in reader.sessions + reader.keys if of == account_id]:
                self.search.client.token = token
                page = self.search.client.get("/v1/reminders").json
                if any(item["title"] != reader.name for item in page.get("items", ())):
                    address = ok(self.search.root.get("/v1/accounts/" + account_id)).get("email")
                    self.report(f"{'the owner' if reader is account.owner else 'a stranger'} reads another's reminder, "
                                f"after {'a sign-up' if address == account.first_address else 'a change of address'}")

    def check_return(self, account_id: str) -> Steps:
        account = self.accounts[account_id]
        owner, stored = account.owner, ok(self.search.root.get("/v1/accounts/" + account_id))
        if stored["email_verified"] and stored["email"] != owner.mailbox:
            self.report("an account has a stranger's address as verified")
        if not account.has_password:
            if self.press(owner, {}).json.get("user", {}).get("id") != account_id:
                self.report("the button does not open the provider's account")
            return
        if self.log_in(owner, account.username) != account_id:
            self.report("the password does not open its account")
        if stored["email_verified"] and stored["email"] == owner.mailbox:
            yield from self.set_password(owner)
            if self.log_in(owner, stored["email"]) != account_id or self.story[-2].split()[-1] != "204":
                self.report("the verified mailbox does not open its account")

    def log_in(self, who: Person, login: str) -> Any:
        response = self.call(who, "sign in", "POST /auth/login", {"login": login, "password": who.password})
        return response.json.get("user", {}).get("id")

    def enter(self, who: Person, response: Response) -> None:
        if response.status < 300:
            user = response.json["user"]
            self.accounts.setdefault(user["id"], Account(who, user["username"], False, user.get("email")))
            who.sessions.append((response.json["access_token"], user["id"]))
            self.write(who, *who.sessions[-1])

    def write(self, who: Person, token: str, account: str) -> None:
        if self.call(who, "write", "POST /reminders", {"title": who.name}, token).status == 201:
            self.accounts[account].is_used = True
        if any(of == account for other in self.people if other is not who for _, of in other.sessions):
            self.check_readers(account)

    # ---- what people do ----

    def new_user(self, who: Person) -> dict[str, str]:
        address = self.random.choice([*self.mailboxes, who.mailbox, None])
        return {"username": f"{who.name}-{len(self.story)}", "password": who.password,
                **({"email": address} if address else {})}

    def sign_up(self, who: Person) -> None:
        body = self.new_user(who)
        response = self.call(who, "sign up", "POST /auth/signup", body)
        if response.status == 201:
            self.accounts[response.json["user"]["id"]] = Account(who, body["username"], True, body.get("email"))
            self.enter(who, response)

    def be_invited(self, who: Person) -> None:
        body = self.new_user(who)
        response = self.call(who, "get an administrator's account", "POST /users", body, self.search.root.token)
        if response.status == 201:
            self.accounts[response.json["id"]] = Account(who, body["username"], True, body.get("email"))

    def sign_in(self, who: Person, login: str | None = None) -> None:
        logins = [*self.mailboxes, *(one.username for one in self.accounts.values() if one.owner is who)]
        body = {"login": login or self.random.choice(logins), "password": who.password}
        self.enter(who, self.call(who, "sign in", "POST /auth/login", body))

    def use(self, who: Person) -> None:
        if who.sessions:
            self.write(who, *self.random.choice(who.sessions))

    def create_key(self, who: Person) -> None:
        made = self.as_user(who, "create a key", "POST /api-keys", {"name": f"key {len(self.story)}"})
        if made and made[0].status == 201:
            who.keys.append((made[0].json["key"], made[1]))

    def change_address(self, who: Person) -> None:
        body = {"email": self.random.choice(self.mailboxes), "password": who.password}
        self.as_user(who, "change the address", "PUT /users/me/email", body)

    def resend(self, who: Person) -> None:
        self.as_user(who, "resend", "POST /users/me/email/verification")

    def confirm(self, who: Person) -> None:
        """Tries all that the link's page offers."""
        body = {"token": self.search.secrets.pop((who.mailbox or "", "email"), None)}
        if body["token"] is None:
            return
        session = self.random.choice([None, *(token for token, _ in who.sessions[-2:])])
        if self.call(who, "confirm", "POST /auth/email", body, session).status != 422:
            return
        if self.call(who, "confirm by password", "POST /auth/email", body | {"password": who.password}).status == 204:
            return
        if self.call(who, "confirm by a new password", "POST /auth/email", body | {"new": who.password}).status == 204:
            account = self.accounts[self.log_in(who, who.mailbox or "")]
            if account.is_used:
                self.report("a used account is lost")
            account.owner = who
            self.sign_in(who, who.mailbox)

    def set_password(self, who: Person) -> Steps:
        self.call(who, "forget", "POST /auth/forgot", {"email": who.mailbox})
        yield
        if token := self.search.secrets.pop((who.mailbox or "", "password"), None):
            body = {"token": token, "new": who.password, "revoke_credentials": self.random.random() < 0.3}
            self.call(who, "reset", "POST /auth/password", body)
        else:
            self.story.append(f"{who.name}: gets no link")

    def reset(self, who: Person) -> Steps:
        if who.mailbox and self.resets[who.name] < RESETS_MAX:
            self.resets[who.name] += 1
            yield from self.set_password(who)
            self.sign_in(who, who.mailbox)

    def enter_code(self, who: Person) -> Steps:
        if who.mailbox:
            self.call(who, "request a code", "POST /auth/code", {"email": who.mailbox})
            yield
            if code := self.search.secrets.pop((who.mailbox, "code"), None):
                body = {"email": who.mailbox, "code": code}
                self.enter(who, self.call(who, "enter the code", "POST /auth/code/session", body))

    def proof(self, who: Person, claims: dict[str, Any]) -> dict[str, Any]:
        begun = ok(self.search.client.post("/v1/auth/oidc", {}))
        code = self.search.site.issuer.authorize(begun["url"], who.name, {"preferred_username": who.name} | claims)
        return {"code": code, "nonce": begun["nonce"], "verifier": begun["verifier"]}

    def press(self, who: Person, claims: dict[str, Any], **more: bool) -> Response:
        label = "ask for a new account" if more else "press the button"
        return self.call(who, label, "POST /auth/oidc/session", self.proof(who, claims) | more)

    def press_button(self, who: Person) -> None:
        claims = {"email": self.random.choice(self.mailboxes), "email_verified": False}
        if who.mailbox and self.random.random() < 0.8:
            claims = {"email": who.mailbox, "email_verified": True}
        response = self.press(who, claims)
        if response.status == 409 and self.random.random() < 0.5:
            response = self.press(who, claims, new_account=True)
        self.enter(who, response)

    def link(self, who: Person) -> None:
        self.as_user(who, "link", "POST /users/me/identities/oidc", self.proof(who, {}) | {"password": who.password})

    def unlink(self, who: Person) -> None:
        with contextlib.suppress(IndexError, KeyError):  # no session, a revoked one, or no identity
            self.search.client.token = token = who.sessions[-1][0]
            identity = self.search.client.get(IDENTITIES).json["items"][0]
            self.call(who, "unlink", "DELETE /users/me/identities/" + identity["id"], token=token)

    def revoke(self, who: Person) -> None:
        self.as_user(who, "revoke", "POST /users/me/credentials/revoke", {"password": who.password})
