"""The command line can be guessed: a short help, aliases, suggestions, units, and `topics create`."""
import json
import os
import re
import subprocess
from pathlib import Path

import pytest

from belfry import BINARY, Node
from harness.cli import belfry, fails, operate, succeeds
from harness.settings import ROOT
from interface.commands import LISTED, OPTION


@pytest.fixture(scope="module")
def node():
    node = Node("--partitions", "2", "--limits", "read=100000/2m").start()
    yield node
    node.close()


def topics(node, *words):
    return json.loads(operate(node, "topics", *words, "-o", "json"))


@pytest.mark.parametrize("words", [[], ["serve"]])
def test_the_help_fits_a_screen(words):
    text = succeeds(*words, "--help")
    assert len(text.splitlines()) <= 50 and max(map(len, text.splitlines())) <= 100
    assert "sqs" in text and "--help-all" in text


def test_the_overview_has_each_noun_once():
    text = succeeds("--help")
    shown = LISTED.findall(text) + ", ".join(re.findall(r"Also: (.*)", text)).split(", ")
    nouns = {name.split()[0] for name in LISTED.findall(succeeds("--help-all"))}
    assert sorted([*shown, "groups", "peek", "redrive", "echo"]) == sorted(nouns)


@pytest.mark.generated
def test_the_full_help_has_each_setting_once_and_the_common_ones_first():
    common, every = ([flag for flag, _ in OPTION.findall(succeeds("serve", how))] for how in ("--help", "--help-all"))
    printed = {"--" + line.lstrip("#").split()[0] for line in succeeds("serve", "--print-config").splitlines()}
    assert every[:len(common)] == common and len(set(every)) == len(every) and printed <= set(every)
    assert "--secret-file" in common and not {"--sync-gap-us", "--log-segment-kib"} & set(common)


@pytest.mark.parametrize("words, part", [("serve", "--join"), ("topics create", "retention_ms"),
                                         ("upgrade", "upgrade finish"), ("invitations", "invitations create")])
def test_each_way_to_request_help(words, part):
    assert succeeds("help", *words.split()) == succeeds(*words.split(), "--help")
    assert part in succeeds(*words.split(), "--help-all")


def test_the_reference_of_the_commands_is_short():
    assert (ROOT / "docs/reference/commands.md").stat().st_size <= 35_000


@pytest.mark.real_time("it runs bash")
@pytest.mark.parametrize("words, expected", [("re", "restart remove redrive restore recover"), ("nod", "nodes"),
                                             ("backups c", "create"), ("serve --sync", "--sync-gap-us")])
def test_completion_knows_more_than_the_short_help(words, expected):
    script = """belfry() { "$BELFRY" "$@"; }
        . "$0"; COMP_WORDS=(belfry "$@") COMP_CWORD=$#; _belfry; echo ${COMPREPLY[@]}"""
    completion = ROOT / "tools/packaging/debian/completion.bash"
    found = subprocess.check_output(["bash", "-c", script, completion, *words.split()],
                                    env={**os.environ, "BELFRY": str(Path(BINARY).resolve())}, text=True)
    assert set(expected.split()) <= set(found.split()) and len(set(found.split())) == len(found.split())


@pytest.mark.parametrize("typed, meant", [
    ("stauts", "belfry status"), ("STATUS", "belfry status"), ("avail", "belfry availability"),
    ("start", "belfry serve"), ("--hlep", "belfry --help"), ("topic create x", "belfry topics create"),
    ("topics craete x", "belfry topics create"), ("create topic x", "belfry topics create"),
    ("publish x y", "belfry topics publish"), ("upgrade hodl", "belfry upgrade hold"),
    ("backups creat", "belfry backups create"), ("nodes --dta=x", "--data"), ("nodes -url x", "--url"),
    ("nodes --json", "-o json"), ("restore x --key k", "--key-file"), ("serve --jion=a:1", "--join"),
    ("serve --memory=1G", "--memory-mib"), ("serve --bootstarp", "--bootstrap"),
    # Nothing that is far off, hidden, internal, or an option of another command.
    ("xyzzy", None), ("topics frob", None), ("ecoh", None), ("hasj", None), ("nodes --erase", None),
    ("", None), ("nodes ---", None), pytest.param("x" * 5000, None, id="long")])
def test_a_typo_gets_a_suggestion_and_runs_nothing(typed, meant, tmp_path):
    done = belfry(*typed.split(" "), status=2, cwd=tmp_path)
    assert (re.findall(r"did you mean (.*)\?", done.stderr), done.stdout) == ([meant] if meant else [], "")


@pytest.mark.parametrize("typed", ["--data x status", "topics --data x create orders"])
def test_an_early_option_is_explained(typed):
    assert "write the options after" in belfry(*typed.split(), status=2).stderr


def test_no_alias_takes_the_place_of_a_command_or_its_argument():
    commands, aliases = succeeds("--help-all").split("Aliases:")
    for alias in LISTED.findall(aliases):
        assert alias not in LISTED.findall(commands)
        assert not re.search(rf"^  {alias.split()[0]} [A-Z\[]", commands, re.M)


