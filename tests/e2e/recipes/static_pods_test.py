"""The pods of kubernetes.yaml under a real kubelet and containerd in a QEMU guest.

There is no API server, so they are static pods, made from the StatefulSet's template.
"""
import json
import os
import re
import shlex
import uuid

import pytest

from guest import boot
from harness import settings
from kubelet import manifest
from recipes import PACKAGING, run

pytestmark = [pytest.mark.release, pytest.mark.soak, pytest.mark.disk, pytest.mark.timeout(3600),
              pytest.mark.needs("root", "conda", "qemu-system-x86_64")]

NAMES = ["belfry-0", "belfry-1", "belfry-2"]

# compose_test.py has an engine build the image. Here the package is installed outside the guest, which is much faster.
# The same layer serves as the image of the pods' sandboxes.
FILES = r"""
install "$KUBELET" root/usr/bin/
TREES[base]=$("$ROOT/tools/lib/testing/debian-tree")
tree base base
DPKG_DEB_COMPRESSOR_TYPE=none "$ROOT/tools/package" --no-build "$PWD/base/tmp"
chroot base sh -ec 'dpkg -i /tmp/belfry_*.deb; rm /tmp/belfry_*.deb'
tar -cf layer.tar -C base --exclude=./{proc,dev,var/{cache/apt,lib/apt/lists},usr/share/{doc,locale,man}}/\* \
    --exclude=gconv .
image() {
    jq -n --argjson entrypoint "$1" --arg layer "sha256:$(sha256sum layer.tar | cut -c1-64)" '{architecture: "amd64",
        os: "linux", config: {Entrypoint: $entrypoint}, rootfs: {type: "layers", diff_ids: [$layer]}}'
}
image "$ENTRYPOINT" >belfry.json
image '["/usr/bin/sleep", "infinity"]' >pause.json
jq -n '["belfry", "pause"] | map({Config: "\(.).json", RepoTags: ["localhost/\(.):test"], Layers: ["layer.tar"]})' \
    >manifest.json
tar -cf root/images.tar {manifest,belfry,pause}.json layer.tar
"""
CONFIGURATION = {
    "/etc/containerd/config.toml": """version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:test"
cni.bin_dir = "/usr/lib/cni"
""",
    "/etc/cni/net.d/pods.conflist": json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [
        {"type": "bridge", "isGateway": True, "ipam": {"type": "host-local", "subnet": "10.88.0.0/24"}}]}),
    "/etc/kubelet.json": json.dumps({
        "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "staticPodPath": "/pods",
        "enableServer": False, "address": "127.0.0.1", "readOnlyPort": 10255, "makeIPTablesUtilChains": False,
        "authentication": {"webhook": {"enabled": False}}, "authorization": {"mode": "AlwaysAllow"}}),
}
KUBELET = """
mkdir /pods /volumes
touch /volumes/hosts
containerd >/var/log/containerd.log 2>&1 &
until grep -qs 'successfully booted' /var/log/containerd.log; do kill -0 $!; sleep 1; done
ctr --namespace k8s.io images import /images.tar
ip address add 10.87.0.1/32 dev lo
kubelet --config /etc/kubelet.json --node-ip 10.87.0.1 >/var/log/kubelet.log 2>&1 &
"""
# `await FILTER` polls the kubelet's list of pods. Meanwhile it publishes their names, as the headless Service would.
PRELUDE = r"""
pods() { curl -fsS 127.0.0.1:10255/pods | jq -r ".items // [] | $1"; }
await() {
    for _ in {1..100}; do
        if names=$(pods '.[] | select(.status.podIP) | "\(.status.podIP) \(.spec.hostname).\(.spec.subdomain)"'); then
            [ "$names" = "$(</volumes/hosts)" ] || echo "$names" >/volumes/hosts
            [ "$(pods "$1")" != true ] || return 0
        fi
        sleep 2
    done
    pods '.[].status'
    tail -n 20 /var/log/kubelet.log /var/log/pods/*/*/*.log
    return 1
}
address() { pods ".[] | select(.spec.hostname == \"$1\").status.podIP"; }
api() { curl -fsS "$(address "$1"):8080/v1/$2" "${@:3}"; }
"""
WRITE = """
token=$(api belfry-0 auth/signup --json '{"username":"ada","password":"correct horse"}' | jq -r .access_token)
api belfry-0 reminders -H "Authorization: Bearer $token" --json '{"title":"buy milk"}'
"""
ALL_READY = """await 'map(select(any(.status.conditions[]?; .type == "Ready" and .status == "True"))) | length == 3'"""


