"""The programs of docs/guides/outbox.md store one job for each order, at whichever line they are killed."""
import contextlib
import importlib
import itertools
import multiprocessing
import os
import runpy
import signal
import sys

import pytest

from doc_blocks import parse
from harness.client import expect
from harness.settings import ROOT

pytestmark = pytest.mark.real_time("its programs connect to the node")
PROGRAMS = parse((ROOT / "docs/guides/outbox.md").read_text()).files
TOPIC = "/v1/topics/receipts"


def start(*command, killed_at=None):
    """Forks, which saves importing the client. `killed_at` counts the lines and returns of the guide's functions."""
    events = itertools.count()

    def trace(frame, _event, _argument):
        if os.path.basename(frame.f_code.co_filename) not in PROGRAMS or frame.f_code.co_name == "<module>":
            return None
        if next(events) == killed_at:
            os.kill(os.getpid(), signal.SIGKILL)
        return trace

    def main():
        sys.argv = list(command)
        sys.settrace(trace)
        runpy.run_path(command[0], run_name="__main__")
    process = multiprocessing.get_context("fork").Process(target=main, daemon=True)
    process.start()
    return process


def completes(process):
    process.join()
    assert process.exitcode in (0, -signal.SIGKILL)
    return process.exitcode == 0


class Shop:
    def __init__(self, owner):
        self.owner, self.code = owner, runpy.run_path("shop.py")

    def column(self, statement):
        with contextlib.closing(self.code["connect"]()) as db, db:
            return [row[0] for row in db.execute(statement)]

    def place_orders(self, count):
        with contextlib.closing(self.code["connect"]()) as db:
            for _ in range(count):
                self.code["place_order"](db, "teapot")

    def orders(self):
        return self.column("SELECT id FROM orders ORDER BY id")

    def errors(self):
        return self.column("SELECT error FROM outbox")

    def jobs(self):
        return sorted(message["body"]["order"] for message in self.owner.items(TOPIC + "/messages"))


@pytest.fixture
def shop(node, tmp_path, monkeypatch):
    for name, code in PROGRAMS.items():
        (tmp_path / name).write_text(code)
    owner = node.signup("store")
    expect(owner.put(TOPIC, {"dedup_window_ms": 86_400_000, "partitions": 2}), 201)
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.syspath_prepend(ROOT / "tools/clients/python")
    monkeypatch.setenv("NODES", f"http://127.0.0.1:{node.port}")
    monkeypatch.setenv("API_KEY", expect(owner.post("/v1/api-keys", {"name": "relay"}), 201)["key"])
    importlib.import_module("belfry_client")
    return Shop(owner)


def test_the_application_is_killed_at_each_line(shop):
    kills = next(n for n in range(100) if completes(start("shop.py", "teapot", killed_at=n)))
    assert 1 < len(shop.orders()) < kills, "some kills came before the commit, and some after it"
    assert completes(start("relay.py", "--once"))
    assert (shop.jobs(), shop.errors()) == (shop.orders(), [])


def test_the_relay_is_killed_at_each_line_and_the_node_before_each_repeat(shop, node, monkeypatch):
    repeats = 0
    for line in itertools.count():
        shop.place_orders(1)
        if completes(start("relay.py", "--once", killed_at=line)):
            break
        if shop.errors() and shop.jobs() == shop.orders():
            repeats += 1
            node.kill()
            shop.owner = node.start().login("store")
            monkeypatch.setenv("NODES", f"http://127.0.0.1:{node.port}")
        assert completes(start("relay.py", "--once"))
        assert (shop.jobs(), shop.errors()) == (shop.orders(), [])
    assert repeats == 2, "before the deletion, and before its commit"


def test_two_relays_pass_a_refused_row_and_publish_it_later(shop):
    shop.column("INSERT INTO outbox (dedup_id, topic, body, due_at) VALUES ('first', 'later', '7', 0)")
    shop.place_orders(20)
    assert all(map(completes, [start("relay.py", "--once") for _ in range(2)]))
    assert shop.jobs() == shop.orders()
    assert [error[:3] for error in shop.errors()] == ["404"]

    expect(shop.owner.put("/v1/topics/later", {}), 201)
    shop.column("UPDATE outbox SET due_at = due_at - 30")
    assert completes(start("relay.py", "--once"))
    assert ([message["body"] for message in shop.owner.items("/v1/topics/later/messages")], shop.errors()) == ([7], [])


def test_a_full_topic_is_tried_once_for_all_its_rows(shop, monkeypatch, tmp_path):
    client = importlib.import_module("belfry_client").Belfry
    send = client.send

    def send_once(self, name, parameters, body):
        with open("requests", "a") as log:
            print(parameters["topic"], file=log)
        return send(self, name, parameters, body, retry_for=0)
    monkeypatch.setattr(client, "send", send_once)
    expect(shop.owner.put("/v1/topics/full", {"max_messages": 1}), 201)
    for n in range(5):
        shop.column(f"INSERT INTO outbox (dedup_id, topic, body, due_at) VALUES ('{n}', 'full', '7', 0)")
    shop.place_orders(1)
    assert completes(start("relay.py", "--once"))
    assert (tmp_path / "requests").read_text().split() == ["full", "full", "receipts"]
    assert (shop.jobs(), [error[:3] for error in shop.errors()]) == (shop.orders(), ["409"] * 4)
