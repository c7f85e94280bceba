"""An email outlasts a change of the leader, if its sender stays alive."""
import contextlib
import threading
import time

import pytest

from harness import Cluster
from harness.hooks import settle
from harness.records import partition_of
from mail_server import MailServer


@pytest.mark.soak  # the election must end before the command's real timeout
@pytest.mark.release
def test_the_sender_loses_its_leadership_while_it_marks_the_email_as_sending(tmp_path):
    has_recipient, may_respond = threading.Event(), threading.Event()

    def on_recipient(_):
        has_recipient.set()
        may_respond.wait(60)

    with (contextlib.closing(MailServer(on_recipient)) as server,
          Cluster(3, "--partitions", "2", *server.flags, start=False) as cluster):
        stall = tmp_path / "stall"
        for node in cluster.nodes:
            node.prefix = ["env", f"STALL_STATE={stall}"]
        cluster.start()
        settle(cluster)
        cluster.wait("the leaders are spread", lambda: cluster.wait_led(3) == [1, 1, 1])
        partition = partition_of(cluster.signup(0, "ada").user["id"])
        assert has_recipient.wait(60)
        sender = cluster.nodes[cluster.leader(partition)]
        others = [node for node in cluster.nodes if node is not sender]
        stall.touch()  # the command is committed, but gets no result
        may_respond.set()
        time.sleep(0.2)
        sender.halt()
        cluster.wait("another node leads", lambda: any(partition in node.leads() for node in others))
        sender.go_on()
        time.sleep(0.3)  # a few ticks, at which a follower ends its background jobs
        stall.unlink()
        cluster.wait("the email arrives", lambda: server.to("ada@example.org"), 10)
        settle(cluster)
        assert len(server.mails) == 1