def static_pod(name, secret):
    """The template, with a substitute for each thing that needs an API server."""
    stateful_set = manifest("kubernetes.yaml")["StatefulSet"]["spec"]
    metadata, spec = stateful_set["template"]["metadata"], stateful_set["template"]["spec"]
    container, = spec["containers"]
    metadata["name"] = spec["hostname"] = name
    metadata["uid"] = str(uuid.uuid4())  # or a new pod could show the status of the deleted one
    spec["subdomain"] = stateful_set["serviceName"]
    container["image"] = "localhost/belfry:test"
    del container["envFrom"]  # an optional Secret
    # The kubelet appends the machine's name to that of a static pod.
    container["env"] = [{"name": "POD", "value": name} if one["name"] == "POD" else one for one in container["env"]]
    # The kubelet writes a downward API volume as it writes a Secret's: with the same links, mode and fsGroup.
    metadata["annotations"]["secret"] = secret
    volume, = spec["volumes"]
    volume["downwardAPI"] = {"defaultMode": volume.pop("secret")["defaultMode"], "items": [
        {"path": "cluster.key", "fieldRef": {"fieldPath": "metadata.annotations['secret']"}}]}
    spec["volumes"] += [{"name": "data", "hostPath": {"path": f"/volumes/{name}"}},
                        {"name": "hosts", "hostPath": {"path": "/volumes/hosts"}}]
    container["volumeMounts"].append({"name": "hosts", "mountPath": "/etc/hosts", "readOnly": True})
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}


class Machine:
    def __init__(self, guest):
        self.guest, self.secret = guest, os.urandom(32).hex()
        for path, text in CONFIGURATION.items():
            self.write(path, text)
        guest.run(KUBELET)

    def run(self, script):
        return self.guest.run(PRELUDE + script)

    def write(self, path, text):
        self.guest.run(f"printf %s {shlex.quote(text)} >/new; mkdir -p {os.path.dirname(path)}; mv /new {path}")

    def create(self, *names):
        for name in names:
            pod = static_pod(name, self.secret)
            # The kubelet applies fsGroup to a claim's volume, but not to a hostPath.
            self.run(f"install -d -g {pod['spec']['securityContext']['fsGroup']} -m 2775 /volumes/{name}")
            self.write(f"/pods/{name}.json", json.dumps(pod))
        self.run(ALL_READY)

    def delete(self, *names):
        """Each node must get SIGTERM, and end by itself. The logs stay open, since the kubelet deletes them."""
        logs = self.run(f"""
            for name in {' '.join(names)}; do
                exec {{log}}<"$(ls -v /var/log/pods/default_"$name"-*/belfry/*.log | tail -n 1)"
                logs+=("$log")
                rm "/pods/$name.json"
            done
            for name in {' '.join(names)}; do
                while grep -qs "[-]-advertise=$name" /proc/[0-9]*/cmdline; do sleep 1; done
            done
            for log in "${{logs[@]}}"; do cat <&"$log"; done""")
        for message in '"msg":"delaying the shutdown"', '"msg":"stopped","detail":"gracefully"':
            assert logs.count(message) == len(names), logs

    def addresses(self):
        return set(self.run("pods '.[].status.podIP'").split())

    def read(self, name, path, query):
        return self.run(f"""
            token=$(api {name} auth/login --json '{{"login":"ada","password":"correct horse"}}' | jq -r .access_token)
            api {name} {path} -H "Authorization: Bearer $token" | jq -r '{query}'""")


def check_the_security_context(machine):
    """As the kernel sees it."""
    container = machine.run("pods '.[0].status.containerStatuses[0].containerID'").strip().removeprefix("containerd://")
    pid = int(machine.run(f"cat /run/containerd/io.containerd.runtime.v2.task/k8s.io/{container}/init.pid"))
    status = dict(line.split(":\t", 1) for line in machine.run(f"cat /proc/{pid}/status").splitlines())
    assert set(status["Uid"].split() + status["Gid"].split()) == {"65532"}
    assert (int(status["CapBnd"], 16), status["NoNewPrivs"], status["Seccomp"]) == (0, "1", "2")
    assert machine.run(f"awk '$2 == \"/\" {{ print $4 }}' /proc/{pid}/mounts").startswith("ro,")
    assert machine.run(f"stat -Lc '%u:%g %a' /proc/{pid}/root/etc/belfry-secret/cluster.key") == "0:65532 440\n"


def test_pods_become_ready_and_keep_a_write_over_their_deletion(tmp_path, monkeypatch):
    monkeypatch.setenv("BUILD", os.path.dirname(os.path.abspath(settings.BINARY)))
    monkeypatch.setenv("KUBELET", run(settings.ROOT / "tools/deps", "--kubelet").strip() + "/bin/kubelet")
    containerfile = (PACKAGING / "container/Containerfile").read_text()
    monkeypatch.setenv("ENTRYPOINT", re.search(r"^ENTRYPOINT (.*)", containerfile, re.M)[1])
    # Two CPUs, or the kubelet would not admit the requests of three pods.
    with boot(tmp_path, FILES, tree="cni", cpus=2) as guest:
        machine = Machine(guest)
        machine.create(*NAMES)
        check_the_security_context(machine)
        machine.run(WRITE)
        assert machine.read("belfry-1", "reminders", ".items[].title") == "buy milk\n"
        machine.run("await 'all(.status.containerStatuses[0].restartCount == 0)'")

        # All at once, so that the write can only come from the volumes.
        addresses = machine.addresses()
        machine.delete(*NAMES)
        machine.create(*NAMES)
        assert machine.addresses().isdisjoint(addresses)
        assert machine.read("belfry-2", "reminders", ".items[].title") == "buy milk\n"
