"""Unmodified SQS clients on three nodes behind HAProxy, which has the configuration of the reference."""
import contextlib
import itertools
import os
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

import harness
import sqs
from harness import wait
from harness.settings import ROOT, SLOW
from proxies import sqs_proxy_of

pytestmark = [pytest.mark.soak, pytest.mark.release, pytest.mark.failover]
SUPPORT, PYTHON = ROOT / "tests/e2e/support", "/usr/bin/python3"
TASKS, GROUPS = 5000, "abcd"


@contextlib.contextmanager
def running(*command, **options):
    with subprocess.Popen(command, process_group=0, **options) as process:
        try:
            yield process
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)


@pytest.fixture
def cluster(tmp_path):
    """It has one data partition, so that one's leader is the leader of every queue."""
    with harness.Cluster(3, "--partitions", "1", start=False) as made:
        ports = made.add_facade("sqs")
        made.start()
        key, made.done = sqs.new_key(made.nodes[0]), tmp_path / "done"
        made.done.touch()
        with sqs_proxy_of(made, ports) as port:
            made.env = sqs.environment(port, key) | {"DONE": str(made.done)}
            made.sqs = sqs.client(port, key, attempts=10, newest=True)
            yield made


def output(cluster, *command, **env):
    return subprocess.check_output(command, env=cluster.env | env, text=True, timeout=60 * SLOW)


def celery_worker(cluster, *options):
    return running(PYTHON, "-m", "celery", "-A", "sqs_celery", "worker", "--concurrency", "2", *options,
                   cwd=SUPPORT, env=cluster.env)


def done(cluster):
    return cluster.done.read_text().splitlines()


def wait_empty(cluster, name):
    url = cluster.sqs.get_queue_url(QueueName=name)["QueueUrl"]
    names = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"]
    wait(name + " is empty", lambda: cluster.sqs.get_queue_attributes(QueueUrl=url, AttributeNames=names)["Attributes"]
         == dict.fromkeys(names, "0"), 60, 0.2)


@pytest.mark.parametrize("client", ["sdk", "consumer"])
def test_javascript(cluster, client):
    assert output(cluster, "node", SUPPORT / "sqs_clients.js", client, NODE_PATH=sqs.installed("--aws-js")) == "ok\n"


def test_symfony_messenger(cluster):
    assert output(cluster, "php", SUPPORT / "sqs_clients.php").splitlines() == [
        "é", "delayed", "0 left", "first", "second", "0 left"]
    wait_empty(cluster, "symfony")


def test_celery_with_retries_and_countdowns(cluster):
    with celery_worker(cluster):
        output(cluster, PYTHON, SUPPORT / "sqs_celery.py", "few")
        wait("the tasks are done", lambda: len(done(cluster)) >= 3, 60, 0.1)
        wait_empty(cluster, "celery")
    assert sorted(done(cluster)) == ["after 2 retries", "after a countdown", "é"]


def test_one_celery_process_keeps_the_order_of_a_fifo_queue(cluster):
    output(cluster, PYTHON, SUPPORT / "sqs_celery.py", "fifo")
    with celery_worker(cluster, "--concurrency", "1", "--queues", "steps.fifo"):
        wait("the tasks are done", lambda: len(done(cluster)) >= 8, 60, 0.1)
        wait_empty(cluster, "steps.fifo")
    assert done(cluster) == list("01234567")


class Fifo:
    """A producer and two consumers of a FIFO queue."""

    def __init__(self, client):
        attributes = {"FifoQueue": "true", "ContentBasedDeduplication": "true", "VisibilityTimeout": str(int(5 * SLOW))}
        self.client, self.url = client, client.create_queue(QueueName="orders.fifo", Attributes=attributes)["QueueUrl"]
        self.enough, self.drained, self.seen = threading.Event(), threading.Event(), {group: [] for group in GROUPS}

    def produce(self):
        for number in itertools.count():
            if self.enough.wait(0.1):
                return number
            sent = self.client.send_message_batch(QueueUrl=self.url, Entries=[
                {"Id": group, "MessageGroupId": group, "MessageBody": f"{group}{number}"} for group in GROUPS])
            assert sent["Failed"] == []

    def consume(self):
        while not self.drained.is_set():
            response = self.client.receive_message(QueueUrl=self.url, MaxNumberOfMessages=10, WaitTimeSeconds=1)
            if messages := response.get("Messages"):
                for group, batch in itertools.groupby((one["Body"] for one in messages), lambda body: body[0]):
                    self.seen[group].append([int(body[1:]) for body in batch])
                self.client.delete_message_batch(QueueUrl=self.url, Entries=[
                    {"Id": one["MessageId"], "ReceiptHandle": one["ReceiptHandle"]} for one in messages])


@pytest.mark.timeout(1200)
def test_celery_and_a_fifo_queue_while_the_leader_is_killed_twice(cluster):
    cluster.sqs.create_queue(QueueName="celery", Attributes={"VisibilityTimeout": "10"})  # not Celery's 30 minutes
    fifo = Fifo(cluster.sqs)
    with ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
        stack.callback(fifo.drained.set)
        stack.callback(fifo.enough.set)
        stack.enter_context(celery_worker(cluster))
        sender = stack.enter_context(running(PYTHON, SUPPORT / "sqs_celery.py", str(TASKS), env=cluster.env))
        producer, *consumers = map(pool.submit, (fifo.produce, fifo.consume, fifo.consume))
        for count in TASKS // 10, TASKS // 3:
            wait(f"{count} tasks are done", lambda: len(done(cluster)) >= count, 120, 0.1)
            leader = cluster.leader(1)
            cluster.kill(leader)
            at_kill = len(done(cluster))
            assert at_kill < TASKS - 200
            wait("tasks go on without that node", lambda: len(done(cluster)) > at_kill + 100, 60, 0.1)
            cluster.start()
        wait("all tasks are done", lambda: len(set(done(cluster))) == TASKS, 120, 0.2)
        fifo.enough.set()
        sent = producer.result()
        for name in "celery", "orders.fifo":
            wait_empty(cluster, name)
        assert sender.wait() == 0
    assert [consumer.result() for consumer in consumers] == [None, None]
    assert set(done(cluster)) == set(map(str, range(TASKS)))
    for batches in fifo.seen.values():  # a batch that was not deleted comes again before the next
        assert all(batch == list(range(batch[0], batch[-1] + 1)) for batch in batches)
        assert all(last[0] <= batch[0] <= last[-1] + 1 for last, batch in itertools.pairwise(batches))
        assert (batches[0][0], batches[-1][-1]) == (0, sent - 1)
    print(f"{len(done(cluster)) - TASKS} tasks ran twice; {sent} messages in each FIFO group")
