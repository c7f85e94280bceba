"""Finds out from a run's history whether a text concerns a user who is hidden from the caller.

A user is hidden by a block in either direction, or by a disabled account. A text concerns them if it has one of their
names, their id, or the id of something that they have created. An id begins with the millisecond of its creation, so
the history tells whose request has created it, also where no response names an author.
"""
import collections
import json
import re
import unicodedata
from urllib.parse import unquote

from explorer.comparison.evidence import Evidence, Exchange

ACCOUNT = re.compile(rb'"id":"([0-9a-f-]{36})","username":("(?:[^"\\]|\\.)*")')
OWNER = re.compile(rb'"owner_id":"([0-9a-f-]{36})"')
ID_TIME = re.compile(r"(01b[0-9a-f]{5})-?([0-9a-f]{4})")
BLOCK = re.compile(r"(PUT|DELETE) /v1/users/([^/]+)/block")
IMPORTS = ("POST /v1/cluster/products/{product}/records", "POST /v1/imported-users")
CREATION_MS = range(-1, 4)  # after its request: the time in an id may trail the date, and the next request follows soon


class History:
    """An account is known by its id, or else by its name or its place in an import."""

    def __init__(self, exchanges: list[Exchange]) -> None:
        self.accounts: dict[str, str] = {}  # by their latest names
        self.names: dict[str, set[str]] = collections.defaultdict(set)
        self.write_times: dict[str, set[int]] = collections.defaultdict(set)
        self.blocks: set[tuple[str, str]] = set()
        self.disabled: set[str] = set()
        for exchange in exchanges:
            if not exchange.request.startswith("GET "):
                self._add(exchange)

    def account(self, name: str) -> str:
        """belfry ignores the case of a name, and its invisible characters."""
        visible = "".join(character for character in name.casefold() if unicodedata.category(character) != "Cf")
        return self.accounts.get(name.casefold(), self.accounts.get(visible, visible))

    def _add(self, exchange: Exchange) -> None:
        caller = self.account(exchange.caller)
        self.write_times[caller].add(exchange.time_ms)
        if owner := OWNER.search(exchange.response):  # a reminder in a shared list belongs to the list's owner
            self.write_times[owner[1].decode()].add(exchange.time_ms)
        if found := ACCOUNT.search(exchange.response):
            account, name = found[1].decode(), json.loads(found[2]).casefold()
            self.accounts[name] = account
            self.names[account].add(name)
            if exchange.operation == "PATCH /v1/users/{username}":
                is_disabled = b'"disabled":true' in exchange.response
                (self.disabled.add if is_disabled else self.disabled.discard)(account)
        if block := BLOCK.match(exchange.request):
            (self.blocks.add if block[1] == "PUT" else self.blocks.discard)((caller, self.account(unquote(block[2]))))
        if exchange.operation in IMPORTS:
            self._add_import(exchange)

    def _add_import(self, exchange: Exchange) -> None:
        """Each account of an import counts as the author of all that it creates."""
        _, target, text = exchange.request.split(" ", 2)
        body = json.loads(text)
        for record in body.get("records") or body.get("users") or []:
            account = f"{target} {record.get('id') or record.get('external_id')}"
            self.write_times[account].add(exchange.time_ms)
            self.write_times[f"{target} {record.get('owner')}"].add(exchange.time_ms)
            if record.get("type", "account") == "account":
                self.names[account].add(str(record.get("username")).casefold())
                if record.get("disabled"):
                    self.disabled.add(account)

    def hidden_from(self, caller: str) -> set[str]:
        reader = self.account(caller)
        return {account for pair in self.blocks if reader in pair for account in pair}.union(self.disabled) - {reader}


def concerns_hidden_user(evidence: Evidence, text: str) -> bool:
    history, text = History(evidence.earlier), text.casefold()
    times = {int(high + low, 16) - ms for high, low in ID_TIME.findall(text) for ms in CREATION_MS}
    return any(times & history.write_times[account]
               or any(re.search(rf'["/>]{re.escape(name)}["/<? ]', text) for name in history.names[account] | {account})
               for account in history.hidden_from(evidence.exchange.caller))


def is_wall_of_blocker(evidence: Evidence, _: object) -> bool:
    """Whether the request is about the caller's own wall, and a block hides somebody from them."""
    history = History(evidence.earlier)
    caller = history.account(evidence.exchange.caller)
    return f"/channels/{caller}/" in evidence.exchange.request and any(caller in pair for pair in history.blocks)
