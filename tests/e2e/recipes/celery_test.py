"""Celery behind each shipped proxy, and behind the HAProxy block of the SQS reference."""
import contextlib
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

import sqs
from harness import Cluster, free_ports, wait
from harness.settings import ROOT, SLOW
from proxies import NAMES, proxy_of, sqs_proxy_of
from recipes import running

pytestmark = [pytest.mark.soak, pytest.mark.release, pytest.mark.needs("root", "nginx", "caddy", "haproxy")]
SUPPORT, PYTHON = ROOT / "tests/e2e/support", "/usr/bin/python3"
RESTARTS, TASKS = 5, 3


@contextlib.contextmanager
def throttled_producer(ports, key, url):
    """Keeps the account's allowance of writes empty at every node."""
    ended, throttled = threading.Event(), set()

    def produce():
        while not ended.wait(0.05):
            for port in ports:
                request = sqs.Request(port, sqs.Signer(key), "SendMessage", {"QueueUrl": url, "MessageBody": "x"},
                                      headers={"Host": "localhost"})
                while (response := request.send()).status == 200:
                    pass
                assert "RequestThrottled" in response.text
                throttled.add(port)
    with ThreadPoolExecutor() as pool:
        producer = pool.submit(produce)
        try:
            wait("the producer is throttled", lambda: throttled == set(ports))
            yield
        finally:
            ended.set()
            producer.result()


@pytest.mark.timeout(1200)
@pytest.mark.parametrize("name", [*NAMES, "reference"])
def test_restarts_beside_a_throttled_producer_strand_no_task(name, tmp_path):
    flags = "--partitions", "1", "--workers", "1", "--limits", "write=50/10"
    with Cluster(3, *flags, start=False) as cluster, contextlib.ExitStack() as stack:
        ports, (unlimited,), done = cluster.add_facade("sqs"), free_ports(1), tmp_path / "done"
        for node in cluster.nodes:
            node.flags += ["--listen", f"127.0.0.1:{node.port},host=localhost,facade=sqs"]
        cluster.nodes[0].flags += ["--listen", f"127.0.0.1:{unlimited},facade=sqs,limits=off"]
        cluster.start()
        key = sqs.new_key(cluster.nodes[0])
        env, v1 = sqs.environment(unlimited, key) | {"DONE": str(done)}, cluster.nodes[0].client(key["key"])
        if name == "reference":
            proxied = {"SQS_ENDPOINT": f"http://127.0.0.1:{stack.enter_context(sqs_proxy_of(cluster, ports))}"}
        else:
            proxy = stack.enter_context(proxy_of(name, cluster, ready_status=403))
            proxied = {"SQS_ENDPOINT": proxy.url, "AWS_CA_BUNDLE": proxy.authority}
            ports = [node.port for node in cluster.nodes]
        burst = sqs.client(unlimited, key).create_queue(QueueName="burst")["QueueUrl"]
        stack.enter_context(throttled_producer(ports, key, burst))

        def group():
            return v1.get("/v1/topics/celery/groups/sqs").json

        for start in range(1, RESTARTS + 2):
            subprocess.run([PYTHON, SUPPORT / "sqs_celery.py", str(TASKS)], env=env, check=True, timeout=60 * SLOW)
            assert group()["in_flight"] == 0, "the stopped worker's poll has taken a task"
            done.write_text("")
            with running(tmp_path / "worker.log", PYTHON, "-m", "celery", "-A", "sqs_celery", "worker",
                         "--concurrency", "2", cwd=SUPPORT, env=env | proxied) as worker:
                wait("the tasks are done", lambda: worker.poll() is not None or
                     (len(done.read_text().split()) == TASKS and group()["acked"] == start * TASKS), 60, 0.2)
                assert worker.poll() is None, "the worker has exited by itself"
                worker.terminate()
                assert worker.wait(60 * SLOW) == 0
        assert "Unrecoverable" not in (tmp_path / "worker.log").read_text()
        assert (group()["depth"], group()["in_flight"], group()["redelivered"]) == (0, 0, 0)
