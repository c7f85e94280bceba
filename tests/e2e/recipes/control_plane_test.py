"""The manifests and the resize script of tools/packaging/container/, under a real control plane of Kubernetes."""
import collections
import contextlib
import itertools
import json
import subprocess
import tempfile
import threading
import time
from pathlib import Path

import pytest

from control_plane import CLAIMS, PODS, api, control_plane
from harness import Client, wait
from harness.cli import succeeds
from hosts import Hosts
from recipes import PACKAGING, run

pytestmark = [pytest.mark.release, pytest.mark.soak, pytest.mark.failover]

CONTAINER = PACKAGING / "container"


class Operator:
    def __init__(self, machines, environment):
        self.machines, self.environment = machines, environment

    def kubectl(self, *words):
        return run("kubectl", *words, env=self.environment)

    def resize(self, count):
        return subprocess.run([CONTAINER / "resize", str(count)], env=self.environment, capture_output=True, text=True,
                              timeout=240)

    def belfry(self, *words):
        return self.kubectl("exec", "belfry-0", "--", "belfry", *words, "--data", "/var/lib/belfry")

    def page(self):
        return json.loads(self.belfry("nodes", "-o", "json"))

    def wait_members(self, nodes, gateways=0):
        """Until exactly these pods run, are members and are up."""
        names = ([f"belfry-{i}.belfry-peers:9080" for i in range(nodes)] +
                 [f"belfry-gateway-{i}.belfry-gateway-peers:9080" for i in range(gateways)])

        def is_ready(pod):
            return "deletionTimestamp" not in pod["metadata"] and any(
                (one["type"], one["status"]) == ("Ready", "True") for one in pod["status"].get("conditions", []))

        def is_so():
            if list(map(is_ready, api("GET", PODS)["items"])) != [True] * len(names):
                return None
            page = self.page()
            seen = sorted((node.get("address", ""), node["state"]) for node in page["nodes"])
            return seen == sorted((name, "up") for name in names) and page["settled"] and page
        return wait(f"{nodes} nodes and {gateways} gateways", is_so, 60, 1,
                    lambda: self.kubectl("get", "pods,pvc,hpa") + self.belfry("nodes"))

    def client(self, pod, token=None):
        return Client(8080, token, host=self.machines.host(pod).address)

    @contextlib.contextmanager
    def writing(self, tokens):
        """Each account writes in turn, with retries. Afterwards exactly what was acknowledged must be there."""
        ended, written = threading.Event(), collections.defaultdict(set)

        def write(token, key):
            response = self.client("belfry-1", token).post("/v1/reminders", {"title": "x"},
                                                           headers={"Idempotency-Key": key})
            return response.status == 201 and response.json["id"]

        def load():
            for number, token in enumerate(itertools.cycle(tokens)):
                written[token].add(wait("a write succeeds", lambda: write(token, str(number)), 5, 0.1))
                if ended.wait(0.2):
                    return
        thread = threading.Thread(target=load)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()
        for token in tokens:
            stored = {one["id"] for one in self.client("belfry-1", token).items("/v1/reminders")}
            assert stored and stored == written[token]


@pytest.fixture
def operator():
    with (tempfile.TemporaryDirectory(prefix="belfry-") as name, Hosts(7) as hosts,
          control_plane(Path(name), hosts) as (machines, environment)):
        succeeds("secret", machines.folder / "cluster.key")
        machines.create_secret(machines.folder / "cluster.key")
        yield Operator(machines, environment)


def grow_over_zones(operator):
    assert operator.resize(2).returncode == 2
    grown = operator.resize(6)
    assert grown.returncode == 0, grown.stderr
    page = operator.wait_members(6)
    assert sorted((node["in_set"], node["zone"]) for node in page["nodes"]) == [
        (number, f"k8s-{zone}") for number in (1, 2) for zone in "abc"]
    wait("a zone may fail", lambda: "survives the loss of any one zone" in operator.belfry("nodes"), 30, 1)


def be_away_for_twenty_seconds(operator):
    def holders(page):
        return [sorted(partition["voters"] + partition["learners"]) for partition in page["partitions"][1:]]
    before = holders(operator.page())
    operator.machines.held.add("belfry-4")
    operator.kubectl("delete", "pod", "belfry-4")
    until = time.monotonic() + 20
    while time.monotonic() < until:
        page = operator.page()
        assert page["moves"] == [] and holders(page) == before
        time.sleep(2)
    refused = operator.resize(3)
    assert refused.returncode == 1 and "a node is lost" in refused.stderr
    operator.machines.held.clear()
    operator.wait_members(6)


def return_with_an_empty_volume(operator):
    operator.machines.held.add("belfry-5")
    operator.kubectl("delete", "pod", "belfry-5")
    run("find", operator.machines.folder_of("data-belfry-5"), "-mindepth", 1, "-delete")
    operator.machines.held.clear()
    operator.wait_members(6)


def shrink(operator):
    shrunk = operator.resize(3)
    assert shrunk.returncode == 0, shrunk.stderr
    operator.wait_members(3)
    assert [claim["metadata"]["name"] for claim in api("GET", CLAIMS)["items"]] == [
        f"data-belfry-{i}" for i in range(3)]


def refuse_a_stale_claim(operator):
    api("POST", CLAIMS, {"metadata": {"name": "data-belfry-3"}, "spec": {
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "20Gi"}}}})
    refused = operator.resize(4)
    assert refused.returncode == 1 and "data-belfry-3 belongs to no member" in refused.stderr


def scale_gateways(operator, token):
    """There is no metrics server, so the autoscaler acts on its bounds."""
    def bound(low, high):
        operator.kubectl("patch", "hpa", "belfry-gateway", "-p",
                         json.dumps({"spec": {"minReplicas": low, "maxReplicas": high}}))
    operator.kubectl("apply", "-f", CONTAINER / "gateways.yaml")
    operator.wait_members(3, 2)
    bound(4, 10)
    operator.wait_members(3, 4)
    assert operator.client("belfry-gateway-3", token).get("/v1/users/me").status == 200
    operator.machines.host("belfry-gateway-0").kill()
    operator.kubectl("delete", "pod", "belfry-gateway-0")
    operator.wait_members(3, 4)
    bound(1, 1)
    operator.wait_members(3, 1)


def test_grow_shrink_and_autoscale_under_load(operator):
    operator.kubectl("apply", "-f", CONTAINER / "kubernetes.yaml")
    operator.wait_members(3)
    accounts = [{"username": f"user{i}", "password": "correct horse"} for i in range(12)]
    tokens = [operator.client("belfry-0").post("/v1/auth/signup", one).json["access_token"] for one in accounts]
    with operator.writing(tokens):
        grow_over_zones(operator)
        be_away_for_twenty_seconds(operator)
        return_with_an_empty_volume(operator)
        shrink(operator)
        refuse_a_stale_claim(operator)
        scale_gateways(operator, tokens[0])
