"""Builds the table of what --defaults changes, by comparing a binary's behaviour with and without it."""
import contextlib
import json
import re
from pathlib import Path

from harness import Node
from harness.client import expect
from interface.commands import output
from reference_pages.members import members
from reference_pages.prose import page, quoted, table

RELEASE = "0.6"
RECOMMENDED = re.compile(rf"^# (.*); (\S+) with --defaults {RELEASE}(?: and (--[a-z-]+))?.*\n#(\S+) = (.*)", re.M)
NOT_CHOSEN = {"created_at", "updated_at", "owner", "backoff_max_ms"}  # the last is shown whenever backoff_ms is
MOVE_ROW = ["new move", "(none)", "drops them", "restores them",
            "the `destinations` of a dead letter that [returns to its topic](jobs.md#destinations-of-moved-messages)"]
ROWS_0_7: list[list[str]] = [
    ["an import of a disabled user whom an administrator has enabled", "reports the line",
     "[also counts it as a conflict](../operations/importing-users.md#banned-and-deleted-users)"],
    ["a start after a graceful stop, with a state file above the memory budget", "verifies all of it first",
     "[verifies it while serving](../operations/corruption.md#the-deferred-check)"],
    ["a fork into a [full topic](../guides/flows.md#a-full-topic)", "some children are `undeliverable`",
     "it is refused as a whole, and the worker waits"],
    ["a parent whose children's group seeks, or is deleted", "returns at its timeout", "returns within seconds"],
    ["a waiting parent whose dead child is redriven", "does not wait for it", "waits for it"],
    ["the failed attempts of a job that forks", "add up over all steps", "count for each step"],
]
ROWS_0_8: list[list[str]] = [
    ["a start after a graceful stop, with a state file between 128 MiB and the memory budget",
     "verifies all of it first", "[verifies it while serving](../operations/corruption.md#the-deferred-check)"],
    ["the token of a verification link", "verifies the address",
     "[also needs a session or the password](accounts.md#verifying-an-address)"],
    ["with `--oidc-link-by-email`, a first sign-in that cannot link to the account with its address",
     "may create a second account", "[gets 409](../operations/sign-in.md#one-account-for-password-and-provider)"],
    ["with `--oidc-link-by-email`, an address at Google that is neither Gmail's nor a Workspace's", "links",
     "links nothing"],
    ["a fork into a [full topic](../guides/flows.md#a-full-topic) whose jobs may wait to fork too",
     "gets 422, or waits until `retention_ms`", "one branch at a time may fill twice the limit"],
    ["a fork with several tenants, of which one is full", "waits for that tenant",
     "that tenant's children are `undeliverable`"],
]


def node_rows(binary: Path) -> list[list[str]]:
    return [["node", f"`{name}`", usual, value + (f", with `{needed}`" if needed else ""), quoted(text)]
            for text, value, needed, name, usual in RECOMMENDED.findall(output(binary, ["serve", "--example-config"]))]


def new_topic(binary: Path, *flags: str) -> dict[str, object]:
    with contextlib.closing(Node("--partitions", "1", *flags, binary=str(binary))) as node:
        user = node.start().signup("ada", "correct horse battery staple")
        return dict(expect(user.put("/v1/topics/jobs", {}), 201))


def topic_rows(binary: Path) -> list[list[str]]:
    described = members("TopicSettings")
    plain = new_topic(binary)
    return [["new topic", f"`{name}`", described[name].default.partition(", or ")[0], json.dumps(value),
             described[name].meaning]
            for name, value in new_topic(binary, "--defaults", RELEASE).items()
            if value != plain.get(name) and name not in NOT_CHOSEN]


def defaults_page(binary: Path) -> str:
    return page("Recommended defaults",
                f"`--defaults {RELEASE}` changes these defaults. A value that you set always wins. "
                "[Configuration](../operations/configuration.md#recommended-defaults) says which topics get them, and "
                "what they change for an existing cluster.",
                table(["of a", "setting", "without it", "with it", "meaning"],
                      [*node_rows(binary), *topic_rows(binary), MOVE_ROW]),
                "`--defaults 0.7` includes all of these, and changes the following too.",
                table(["what", "without it", "with it"], ROWS_0_7),
                "`--defaults 0.8` includes both, and changes the following too.",
                table(["what", "without it", "with it"], ROWS_0_8))
