"""Nodes of the last release and of today in one cluster: their messages arrive, also on detours."""
import contextlib
import glob
import itertools
import os
import select
import socket
import threading

import pytest

from beep import ORIGIN, Beep
from belfry import wait_until
from calls import channel_at
from cluster import Cluster, ClusterTest
from harness import client as harness_client
from harness import free_ports
from harness.cli import succeeds
from releases import LAST_RELEASE, release_binary
from ws import Socket

pytestmark = [pytest.mark.needs("history"), pytest.mark.real_time("it calls select(), which is not simulated")]
PASSWORD = "Seven damp Lanterns 4 tea!"


def has_tcp_port(pid, port):
    with open("/proc/net/tcp") as table:
        sockets = {f"socket:[{row[9]}]" for row in map(str.split, table) if row[1].endswith(f":{port:04X}")}
    for path in glob.glob(f"/proc/{pid}/fd/*"):
        with contextlib.suppress(FileNotFoundError):
            if os.readlink(path) in sockets:
                return True
    return False


class Proxy(threading.Thread):
    """Stands before a node's peer port, and refuses the links of one process."""

    def __init__(self, port, target):
        super().__init__()
        self.listener, self.target = socket.create_server(("127.0.0.1", port)), target
        self.refused_pid, self.refusals, self.closing = None, 0, False
        self.partners = {}
        self.start()

    def accept(self):
        client, (_, port) = self.listener.accept()
        if self.refused_pid and has_tcp_port(self.refused_pid, port):
            self.refusals += 1
            client.close()
            return
        try:
            server = socket.create_connection(("127.0.0.1", self.target))
        except ConnectionError:
            client.close()
            return
        for end in (client, server):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.partners.update({client: server, server: client})

    def relay(self, end):
        with contextlib.suppress(ConnectionError):
            if data := end.recv(65536):
                self.partners[end].sendall(data)
                return
        self.partners.pop(self.partners[end]).close()
        self.partners.pop(end).close()

    def run(self):
        while not self.closing:
            for end in select.select([self.listener, *self.partners], [], [], 0.1)[0]:
                if end is self.listener:
                    self.accept()
                elif end in self.partners:
                    self.relay(end)
        for end in (self.listener, *self.partners):
            end.close()

    def close(self):
        self.closing = True
        self.join()


