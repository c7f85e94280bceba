"""Sends each operation as the thief of a token would: with a session that is over ten minutes old, and no password.

No such request may change how its account is entered, and none that has a field for the account's password may succeed.
Under /v1 that is also asked of an account without a password, which needs a recent sign-in instead.
"""
import random
import re
from typing import Any

from explorer import facades
from explorer.atomicity.lab import GatedLab
from explorer.atomicity.scene import Scene, Variant, bearer
from explorer.atomicity.search import SearchMonitor, choose_writes
from explorer.job import Job, Outcome
from explorer.memory import User
from explorer.monitor import is_success
from explorer.operations import NATIVE, Operation, from_openapi
from explorer.session import Session
from explorer.vocabulary import PASSWORD
from harness import Response

OLD_S = 11 * 60  # an access token lasts 15 minutes
PASSWORD_FIELDS = ("own_password", "old", "oldPassword", "password")  # the first that a body has is the account's
# These have a proof of their own: a sign-in, an emailed link, or the TOTP secret that only the password reveals.
OWN_PROOF = re.compile(r"/v1/auth/(administrator|email|password|ldap|oidc/session)$|/second-factor/confirm$"
                       r"|/(signup|signin|(user-)?(login|register)|verify|(verify-)?reset-password|totp/complete)/?$")
# An account without a password has none to change, and gets no app password.
NEEDS_A_PASSWORD = re.compile(r"/v1/users/me/(password|app-passwords)$")
# Ending one credential gives a thief nothing.
ENDS_ONE = {"DELETE /v1/users/me/identities/{id}": "identities", "DELETE /v1/users/me/app-passwords/{id}": "apps"}


class PasswordlessScene(Scene):
    def _sign_up(self, name: str) -> User:
        session = sign_in(self, name).json
        return User(session["user"]["id"], name, name + "@example.org", {NATIVE: bearer(session["access_token"])})


def sign_in(scene: Scene, name: str) -> Response:
    if isinstance(scene, PasswordlessScene):
        return scene.send("POST", "/v1/auth/ldap", **scene.proof("ldap", name))
    return scene.send("POST", "/v1/auth/login", login=name, password=PASSWORD)


class Witness:
    """Another device of the victim, with a session and an API key."""

    def __init__(self, scene: Scene, victim: User) -> None:
        self.scene, self.name = scene, victim.name
        self.device = User(victim.id, victim.name, victim.email)
        self.device.credentials[NATIVE] = bearer(sign_in(scene, victim.name).json["access_token"])
        key = scene.send("POST", "/v1/api-keys", self.device, name="witness").json["key"]
        self.program = User(victim.id, victim.name, victim.email, {NATIVE: bearer(key)})

    def _read(self, path: str) -> Any:
        response = self.scene.send("GET", "/v1/users/me" + path, self.device)
        return response.json if response.status == 200 else response.status

    def ways_in(self) -> dict[str, Any]:
        attempt = sign_in(self.scene, self.name)
        if attempt.status == 200:  # a thief may end the other sessions
            self.device.credentials[NATIVE] = bearer(attempt.json["access_token"])
        email = self._read("/email")
        return {"sign-in": attempt.json["user"]["id"] if attempt.status == 200 else attempt.code,
                "API key": self.scene.send("GET", "/v1/users/me", self.program).status,
                "email": email | {"reminders": None} if isinstance(email, dict) else email,
                "second factor": self._read("/second-factor"),
                "identities": self._read("/identities"), "apps": self._read("/app-passwords")}


def password_field(operation: Operation) -> str | None:
    fields = (operation.body or {}).get("properties", {})
    return next((name for name in PASSWORD_FIELDS if name in fields), None)


def check(scene: Scene, operation: Operation) -> None:
    session, monitor, field = scene.session, scene.session.monitor, password_field(operation)
    is_passwordless = isinstance(scene, PasswordlessScene)
    name = f"{operation.name}, with an old session of an account with{'out' * is_passwordless} a password,"
    print(f"# {name}", file=monitor.history)
    victim = session.caller(operation, scene.context, session.fields[operation])
    witness = Witness(scene, victim)
    scene.prepare(operation)
    stolen = session.accounts.credentials(victim, operation.api)
    scene.lab.advance(OLD_S)
    request = scene.build(Variant(operation)).request
    if field:
        request.body.pop(field, None)
    before = witness.ways_in()
    response = monitor.send(request, stolen, victim.name)
    after = witness.ways_in()
    if changed := [way for way in before if before[way] != after[way] and way != ENDS_ONE.get(operation.name)]:
        monitor.report("old session", [f"{name} changes {changed[0]}: {before[changed[0]]}, then {after[changed[0]]}"])
    if field and is_success(operation, response):
        monitor.report("old session", [f"{name} succeeds without `{field}`"])
    elif field and is_passwordless and not NEEDS_A_PASSWORD.search(operation.path) \
            and response.code != "recent_sign_in_required":
        monitor.report("old session", [f"{name} gets {response.code}, which does not ask for a sign-in"])
    monitor.outcome.trials[operation.name] = monitor.outcome.trials.get(operation.name, 0) + 1


def run(job: Job, outcome: Outcome) -> None:
    lab = GatedLab(job, partitions=1)
    lab.start()
    lab.settle()
    operations = from_openapi(lab.document) + [other for other in facades.OPERATIONS if other.api in lab.ports]
    session = Session(SearchMonitor(job, lab, lab.document, outcome), operations, random.Random(job.seed))
    for operation in choose_writes(job, operations)[1]:
        if not operation.needs_admin and not OWN_PROOF.search(operation.path):
            for kind in [Scene, PasswordlessScene] if operation.api == NATIVE else [Scene]:
                scene = kind(session, lab)
                scene.partitions = 1
                check(scene, operation)
                scene.delete()
    session.monitor.stop_and_verify(compares=False)