def test_aliases_run_their_commands(node):
    made = json.loads(operate(node, "invitations", "create", "-o", "json"))["id"]
    assert made in operate(node, "invitations", "list")
    operate(node, "invitations", "revoke", made)
    assert made not in operate(node, "invitations")


@pytest.mark.parametrize("name, value, status, expected", [
    ("scrub-interval-s", "2d", 0, "scrub-interval-s = 172800\n"),
    ("memory-mib", "1.5 GiB", 0, "memory-mib = 1536\n"),
    ("scrub-interval-s", "500ms", 2, "'500ms' does not convert to a whole number of seconds"),
    ("memory-mib", "16777216T", 2, "'16777216T' is out of range"),
    ("quotas", "file-mib=1GB", 2, "'1GB' does not convert to a whole number of MiB"),
    ("limits", "read=5/2d", 2, "'2d' is out of range: use 1 to 86400 seconds"),
    ("oidc-name", "--help-all", 0, "oidc-name = --help-all\n")])
def test_values_are_the_same_by_flag_file_and_environment(name, value, status, expected, tmp_path):
    (tmp_path / "conf").write_text(f"{name} = {value} # a comment\n")
    for words, env in ((["--" + name, value], {}), (["--config", tmp_path / "conf"], {}),
                       ([], {"BELFRY_" + name.upper().replace("-", "_"): value})):
        inherited = {key: text for key, text in os.environ.items() if not key.startswith("BELFRY_")}
        done = belfry("serve", "--print-config", *words, status=status, env=inherited | env)
        assert expected in done.stdout + done.stderr


def test_create_never_changes_a_topic(node):
    assert "belfry topics create" in fails("topics", "publish", "plain", "x", "--data", node.data)
    attempts = topics(node, "create", "plain")["max_attempts"]
    assert "already exists" in fails("topics", "create", "plain", "max_attempts=1", "--data", node.data)
    assert topics(node, "show", "plain")["max_attempts"] == attempts


def test_topic_settings_take_units_lists_and_tags(node):
    ada, bob = node.signup("ada"), node.signup("bob")
    topics(node, "create", "orders", "owner=ada", "retention_ms=14d", "max_bytes=2GiB", "publish=ada,bob",
           'tags={"a":"1h"}', "partitions=2")
    shown = ada.get("/v1/topics/orders").json
    assert (shown["retention_ms"], shown["max_bytes"], shown["tags"]) == (14 * 86_400_000, 2 << 30, {"a": "1h"})
    assert bob.post("/v1/topics/orders/messages", {"messages": [{"body": "x"}]}).status == 201
    assert not topics(node, "set", "orders", "publish=").get("publish")
    assert topics(node, "schedule", "orders", "s", "every_ms=1h", 'message={"body":1}')["every_ms"] == 3_600_000
    assert "delay_ms: '1us' does not convert" in fails("topics", "set", "orders", "delay_ms=1us", "--data", node.data)


@pytest.mark.generated
def test_the_help_lists_all_settings_of_a_topic(node):
    document = node.client().get("/openapi.json").json
    body = document["paths"]["/v1/topics/{topic}"]["put"]["requestBody"]["content"]["application/json"]["schema"]
    fields = document["components"]["schemas"][body["$ref"].split("/")[-1]]["properties"]
    settings = {name for name, field in fields.items() if not field.get("readOnly")}
    assert len(settings) > 20 and settings <= set(re.findall(r"\w+", succeeds("topics", "set", "--help")))


def test_receive_waits_for_a_scheduled_job(node):
    schedule = ("topics", "schedule", "reports", "often", "every_ms=1s", 'message={"body":"report"}')
    assert "topics create" in fails(*schedule, "--data", node.data)
    topics(node, "create", "reports")
    assert operate(node, "topics", "receive", "reports", "g", "--wait", "10") == ""
    belfry("topics", "receive", "reports", "g", "--wait", "1x", "--data", node.data, status=2)
    operate(node, *schedule)
    assert operate(node, "topics", "receive", "reports", "g", "--wait", "5m").endswith(" report\n")
    operate(node, "topics", "delete", "reports")


def test_other_durations_take_units(node):
    topics(node, "create", "later")
    succeeds("topics", "publish", "--data", node.data, "later", "--", "--help-all")
    belfry("topics", "receive", "later", "g", "--release", "1x", "--data", node.data, status=2)
    operate(node, "topics", "receive", "later", "g", "--release", "1h")
    assert [message["body"] for message in topics(node, "delayed", "later", "g")["items"]] == ["--help-all"]
    operate(node, "logs", "--since", "1h30m")
    assert "since" in fails("logs", "--since", "5", "--data", node.data)
    assert "w=120" in node.signup("eve").get("/v1/topics").headers["ratelimit-policy"]
    url = f"http://127.0.0.1:{node.port}"
    refusal = belfry("bench", "read", "--url", url, "--seconds", "1m", "--rate", "0", status=2)
    assert "--rate must be" in refusal.stderr