class MixedCluster(ClusterTest):
    def test_features_on_direct_links_and_on_detours(self):
        old = release_binary(LAST_RELEASE)
        # Responses of the release need not fit this build's OpenAPI description.
        self.addCleanup(harness_client.observers.extend, harness_client.observers[:])
        harness_client.observers.clear()
        cluster = Cluster(3, "--workers", "1", "--partitions", "2", "--cors-origins", ORIGIN, start=False)
        self.addCleanup(cluster.close)
        self.nodes = cluster.nodes
        *self.beep_ports, hidden_port = free_ports(4)
        for node, port in zip(self.nodes, self.beep_ports):
            node.binary = old
            node.flags += ["--listen", f"127.0.0.1:{port},facade=beep"]
        first = self.nodes[0]
        first.binary = None
        first.flags += ["--advertise", first.peer_listen]
        proxy = Proxy(int(first.peer_listen.split(":")[1]), hidden_port)
        self.addCleanup(proxy.close)
        first.peer_listen = f"127.0.0.1:{hidden_port}"
        cluster.start()
        self.make_users()
        self.wait_until_all_meet()
        self.check_features(0, 1)  # new and old

        self.nodes[1].binary = None
        self.restart_behind_a_detour(cluster, proxy, 1)
        self.check_features(0, 1)  # new and new, by way of an old node
        self.nodes[1].binary = old
        self.restart_behind_a_detour(cluster, proxy, 1)
        self.check_features(0, 1)  # the node was set back, and only messages on the detour say so

        for node in self.nodes:
            wait_until("the node has traffic samples of all nodes", lambda: self.sampled_nodes(node) == 3, 60, 0.2)

    def restart_behind_a_detour(self, cluster, proxy, i):
        """The node is paused until the proxy knows it, so that no link of it comes through."""
        cluster.stop(i)
        node, refusals = self.nodes[i], proxy.refusals
        node.prefix = ["sh", "-c", 'kill -STOP $$; exec "$@"', "sh"]
        node.launch()
        os.waitpid(node.process.pid, os.WUNTRACED)
        proxy.refused_pid = node.process.pid
        node.go_on()
        cluster.wait_ready()
        wait_until("the direct link is refused", lambda: proxy.refusals > refusals)
        self.wait_until_all_meet()

    def wait_until_all_meet(self):
        """Every node has a status from each node's present run, so there is a route each way between all."""
        def starts(node):
            nodes = self.expect(node.client(self.ada.token).get("/v1/cluster"), 200).json["nodes"]
            return frozenset((about["id"], about.get("since") if about["reached"] else None) for about in nodes)

        def all_agree():
            views = {starts(node) for node in self.nodes}
            return len(views) == 1 and sum(since is not None for _, since in views.pop()) == 3
        wait_until("all nodes have met", all_agree, interval=0.1)

    def make_users(self):
        first = self.nodes[0]
        self.ada, self.bob = first.signup("ada"), first.signup("bob")
        succeeds("admin", "ada", "--data", first.data)
        self.ada = first.login("ada")
        self.space = self.expect(self.ada.post("/v1/spaces", {"name": "Garden", "public": True}), 201).json["id"]
        self.assertLess(self.bob.post(f"/v1/spaces/{self.space}/join").status, 300)
        self.names = (f"channel-{n}" for n in itertools.count())

    def sampled_nodes(self, node):
        nodes = self.expect(node.client(self.ada.token).get("/v1/cluster/traffic"), 200).json["nodes"]
        return sum(bool(about["samples"]) for about in nodes)

    def check_features(self, one, other):
        for sender, receiver in ((one, other), (other, one)):
            self.check_subscription_and_typing(sender, receiver)
            self.check_call(self.nodes[sender], self.nodes[receiver])

    def check_typing(self, sender, receiver):
        channel = self.ada.post(f"/v1/spaces/{self.space}/channels", {"name": next(self.names)}).json["id"]
        with contextlib.closing(Socket(receiver.port, token=self.bob.token)) as listener:
            self.assertEqual(listener.ask(type="subscribe", source="presence?channels=" + channel)["type"], "ok")
            self.expect(sender.client(self.ada.token).post(f"/v1/channels/{channel}/typing"), 204)
            while "ada" not in str(listener.event(10)["data"]):
                pass

    def check_subscription_and_typing(self, sender, receiver):
        """Beep's client opens its stream at one node, and subscribes at another."""
        name = next(self.names).replace("-", "")
        with contextlib.closing(Beep(self.beep_ports[receiver])) as user:
            email = name + "@example.org"
            self.expect(user.send("POST", "/authentication/signup", email=email, username=name, firstName="A",
                                  lastName="L", password=PASSWORD), 201)
            self.expect(user.sign_in(email, PASSWORD), 200)
            server = self.expect(user.send("POST", "/servers", name=name, description="", visibility="public"), 201)
            channel = self.expect(user.post(f"/servers/{server.json['id']}/channels", {"name": "a", "type": 0}), 201)
            topic = f"channels/{channel.json['id']}/messages"
            user.listen()
            user.port = self.beep_ports[sender]
            user.listen(topic)
            # The typing sign takes the same route, so the subscription has arrived when it has.
            self.check_typing(self.nodes[sender], self.nodes[receiver])
            sent = self.expect(user.write(channel.json["id"], "hello"), 201).json
            self.assertEqual(user.events.hear(topic)["message"], sent)

    def check_call(self, guest, host):
        """Two users speak, exchange offers and leave, in a channel whose call the second node hosts."""
        space = self.expect(self.ada.post("/v1/spaces", {"name": next(self.names), "public": True}), 201).json["id"]
        self.assertLess(self.bob.post(f"/v1/spaces/{space}/join").status, 300)
        for node in (guest, host):  # a socket checks permissions in its node's own state
            self.expect(node.client(self.bob.token).get(f"/v1/spaces/{space}/channels"), 200)
        self.assertIsNotNone(channel_at(self, [guest, host], 1, space, self.ada, self.bob))
