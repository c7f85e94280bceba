"""Meaningful values, by the name of a field or of a `{placeholder}` in a template."""
import base64
import hashlib
import hmac
import itertools
import random
import time
from collections.abc import Callable
from typing import Any

from explorer import mocks
from explorer.memory import Context, Memory

PASSWORD = "correct horse battery"
PASSWORD_HASH = "pbkdf2:sha256:1$salt$" + hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), b"salt", 1).hex()
EXTREME_DATES = ["0000-01-01T00:00:00Z", "1969-12-31T23:59:59Z", "1970-01-01T00:00:00Z", "1970-01-01T00:00:00+14:00",
                 "2016-12-31T23:59:60Z", "2038-01-19T03:14:08Z", "2100-02-28T23:59:59Z", "9999-12-31T23:59:59.999Z",
                 "9999-12-31T23:59:59-12:00"]
SYNONYMS = {name: meaning for meaning, names in {
    "password": "old new own_password", "url": "endpoint", "text": "q", "date": "due_at", "member": "account users",
    "username": "usernames assignee owner names", "message": "reply_to before after around", "file": "files",
    "job": "ids from", "receipt": "receipts ack", "channel": "parent channels", "grantee": "publish consume",
    "other_topic": "dead_letter_topic destinations topics", "number": "priority", "permissions": "allow deny",
}.items() for name in names.split()}
# A plain request gets the first choice.
CHOICES: dict[str, list[Any]] = {
    "password": [PASSWORD], "origin": [mocks.ORIGIN], "colour": ["#1e90ff"], "grantee": ["*", "*", "{username}"],
    "url": [f"{mocks.ORIGIN}/{status}" for status in (200, 200, 200, 410, 413, 429, 500)],
    "topic": ["{new_name}", "{new_name}", "t0", "t1", "T" * 200], "group": ["g", "g", "beanstalkd", "sqs", "{word}"],
    "number": ["1", "0", "2", "30", "1024"], "delay": ["0", "0", "1"], "type": ["String", "Number", "Binary"],
    "email": ["{new_name}@example.org"] * 3 + ["{word}@example.org", "x" * 64 + "@" + ("d" * 58 + ".") * 3 + "test"],
    "time_zone": ["UTC", "Europe/Berlin", "Pacific/Kiritimati", "Australia/Lord_Howe", "Pacific/Apia"],
    "start": ["22:00", "00:00", "02:30"], "end": ["07:00", "23:59"],
    "cron": ["@yearly", "* * * * * *", "0 0 29 2 *", "0 0 L * 5#5", "30 2 * * *"],
    "recurrence": ["FREQ=HOURLY", "FREQ=DAILY;COUNT=2", "FREQ=YEARLY;BYWEEKNO=53,-53", "FREQ=YEARLY;INTERVAL=999",
                   "FREQ=MONTHLY;BYDAY=MO,FR;BYSETPOS=-1,1", "RRULE:FREQ=DAILY\nEXDATE:99991231,19700101"],
    "source": ["log('a')", "reply('a')", "drop()", "message.text = ('é'):rep(8192)", "error(('語'):rep(999))",
               "for i=1,5 do reply(('x'):rep(16384)) end", "for i=1,60 do store[i..'k']=('y'):rep(900) end",
               "log(('😀'):rep(5000))", "send('{username}', 'a')", "reply('')"],
    "scopes": ["topics:read", "topics:write:{topic}", "channels:read", "channels:write", "reminders:write"],
    "events": ["account.created", "account.changed", "account.deleted", "reminder.fired", "reminder.changed"],
    "text": ["a", "{word}", "{word}", "@{username} {word}", "@{login} @everyone", "<@{member}> <#{channel}>",
             "{origin}/page", 'from:me has:file "a b"', "in:a before:9999-12-31"],
    "claims": [{"role": "editor"}, {}, {"sub": [1.5, None]}, {"a": "é" * 100}, {"a": "x" * 1016}, {"a": "\0"}, []],
    "emoji": ["👍", "❤️", "❤", "{word}"], "secret": ["whsec_" + "A" * 32], "auth": ["A" * 22],
    # The generator of P-256 is a valid public key.
    "p256dh": ["BGsX0fLhLEJH-Lzm5WOkQPJ3A32BLeszoPShOUXYmMKWT-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU"],
}


def totp(secret: str, now: float) -> str:
    """RFC 6238."""
    mac = hmac.digest(base64.b32decode(secret), int(now // 30).to_bytes(8, "big"), "sha1")
    return f"{int.from_bytes(mac[mac[-1] & 15:][:4], 'big') % 2 ** 31 % 10 ** 6:06}"


def _exported(context: Context) -> Any:
    return context.facts.get("export", [[{"space": {"id": context.owner.id}}]])[0]


def imported_user(name: str, **changes: Any) -> dict[str, Any]:
    return {"external_id": name, "username": name, "email": name + "@example.org", "email_verified": True,
            "password_hash": PASSWORD_HASH, **changes}


class Vocabulary:
    def __init__(self, rng: random.Random, memory: Memory, now: Callable[[], float]) -> None:
        self.rng, self.memory, self.now = rng, memory, now
        serial = itertools.count()
        self.computed: dict[str, Callable[[Context], Any]] = {
            "self": lambda context: context.owner.id,
            "login": lambda context: context.owner.name,
            "own_email": lambda context: context.owner.email,
            "member": lambda context: context.guest.id,
            "username": lambda context: context.guest.name,
            "new_name": lambda _: f"n{next(serial)}",
            "now": lambda _: self.date(0),
            "mailed": lambda _: mocks.Mailbox.last_token,
            "totp": self._totp,
            "other_topic": lambda context: memory.related("topic", context),
            "people": lambda context: [{"id": user.id, "account": user.id} for user in (context.owner, context.guest)],
            "imported_users": self._imported_users,
            "exported_space": lambda context: _exported(context)[0]["space"],
            "exported_id": lambda context: _exported(context)[0]["space"]["id"],
            "exported_items": lambda context: _exported(context)[context.facts.get("done", [0])[0]:][:30],
        }

    def date(self, ahead_s: float) -> str:
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.now() + ahead_s))

    def _totp(self, context: Context) -> str:
        secret = context.facts.get("secret", [""])[0]
        return totp(secret if secret.isupper() else "", self.now())

    def _imported_users(self, context: Context) -> list[dict[str, Any]]:
        """Takes few ids, so that users come again with changes. Some want the names of other accounts."""
        changes: list[dict[str, Any]] = [
            {}, {"disabled": True}, {"disabled": False}, {"email_verified": False}, {"password_hash": ""},
            {"username": ""}, {"email": ""}, {"username": context.guest.name}, {"email": context.guest.email},
            {"first_name": "語" * 100}, {"claims": self.rng.choice(CHOICES["claims"])}]
        return [imported_user(f"moved{self.rng.randrange(200)}", **self.rng.choice(changes))
                for _ in range(self.rng.choice([1, 3, 30]))]

    def known(self, name: str, context: Context) -> Any:
        """The context's own value, or None."""
        if name in context.facts:
            return self.rng.choice(context.facts[name])
        return self.computed[name](context) if name in self.computed else None
