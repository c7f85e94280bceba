"""`belfry serve --read-only`: a restored backup that can be read, and that acts on nothing outside it."""
import contextlib
import tempfile
from pathlib import Path
from types import SimpleNamespace

import pytest

from harness import Node, wait
from harness.cli import belfry, succeeds
from harness.client import expect
from harness.hooks import advance, settle
from mail_server import MailServer
from push_device import FLAGS, Device
from webhook_receiver import Receiver


@pytest.fixture(scope="module")
def backup():
    """A backup in which a webhook, a push and an email are pending."""
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="belfry-")))
        receiver = stack.enter_context(contextlib.closing(Receiver()))
        mail = stack.enter_context(contextlib.closing(MailServer(on_recipient=lambda to: mail_refusal[0])))
        mail_refusal = ["451 try later"]
        flags = [*FLAGS, *mail.flags]
        with contextlib.closing(Node(*flags).start()) as node:
            node.signup("ada")
            ada = stack.enter_context(contextlib.closing(Device(node, "ada")))
            ada.remind("in an hour", 3600)
            for number in range(3):
                ada.call("POST", "/reminders", {"title": f"note {number}"})
            ada.call("PUT", "/topics/work", {})
            ada.call("PUT", "/topics/work/groups/g/webhook", {"url": receiver.url})
            ada.call("POST", "/topics/work/messages", {"messages": [{"body": "delayed", "delay_ms": 3600_000}]})
            succeeds("secret", folder / "KEY")
            succeeds("backup", folder / "today.backup", "--key-file", folder / "KEY", "--data", node.data)
        mail_refusal[0] = None
        yield SimpleNamespace(folder=folder, flags=flags, token=ada.session["access_token"],
                              sent=lambda: [len(receiver.requests), len(ada.service.posts), len(mail.mails)])


@pytest.fixture
def copy(backup):
    with contextlib.closing(Node(*backup.flags)) as node:
        succeeds("restore", backup.folder / "today.backup", "--key-file", backup.folder / "KEY", "--data", node.data)
        yield node


def test_it_reads_refuses_writes_and_sends_nothing(backup, copy):
    copy.start("--read-only")
    assert len(copy.client(backup.token).items("/v1/reminders")) == 4
    advance(copy, hours=2)
    ada = copy.login("ada")
    reminder = ada.items("/v1/reminders")[0]
    for method, path, body in [
            ("POST", "/v1/reminders", {"title": "new"}), ("DELETE", f"/v1/reminders/{reminder['id']}", None),
            ("POST", "/v1/topics/work/messages", {"messages": [{"body": "now"}]}),
            ("POST", "/v1/topics/work/groups/other/receive", {}), ("DELETE", "/v1/topics/work", None),
            ("POST", "/v1/auth/signup", {"username": "bob", "password": "correct horse"}),
            ("POST", "/v1/auth/forgot", {"email": "ada@example.org"}),
            ("POST", "/v1/users/me/email/verification", None)]:
        problem = expect(ada.request(method, path, body), 503)
        assert problem["code"] == "read_only" and "--read-only" in problem["detail"], path
    assert not any(item.get("fired_at") for item in ada.items("/v1/reminders"))
    assert len(ada.items("/v1/topics/work/delayed-messages")) == 1
    expect(ada.post("/v1/auth/logout", {}), 204)
    copy.stop()
    assert backup.sent() == [0, 0, 0]

    copy.start()  # the same directory without the flag shows that all three were due
    advance(copy, hours=2)
    settle(copy)
    wait("a webhook, a push and an email are sent", lambda: all(backup.sent()), diagnose=lambda: str(backup.sent()))
    copy.stop()
    assert "not a newly restored backup" in belfry("serve", "--read-only", "--data", copy.data, status=1).stderr


def test_it_keeps_away_from_the_cluster_and_its_backups(backup, copy, node):
    serve = ["serve", "--read-only", "--check-config", "--listen", "127.0.0.1:0", "--data"]
    assert "valid" in succeeds(*serve, copy.data)
    for flags in (["--join", "127.0.0.1:9080"], ["--backup-dir", backup.folder, "--backup-key-file", "KEY"]):
        assert "cannot be combined with --read-only" in belfry(*serve, copy.data, *flags, status=2).stderr
    for data in (node.data, backup.folder / "empty"):
        assert "not a newly restored backup" in belfry(*serve, data, status=1).stderr
