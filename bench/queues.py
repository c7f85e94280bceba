"""What the measuring scripts of the queue share: a client that counts on answers, threads, memory of nodes, latencies."""
import json
import os
import threading
import time

from local import anonymous_kib
import harness  # local puts it on the path


class Client(harness.Client):
    """Takes only good answers."""

    def ask(self, method, path, body=None, timeout=120):
        """The bytes of a good answer; anything else ends the measuring."""
        raw, self.timeout = body if isinstance(body, (bytes, type(None))) else json.dumps(body).encode(), timeout
        answer = self.exchange(method, path, raw, {"Authorization": "Bearer " + self.token, "Content-Type": "application/json"})
        if answer.status >= 300:
            raise RuntimeError("%s %s: %d %s" % (method, path, answer.status, answer.body[:500]))
        return answer.body

    def json(self, method, path, body=None):
        return json.loads(self.ask(method, path, body))

    def timed(self, method, path, body=None):
        began = time.perf_counter()
        text = self.ask(method, path, body)
        return time.perf_counter() - began, text


def in_threads(count, work):
    """work(n) in each; the first error is raised."""
    errors = []

    def guard(n):
        try:
            work(n)
        except Exception as e:
            errors.append(e)
    threads = [threading.Thread(target=guard, args=(n,)) for n in range(count)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if errors:
        raise errors[0]


def publish_many(clients, path, count, batch=1000, body="a message of little size %08d"):
    """COUNT messages by all clients; seconds."""
    began, lock, left = time.monotonic(), threading.Lock(), [count]

    def work(n):
        while True:
            with lock:
                size = min(batch, left[0])
                left[0] -= size
                at = left[0]
            if size == 0:
                return
            clients[n].ask("POST", path + "/messages", {"messages": [{"body": body % (at + i)} for i in range(size)]})
    in_threads(len(clients), work)
    return time.monotonic() - began


def anonymous_mib(cluster):
    """RssAnon of each node."""
    return [anonymous_kib(node.process.pid) / 1024 for node in cluster.nodes]


def of(values, share):
    values = sorted(values)
    return values[min(len(values) - 1, int(len(values) * share))] if values else float("nan")


def spread(values):
    return "p50 %.2f ms, p99 %.2f ms, max %.1f ms" % tuple(1000 * v for v in (of(values, 0.5), of(values, 0.99), max(values, default=float("nan"))))


def number(name, usual):
    return int(os.environ.get(name, str(usual)))
