"""Tokens, webhooks and second factors survive a restore, however the old and the new cluster get their secret."""
import contextlib
import re
import shutil

import pytest
from accounts import PASSWORD, login
from authenticator import App
from harness import Cluster, Node, wait
from harness.cli import succeeds
from secret_files import wait_complete
from shared_fixtures import closing_fixture
from webhook_receiver import LOOPBACK, Receiver, signature

pytestmark = pytest.mark.release
FLAGS = ("--partitions", "2", *LOOPBACK)
TOPIC = "/v1/topics/hooked"


def signing_keys(node):
    return len(node.client().get("/.well-known/jwks.json").json["keys"])


class Backup:
    """A backup of the node, with a user who has a token, a webhook and a second factor."""

    def __init__(self, node, folder, receiver):
        self.file, self.key, self.receiver = str(folder / "backup"), str(folder / "key"), receiver
        user = node.signup("ada")
        self.token = user.token
        assert user.put(TOPIC, {}).status == 201
        self.webhook_secret = user.put(TOPIC + "/groups/g/webhook", {"url": receiver.url}).json["secret"]
        self.factor_secret = user.post("/v1/users/me/second-factor", {"password": PASSWORD}).json["secret"]
        self.app = App(self.factor_secret)
        assert user.post("/v1/users/me/second-factor/confirm", {"code": self.app.code()}).status == 200
        self.confirmed_step = self.app.shown
        succeeds("secret", self.key)
        succeeds("backup", self.file, "--data", node.data, "--key-file", self.key)

    def restore(self, node):
        succeeds("restore", self.file, "--data", node.data, "--key-file", self.key)
        self.app.shown = self.confirmed_step
        return node

    def sign_in(self, node):
        response = login(node, "ada", code=self.app.code())
        assert response.status == 200, response.text
        return response.json["access_token"]

    def status(self, node):
        return node.client(self.token).get("/v1/reminders").status

    def check_webhook(self, node, token):
        text = node.dir + str(len(self.receiver.requests))
        assert node.client(token).post(TOPIC + "/messages", {"messages": [{"body": text}]}).status == 201
        wait("the webhook posts", lambda: text in self.receiver.bodies())
        _, headers, body = self.receiver.requests[self.receiver.bodies().index(text)]
        assert headers["webhook-signature"] == signature(self.webhook_secret, headers, body)


receiver = closing_fixture(Receiver)


@pytest.fixture(scope="module")
def without_secret(tmp_path_factory, receiver):
    with Cluster(3, *FLAGS) as cluster:
        return Backup(cluster.nodes[0], tmp_path_factory.mktemp("none"), receiver)


@pytest.fixture(scope="module")
def with_secret(tmp_path_factory, receiver):
    with contextlib.closing(Node(*FLAGS)) as node:
        return Backup(node.start(), tmp_path_factory.mktemp("own"), receiver)


@pytest.fixture
def alone():
    with contextlib.closing(Node(*FLAGS)) as node:
        yield node


@pytest.fixture
def secret_file(tmp_path):
    succeeds("secret", str(tmp_path / "secret"))
    return str(tmp_path / "secret")


def test_a_cluster_without_a_secret_is_restored_alone_and_then_joined(without_secret):
    backup = without_secret
    with Cluster(2, *FLAGS, start=False) as cluster:
        first, second = cluster.nodes
        first.flags = list(FLAGS)
        backup.restore(first).start()
        assert backup.status(first) == 200
        backup.check_webhook(first, backup.sign_in(first))
        cluster.start()
        assert backup.status(second) == 200


def test_a_first_secret_file_ends_only_access_tokens_and_is_needed_from_then_on(without_secret, alone, secret_file):
    backup = without_secret
    backup.restore(alone).start("--secret-file", secret_file)
    token = backup.sign_in(alone)
    backup.check_webhook(alone, token)
    assert backup.status(alone) == 401
    assert "access tokens from before --secret-file are invalid" in alone.log_text()
    wait_complete(alone)
    alone.stop()
    with pytest.raises(AssertionError, match="start with the previous --secret-file") as refused:
        alone.start()

    alone.start("--lost-secret", re.search("--lost-secret ([0-9a-f]{16})", str(refused.value))[1])
    assert alone.client(backup.token).post(TOPIC + "/messages", {"messages": [{"body": "lost"}]}).status == 201
    wait("the log says what to do", lambda: re.search("webhook's secret.*add that secret", alone.log_text()))
    wait("a new signing key", lambda: signing_keys(alone) == 2)
    alone.stop()
    alone.start()  # --lost-secret is needed only once


def test_nodes_that_join_need_the_restored_secret(with_secret, secret_file):
    backup, warning = with_secret, "add its lines to the end of every node's --secret-file"
    with Cluster(2, *FLAGS, "--secret-file", secret_file, start=False) as cluster:
        first, second = cluster.nodes
        backup.restore(first).start()
        wait("the log says what to do", lambda: warning in first.log_text())
        first.stop()
        with open(first.data + "/secret") as restored, open(secret_file, "a") as given:
            shutil.copyfileobj(restored, given)
        cluster.start()
        assert backup.status(second) == 200
        backup.check_webhook(second, backup.sign_in(second))
        assert first.log_text().count(warning) == 1


def test_a_cluster_that_stopped_using_its_secret_is_restored(with_secret, alone, tmp_path):
    """With --join and no --secret-file, new values are sealed without the secret that the backup still holds."""
    backup = with_secret
    with Cluster(1, *FLAGS, start=False) as cluster:
        node = backup.restore(cluster.nodes[0]).start()
        backup.check_webhook(node, backup.token)
        wait("a second signing key", lambda: signing_keys(node) == 2)
        succeeds("backup", str(tmp_path / "second"), "--data", node.data, "--key-file", backup.key)
    succeeds("restore", str(tmp_path / "second"), "--data", alone.data, "--key-file", backup.key)
    backup.check_webhook(alone.start(), backup.sign_in(alone))
    assert "signing key ignored" not in alone.log_text()
