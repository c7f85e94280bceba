"""Kubernetes' own API server, controllers and scheduler on etcd, with six machines that kubelet.py stands in for."""
import contextlib
import http.client
import itertools
import json
import os
import shlex
import signal
import ssl
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness import settings, wait
from kubelet import Kubelet
from recipes import run, running

ZONE = "topology.kubernetes.io/zone"
TOKEN, PORT = "test-token", 6443  # on the loopback interface of the test's own network
PODS = "/api/v1/namespaces/default/pods"
CLAIMS = "/api/v1/namespaces/default/persistentvolumeclaims"
# There is no kubelet to stream from, so `kubectl exec POD -- COMMAND` runs the script that Machines keeps for the pod.
KUBECTL = """#!/bin/sh
if [ "$1" = exec ]; then pod=$2; shift 3; exec sh {folder}/exec-"$pod" "$@"; fi
exec {kubectl} --cache-dir={folder}/cache "$@"
"""


def api(method: str, path: str, body: Any = None) -> Any:
    """Returns None for an object that is gone."""
    unverified = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    unverified.check_hostname, unverified.verify_mode = False, ssl.CERT_NONE
    content = "application/merge-patch+json" if method == "PATCH" else "application/json"
    with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", PORT, context=unverified,
                                                        timeout=30 * settings.SLOW)) as connection:
        connection.request(method, path, body and json.dumps(body),
                           {"Authorization": f"Bearer {TOKEN}", "Content-Type": content})
        response = connection.getresponse()
        text = response.read()
    if response.status >= 300 and response.status != 404:
        raise ConnectionError(f"{method} {path}: {response.status} {text!r}")
    return None if response.status == 404 else json.loads(text)


class Machines(Kubelet):
    """Runs the scheduled pods, each at a new address, and reports their readiness."""

    def __init__(self, folder: Path, hosts: Any) -> None:
        super().__init__(folder)
        self.free = list(hosts)
        self.addresses = itertools.count(100)
        self.started: dict[str, tuple[Any, Any]] = {}  # by uid: the pod and its host
        self.terminated: set[str] = set()
        self.held: set[str] = set()  # names of pods that do not start for now, as while an image is pulled

    def host(self, name: str) -> Any:
        return next(host for pod, host in list(self.started.values()) if pod["metadata"]["name"] == name)

    def folder_of(self, claim: str) -> Path:
        return self.claims / str(api("GET", f"{CLAIMS}/{claim}")["spec"]["volumeName"])

    def start(self, pod: Any) -> None:
        name, host = pod["metadata"]["name"], self.free.pop(0)
        host.move(next(self.addresses))
        self.started[pod["metadata"]["uid"]] = pod, host
        self.publish_names({"{hostname}.{subdomain}".format(**one["spec"]): its.address
                            for one, its in self.started.values()})
        self.launch(host, pod, partitions=4)
        (self.folder / f"exec-{name}").write_text(f'exec {shlex.join(self.prefixes[name])} "$@"')

    def stop(self, pod: Any) -> None:
        uid = pod["metadata"]["uid"]
        host = self.started[uid][1] if uid in self.started else None
        if host is not None and host.is_running():
            if uid not in self.terminated:
                self.terminated.add(uid)
                host.send_signal(signal.SIGTERM)
            return
        if host is not None:
            self.free.append(self.started.pop(uid)[1])
        api("DELETE", f"{PODS}/{pod['metadata']['name']}", {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})

    def report(self, pod: Any, host: Any) -> None:
        ready = {"type": "Ready", "status": str(host.is_running() and host.is_ready())}
        if not any(ready.items() <= one.items() for one in pod["status"].get("conditions", [])):
            api("PATCH", f"{PODS}/{pod['metadata']['name']}/status",
                {"status": {"phase": "Running", "podIP": host.address, "conditions": [ready]}})

    def follow(self, ended: threading.Event) -> None:
        while not ended.wait(0.5):
            for pod in api("GET", PODS)["items"]:
                metadata = pod["metadata"]
                if "deletionTimestamp" in metadata:
                    self.stop(pod)
                elif metadata["uid"] in self.started:
                    self.report(pod, self.started[metadata["uid"]][1])
                elif "nodeName" in pod["spec"] and metadata["name"] not in self.held:
                    self.start(pod)


