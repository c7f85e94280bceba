"""Builds the table of what --defaults changes, by comparing a binary's behaviour with and without it."""
import contextlib
import json
import re
from pathlib import Path

from harness import Node
from harness.client import expect
from interface.commands import output
from reference_pages.members import members
from reference_pages.prose import page, quoted, table, wrap

RELEASE = "0.6"
RECOMMENDED = re.compile(rf"^# (.*); (\S+) with --defaults {RELEASE}(?: and (--[a-z-]+))?.*\n#(\S+) = (.*)", re.M)
NOT_CHOSEN = {"created_at", "updated_at", "owner", "backoff_max_ms"}  # the last is shown whenever backoff_ms is
# What each of the node's settings changes on a cluster that already has users.
EFFECTS = {
    "password-policy": "A guessable new password gets 422, and `DELETE /users/me` gets 403: see "
                       "[strict passwords](accounts.md#strict-passwords)",
    "count-communities": "Existing [communities count](../operations/disk-space.md#communities) too, which can put "
                         "that account over its quota",
    "scoped-metrics": "Prometheus then needs [an administrator's key](../operations/security.md#a-private-server) to "
                      "see all topics. With another key, the alerts do not name the other users' topics",
    "sqs-exact": "Existing queues follow [exact mode](facade-sqs.md#exact-mode) too. A FIFO batch can hold several "
                 "messages of one group, so a consumer must not run it in parallel",
}
EARLIER_SET = "keep the earlier set"
DEFERRED = "[verifies it while serving](../operations/corruption.md#the-deferred-check)"
CHECK_FIRST = "delete `DIR/state/verified` before each start"
FULL_TOPIC = "[full topic](forks.md#a-full-topic)"
# The changes that have no setting of their own, in the columns of the table.
BEHAVIOURS = [
    ["0.6", "the `destinations` of a dead letter that a move [returns to its topic]"
     "(jobs.md#destinations-of-moved-messages)", "are dropped",
     "continue. If your program publishes those stages itself, they run twice",
     "start the move at a node without `defaults`"],
    ["0.7", "an import of a disabled user whom an administrator has enabled", "reports the line",
     "[also counts it as a conflict](../operations/importing-users.md#banned-and-deleted-users)", EARLIER_SET],
    ["0.7", "a start after a graceful stop, with a state file above the memory budget", "verifies all of it first",
     DEFERRED, CHECK_FIRST],
    ["0.7", f"a fork into a {FULL_TOPIC}", "some children are `undeliverable`",
     "it is refused as a whole, and the worker waits", EARLIER_SET],
    ["0.7", "a parent whose children's group seeks, or is deleted", "returns at its timeout", "returns within seconds",
     EARLIER_SET],
    ["0.7", "a waiting parent whose dead child is redriven", "does not wait for it", "waits for it", EARLIER_SET],
    ["0.7", "the failed attempts of a job that forks", "add up over all steps", "count for each step", EARLIER_SET],
    ["0.8", "a start after a graceful stop, with a state file between 128 MiB and the memory budget",
     "verifies all of it first", DEFERRED, CHECK_FIRST],
    ["0.8", "the token of a verification link", "verifies the address",
     "[also needs a session or the password](accounts.md#verifying-an-address). Change your own verification pages "
     "first", EARLIER_SET],
    ["0.8", "with `--oidc-link-by-email`, a first sign-in that cannot link to the account with its address",
     "may create a second account", "[gets 409](../operations/sign-in.md#one-account-for-password-and-provider)",
     "offer [a separate account](../operations/sign-in.md#a-separate-account)"],
    ["0.8", "with `--oidc-link-by-email`, an address at Google that is neither Gmail's nor a Workspace's", "links",
     "links nothing", EARLIER_SET],
    ["0.8", f"a fork into a {FULL_TOPIC} whose jobs may wait to fork too", "gets 422, or waits until `retention_ms`",
     "one branch at a time may fill twice the limit", EARLIER_SET],
    ["0.8", "concurrent forks into a topic that has room for only some of them", "can all pass, and exceed the limit",
     "each reserves its room first", EARLIER_SET],
    ["0.8", "a fork with several tenants, of which one is full", "waits for that tenant",
     "that tenant's children are `undeliverable`", EARLIER_SET],
]


def node_rows(binary: Path) -> list[list[str]]:
    return [[RELEASE, f"`{name}`: {quoted(text)}", usual,
             value + (f", with `{needed}`" if needed else "") + (f". {EFFECTS[name]}" if name in EFFECTS else ""),
             f"`{name} = {usual}`"]
            for text, value, needed, name, usual in RECOMMENDED.findall(output(binary, ["serve", "--example-config"]))]


def new_topic(binary: Path, *flags: str) -> dict[str, object]:
    with contextlib.closing(Node("--partitions", "1", *flags, binary=str(binary))) as node:
        user = node.start().signup("ada", "correct horse battery staple")
        return dict(expect(user.put("/v1/topics/jobs", {}), 201))


def topic_rows(binary: Path) -> list[list[str]]:
    described = members("TopicSettings")
    plain = new_topic(binary)
    return [[RELEASE, f"`{name}` of a new topic: {described[name].meaning}",
             described[name].default.partition(", or ")[0], json.dumps(value),
             "name it in the request that creates the topic"]
            for name, value in new_topic(binary, "--defaults", RELEASE).items()
            if value != plain.get(name) and name not in NOT_CHOSEN]


def defaults_page(binary: Path) -> str:
    newest = BEHAVIOURS[-1][0]
    return page("Recommended defaults",
                "A release never changes a default, so that your programs keep working. Where we recommend another "
                "behaviour, you select it with the setting `defaults`, which names a **set** of recommendations. "
                f"Give every node of a new cluster `--defaults {newest}`. Where the manual says \"with the recommended "
                "defaults\", it means that set.",
                wrap("Each set includes the earlier ones, and stays the same in later releases. So if you go from one "
                     "set to another, only the rows of the later sets change for you. A value that you set always "
                     "wins. [Configuration](../operations/configuration.md#recommended-defaults) says which topics "
                     "get the recommended settings, and how to change an existing cluster."),
                table(["set", "what", "before this set", "from this set on", "to keep the earlier behaviour"],
                      [*node_rows(binary), *topic_rows(binary), *BEHAVIOURS]))
