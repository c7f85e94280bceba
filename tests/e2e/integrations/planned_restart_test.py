"""A stop or a drain of the leader repeats no request to another server. The suite runs in virtual time."""
import contextlib
import signal
import time

import pytest

from harness import Cluster, wait
from harness.cli import operate
from harness.client import ok
from push_service import PushService
from webhook_receiver import LOOPBACK, Receiver

pytestmark = pytest.mark.needs("time")
FLAGS = ("--workers", "2", *LOOPBACK)
IN_ORDER = "+1 -1 +2 -2 +3 -3".split()


class Work:
    """Records +N when job N begins, and -N when it ends. The first request is slow, also if its client leaves."""

    def __init__(self, first_s=5, others_s=0):
        self.events, self.first_s, self.others_s = [], first_s, others_s

    def do(self, job):
        seconds = self.others_s if self.events else self.first_s
        self.events.append(f"+{job}")
        time.sleep(seconds)
        self.events.append(f"-{job}")
        return 204


@pytest.fixture
def servers():
    with contextlib.ExitStack() as stack:
        yield lambda server: stack.enter_context(contextlib.closing(server))


def topic_webhook(user, work, servers, messages=tuple({"body": n, "key": "k"} for n in (1, 2, 3)), **topic):
    server = servers(Receiver(lambda event: work.do(event["data"]["body"])))
    ok(user.put("/v1/topics/t", {"max_attempts": 1, **topic}))
    ok(user.put("/v1/topics/t/groups/g/webhook", {"url": server.url}))
    ok(user.post("/v1/topics/t/messages", {"messages": messages}))


def fire_reminders(user):
    due_at = time.strftime("%FT%TZ", time.gmtime(time.time() - 1))
    for title in "123":
        ok(user.post("/v1/reminders", {"title": title, "due_at": due_at}))


def account_webhook(user, work, servers):
    def respond(event):
        return work.do(event["data"]["title"]) if event["type"] == "reminder.fired" else 204
    server = servers(Receiver(respond))
    ok(user.put("/v1/users/me/webhook", {"url": server.url}))
    fire_reminders(user)


def web_push(user, work, servers):
    class SlowService(PushService):
        def take(self, *request):
            response = super().take(*request)
            work.do(self.posts[-1].json["title"])
            return response
    service = servers(SlowService(ok(user.get("/v1/push/key"))["public_key"]))
    ok(user.post("/v1/push/subscriptions", service.subscription()))
    fire_reminders(user)


def group_when_idle(user):
    def idle():
        group = ok(user.get("/v1/topics/t/groups/g"))
        return group["depth"] + group["in_flight"] == 0 and group
    return wait("the group has no more work", idle, 120, 0.5)


@pytest.mark.parametrize("nodes, action", [(3, "stop"), (3, "drain"), (1, "stop")])
def test_open_requests_end_as_if_nothing_had_happened(servers, nodes, action):
    with Cluster(nodes, "--partitions", "1", *FLAGS) as cluster:
        works = {start: Work() for start in (topic_webhook, account_webhook, web_push)}
        users = [cluster.signup(0, start.__name__) for start in works]
        for user, (start, work) in zip(users, works.items()):
            start(user, work, servers)
        wait("each has an open request", lambda: all(work.events for work in works.values()))
        leader = cluster.leader(1)
        if action == "drain":
            operate(cluster.nodes[leader], "drain", cluster.nodes[leader].identity())
        else:
            cluster.stop(leader)
            cluster.start()
        wait("all jobs have run", lambda: all({"-1", "-3"} <= set(work.events) for work in works.values()), 30, 0.2)
        group = group_when_idle(cluster.at(0, users[0]))
        assert [work.events for work in works.values()] == [IN_ORDER] * 3
        assert (group["acked"], group["dead_letters"]) == (3, 0)


def test_an_acknowledgement_outlasts_a_slow_election(servers):
    with Cluster(3, "--partitions", "1", *FLAGS) as cluster:
        time.sleep(6)  # until leaderships are spread
        work, ada = Work(), cluster.signup(0, "ada")
        topic_webhook(ada, work, servers)
        wait("the request is open", lambda: work.events)
        leader = cluster.leader(1)
        others = [node for i, node in enumerate(cluster.nodes) if i != leader]
        for node in others:
            node.halt()
        wait("the server has responded", lambda: "-1" in work.events)
        time.sleep(4)  # longer than a command waits for a leader
        for node in others:
            node.go_on()
        wait("all jobs have run", lambda: "-3" in work.events, 60, 0.2)
        cluster.wait_ready(0)  # the system partition has an election of its own
        group = group_when_idle(ada)
        assert (work.events, group["acked"], group["dead_letters"]) == (IN_ORDER, 3, 0)


def test_a_hanging_server_holds_up_neither_the_stop_nor_other_webhooks(servers):
    with Cluster(3, "--partitions", "1", *FLAGS) as cluster:
        hanging, quick, bob = Work(first_s=14), Work(first_s=0), cluster.signup(0, "bob")
        account_webhook(cluster.signup(0, "ada"), hanging, servers)
        wait("the request is open", lambda: hanging.events)
        leader = cluster.leader(1)
        cluster.nodes[leader].send_signal(signal.SIGTERM)
        wait("another node leads", lambda: not cluster.leads(leader))
        account_webhook(cluster.at((leader + 1) % 3, bob), quick, servers)
        wait("the other webhook is served", lambda: quick.events == IN_ORDER)
        assert hanging.events == ["+1"]
        cluster.nodes[leader].wait_for_exit(0)
        wait("the abandoned request is repeated", lambda: "-3" in hanging.events)
        assert hanging.events[:7] == ["+1", *IN_ORDER]


def test_a_leader_that_returns_does_not_wait_for_its_hanging_request(servers):
    with Cluster(3, "--partitions", "1", *FLAGS) as cluster:
        time.sleep(6)  # until leaderships are spread
        work, ada = Work(first_s=14), cluster.signup(0, "ada")
        topic_webhook(ada, work, servers, [{"body": 1}])
        wait("the request is open", lambda: work.events)
        leader = cluster.leader(1)
        node = cluster.nodes[leader]
        operate(node, "drain", node.identity())
        wait("another node leads", lambda: 1 not in cluster.leads(leader))
        time.sleep(0.5)
        operate(node, "drain", node.identity(), "--off")
        for other in cluster.nodes:
            if other is not node:
                operate(other, "drain", other.identity())
        wait("the node leads again", lambda: 1 in cluster.leads(leader))
        time.sleep(0.5)
        ok(ada.post("/v1/topics/t/messages", {"messages": [{"body": 2}]}))
        assert group_when_idle(ada)["acked"] == 2
        assert work.events == ["+1", "+2", "-2", "-1"]


def test_a_rolling_restart_beside_a_busy_webhook(servers):
    jobs, keys, work = 160, 8, Work(2, 2)
    with Cluster(3, "--partitions", "2", *FLAGS) as cluster:
        ada = cluster.signup(0, "ada")
        topic_webhook(ada, work, servers, [{"body": n, "key": str(n % keys)} for n in range(jobs)], partitions=2)
        wait("the webhook is busy", lambda: work.events)
        operate(cluster.nodes[0], "restart", "--all")
        assert len(work.events) < 2 * jobs, "the backlog must outlast the restart"
        group = group_when_idle(cluster.at(0, ada))
    for key in range(keys):
        assert ([event for event in work.events if int(event[1:]) % keys == key]
                == [f"{sign}{n}" for n in range(key, jobs, keys) for sign in "+-"])
    assert (group["acked"], group["dead_letters"]) == (jobs, 0)
