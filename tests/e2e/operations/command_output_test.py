"""What commands print has no password of a URL, and no control character for the terminal."""
import contextlib
import json
import socket

import pytest
from harness import Node
from harness.cli import belfry

SECRET = "hunter2"
URL_SETTINGS = {"otlp-url": "https", "media-server-url": "https", "public-url": "https", "oidc-issuer": "https",
                "s3-endpoint": "https", "smtp-url": "smtps", "ldap-url": "ldaps", "backup-dir": "s3"}
CONTROLS = "a\u009b31m\x7f\x1bä"


def printed(*words):
    done = belfry(*words, text=False)
    return (done.stdout + done.stderr).decode()


@pytest.mark.parametrize("url", ["{}://ada:hunter2@localhost/", "{}://hunter2@localhost", "x{}://ada:a/b hunter2@h",
                                 "ada:hunter2@localhost", "{}://localhost/?key=hunter2",
                                 "{}://ada:hunter2" + "x" * 5000 + "@localhost"], ids=range(6))
def test_no_url_setting_shows_its_password(url):
    flags = [f"--{name}={url.format(scheme)}" for name, scheme in URL_SETTINGS.items()]
    text = printed("serve", *flags, "--otlp-ulr", url.format("http") if len(url) < 100 else "", "--print-config")
    assert "--smtp-url" in text and SECRET not in text


def test_the_printed_config_still_works_as_a_config():
    url = f"https://ada:{SECRET}@localhost/v1/traces"
    assert f"otlp-url = {url}\n" in printed("serve", "--otlp-url", url, "--print-config")


def test_errors_of_commands_hide_passwords(tmp_path):
    with socket.socket() as refuser:
        refuser.bind(("127.0.0.1", 0))
        url = f"http://ada:{SECRET}@127.0.0.1:{refuser.getsockname()[1]}"
        for given in (url, "x" + url):
            text = printed("status", "--url", given, "--token-file", tmp_path / "token")
            assert "http://***@127.0.0.1" in text and SECRET not in text
        printed("secret", tmp_path / "key")
        text = printed("serve", "--data", tmp_path / "data", "--listen", "127.0.0.1:0", "--peer-listen", "127.0.0.1:0",
                       "--backup-dir", "s3://bucket", "--backup-key-file", tmp_path / "key", "--s3-endpoint", url,
                       "--check-config")
        assert "--backup-dir" in text and SECRET not in text


def test_json_output_escapes_controls():
    with contextlib.closing(Node("--partitions", "2")) as node:
        user = node.start().signup("ada")
        assert user.put("/v1/topics/t", {}).status == 201
        assert user.post("/v1/topics/t/messages", {"messages": [{"body": CONTROLS}]}).status == 201
        for words in ("topics peek t -o json", "api GET /v1/topics/t/messages", "topics receive t g -o json"):
            text = printed(*words.split(), "--data", node.data)
            assert r'"a\u009b31m\u007f\u001bä"' in text.lower(), words
            found = json.loads(text)
            assert (found["items"] if isinstance(found, dict) else found)[0]["body"] == CONTROLS


# The published JSON text, and how a table shows it if not unchanged.
BODIES = {'{"q":19.99}': None, "0.12345678901234567890": None, "[1,2]": None, "1e2": None, "7": None, "true": None,
          "false": None, "null": None, "{}": None, r'{"body":[{"body":"},\"\\"}],"n":"\u0000"}': None,
          '{"$verbatim":"x"}': None, '["\u009b"]': r'["\u009b"]', r'"a\u0000b"': "a b", r'"\"body\":1"': '"body":1'}


def publish(node, *bodies):
    user = node.signup("ada")
    assert user.put("/v1/topics/t", {"partitions": 1, "max_attempts": 1}).status == 201
    text = '{"messages":[%s]}' % ",".join('{"body":%s}' % body for body in bodies)
    sent = user.post("/v1/topics/t/messages", text.encode(), raw=True, headers={"Content-Type": "application/json"})
    assert sent.status == 201, sent.text
    return user


def acknowledged(user):
    return {group["group"]: group["acked"] for group in user.get("/v1/topics/t/groups").json["items"]}


def test_a_body_cannot_reorder_or_break_a_tables_line(node):
    publish(node, r'"a\u202eb\u2028c\u2066d\u2029é"')
    assert "a b c d é" in printed("topics", "peek", "t", "--data", node.data)


def test_bodies_are_printed_as_published(node):
    user = publish(node, *BODIES)
    received = user.post("/v1/topics/t/groups/dead/receive", {"max": 50}).json["messages"]
    user.post("/v1/topics/t/groups/dead/nack", {"receipts": [message["receipt"] for message in received]})
    for command in ("topics peek t --limit 50", "peek t --limit 50", "topics receive t {} --max 50 --start start",
                    "topics dead t dead"):
        head, *rows = printed(*command.format("table").split(), "--data", node.data).splitlines()
        cells = [row[head.index("BODY"):].split("  ")[0] for row in rows]
        in_pipe = {"a b": "a\0b"} if command.startswith("peek") else {}
        assert sorted(cells) == sorted(in_pipe.get(shown, shown) or body for body, shown in BODIES.items()), command
        text = printed(*command.format("json").split(), "-o", "json", "--data", node.data)
        assert json.loads(text) and "\u009b" not in text, command
        for body in BODIES:
            assert '"body":' + body.replace("\u009b", r"\u009b") in text, command
    assert acknowledged(user) == {"dead": 0, "table": len(BODIES), "json": len(BODIES)}


@pytest.mark.real_time("the command writes to a given file")
def test_messages_that_cannot_be_printed_are_not_acknowledged(node):
    user = publish(node, "1")
    with open("/dev/full", "w") as full:
        done = belfry("topics", "receive", "t", "g", "--data", node.data, stdout=full, text=False)
    assert (done.returncode, acknowledged(user)) == (1, {"g": 0})