def add_machines_and_volumes() -> None:
    for number, zone in enumerate("aabbcc"):
        name, room = f"machine-{number}", {"cpu": "16", "memory": "64Gi", "pods": "100"}
        api("POST", "/api/v1/nodes", {
            "metadata": {"name": name, "labels": {ZONE: zone, "kubernetes.io/hostname": name}},
            "status": {"capacity": room, "allocatable": room, "conditions": [{"type": "Ready", "status": "True"}]}})
    for number in range(12):
        api("POST", "/api/v1/persistentvolumes", {"metadata": {"name": f"volume-{number}"}, "spec": {
            "capacity": {"storage": "20Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/unused"}}})


def is_serving() -> bool:
    with contextlib.suppress(OSError):
        return api("GET", "/api/v1/namespaces/default") is not None
    return False


@contextlib.contextmanager
def control_plane(folder: Path, hosts: Any) -> Iterator[tuple[Machines, dict[str, str]]]:
    """Yields the machines, and the environment for kubectl. Call it inside Hosts, whose network leads nowhere."""
    server, client = map(Path, run(settings.ROOT / "tools/deps", "--kubernetes").split())
    (folder / "tokens").write_text(f"{TOKEN},admin,1,system:masters\n")
    run("openssl", "genrsa", "-out", folder / "accounts.key", 2048)
    config = folder / "kubeconfig"
    config.write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "test",
        "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{PORT}",
                                                  "insecure-skip-tls-verify": True}}],
        "users": [{"name": "test", "user": {"token": TOKEN}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
    (folder / "kubectl").write_text(KUBECTL.format(folder=folder, kubectl=client / "kubectl"))
    (folder / "kubectl").chmod(0o755)
    controller = (f"--kubeconfig={config}", "--leader-elect=false", "--secure-port=0")

    with contextlib.ExitStack() as stack:
        stack.enter_context(running(folder / "etcd.log", "etcd", f"--data-dir={folder}/etcd",
                                    "--listen-client-urls=http://127.0.0.1:2379",
                                    "--advertise-client-urls=http://127.0.0.1:2379",
                                    "--listen-peer-urls=http://127.0.0.1:2380"))
        stack.enter_context(running(
            folder / "apiserver.log", server / "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379",
            "--bind-address=127.0.0.1", "--advertise-address=10.77.0.254", f"--cert-dir={folder}/certificates",
            f"--token-auth-file={folder}/tokens", "--service-cluster-ip-range=10.78.0.0/24",
            "--service-account-issuer=test", f"--service-account-key-file={folder}/accounts.key",
            f"--service-account-signing-key-file={folder}/accounts.key",
            "--feature-gates=PodTopologyLabelsAdmission=true", "--disable-admission-plugins=TaintNodesByCondition"))
        wait("the API server responds", is_serving, 90, 0.5)
        add_machines_and_volumes()
        stack.enter_context(running(folder / "scheduler.log", server / "kube-scheduler", *controller))
        stack.enter_context(running(folder / "controllers.log", server / "kube-controller-manager", *controller,
                                    "--controllers=*,-nodelifecycle", "--horizontal-pod-autoscaler-sync-period=2s"))
        machines, ended = Machines(folder, hosts), threading.Event()
        thread = threading.Thread(target=machines.follow, args=(ended,))
        thread.start()
        stack.callback(thread.join)
        stack.callback(ended.set)
        yield machines, {**os.environ, "PATH": f"{folder}:{os.environ['PATH']}", "KUBECONFIG": str(config)}
