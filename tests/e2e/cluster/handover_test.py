"""A node whose readers are busy hands long queries to other holders of the data, and clients see no difference.

The tests make a node busy by holding its reader thread back (tests/hooks/hold.c).
"""
import contextlib
import itertools
import json
import socket
import struct
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from harness import Cluster, wait
from harness.cli import operate
from harness.hooks import settle
from harness.records import partition_of

pytestmark = pytest.mark.needs("time")
numbers = itertools.count()


def by_node(node, name):
    """The values of a metric by node id, with the node's own first."""
    return {labels["node"]: value for labels, value in node.metrics().samples("belfry_query_balance_" + name)}


def own(node, name):
    return next(iter(by_node(node, name).values()))


def at_peers(node, name):
    return sum(list(by_node(node, name).values())[1:])


def id_of(node):
    return next(iter(by_node(node, "sent_total")))


def texts(response):
    assert response.status == 200, response.text
    return [item["text"] for item in response.json["items"]]


@contextlib.contextmanager
def held(thread, *nodes):
    files = [Path(node.dir, thread) for node in nodes]
    for file in files:
        file.touch()
    try:
        yield
    finally:
        for file in files:
            file.unlink()


class User:
    """Has a community with one channel, and one message that `search` finds."""

    def __init__(self, node, public=False):
        self.name = f"user{next(numbers)}"
        self.client = node.signup(self.name)
        self.space = self.client.post("/v1/spaces", {"name": self.name, "public": public}).json["id"]
        channel = self.client.post(f"/v1/spaces/{self.space}/channels", {"name": "general"}).json["id"]
        self.channel, self.text = f"/v1/channels/{channel}", f"zebra of {self.name}"
        self.search = self.channel + "/search?q=zebra"
        self.send(self.text)

    def send(self, text, sender=None):
        assert (sender or self).client.post(self.channel + "/messages", {"text": text}).status == 201


def member_of(owner, node):
    """A new member of the owner's community, whose account, with its blocks, lies in the other partition."""
    member = next(user for user in (User(node) for _ in range(100))
                  if partition_of(user.client.user["id"]) != partition_of(owner.space))
    assert member.client.post(f"/v1/spaces/{owner.space}/join", {}).status < 300
    return member


class Site:
    def __init__(self, cluster, pool):
        self.cluster, self.pool = cluster, pool
        self.enter_at(cluster.nodes[0])
        self.user = User(self.entry)

    def enter_at(self, node):
        self.entry, self.peers = node, [other for other in self.cluster.nodes if other is not node]

    def begin(self, user, path, node=None):
        def get():
            with contextlib.closing((node or self.entry).client(user.client.token)) as client:
                return client.get(path)
        return self.pool.submit(get)

    @contextlib.contextmanager
    def busy(self, node=None, queries=4):
        """Yields the searches that wait for the node's reader. They are local reads, which are never handed over."""
        node = node or self.entry
        wait("the reader is idle", lambda: own(node, "reported_queue") == 0)
        with held("readers", node):
            waiting = [self.begin(self.user, self.user.search + "&consistency=local", node) for _ in range(queries)]
            wait("the searches wait", lambda: own(node, "reported_queue") == queries)
            yield waiting

    def hand_over(self, begin):
        """Begins requests until one goes to a peer, and returns it. A policy may also choose the busy node itself."""
        def attempt():
            queued, sent = own(self.entry, "reported_queue"), at_peers(self.entry, "sent_total")
            request = begin()
            wait("the query is placed",
                 lambda: own(self.entry, "reported_queue") > queued or at_peers(self.entry, "sent_total") > sent)
            return at_peers(self.entry, "sent_total") > sent and request
        return wait("a query is handed over", attempt, interval=0.1)

    def search(self, user=None, path=None):
        user = user or self.user
        return self.hand_over(lambda: self.begin(user, path or user.search))

    def target(self):
        """The peer that has the one query in flight, or had it before it timed out."""
        return wait("a peer has the query", lambda: [peer for peer in self.peers if own(peer, "reported_queue")])[0]


@contextlib.contextmanager
def started(count=3, policy="least_connections"):
    flags = ("--workers", "1", "--partitions", "2", "--balance", policy)
    with ThreadPoolExecutor(100) as pool, Cluster(count, *flags, start=False) as cluster:
        for node in cluster.nodes:
            node.prefix = ["env", f"HOLD={node.dir}", f"STALL_STATE={node.dir}/writer", "BELFRY_QUEUE_TARGET_MS=60000"]
        cluster.start()
        yield Site(cluster, pool)


@pytest.fixture(scope="module")
def shared():
    with started() as site:
        yield site


@pytest.fixture
def site(shared):
    """With all nodes running and idle, and a leadership each, so that leaders stay."""
    shared.cluster.start()
    shared.enter_at(shared.cluster.nodes[0])
    wait("the leaders are spread", lambda: shared.cluster.wait_led(3) == [1, 1, 1])
    wait("all nodes take queries", lambda: list(by_node(shared.entry, "reported_queue").values()) == [0, 0, 0] and
         1 not in by_node(shared.entry, "breaker").values())
    return shared


def test_an_idle_node_keeps_its_queries_and_a_busy_one_its_cheap_and_local_reads(site):
    user, here = site.user, id_of(site.entry)
    with site.busy() as local_reads:
        assert user.client.get(user.channel).headers["X-Belfry-Node"] == here
    assert {read.result().headers["X-Belfry-Node"] for read in local_reads} == {here}
    assert {user.client.get(user.search).headers["X-Belfry-Node"] for _ in range(10)} == {here}


def test_a_peer_gives_the_same_responses_and_refusals(site):
    user, stranger = User(site.entry), User(site.entry)
    user.send("another zebra")
    user.client.post("/v1/users/me/posts", {"text": "hello"})
    user.client.post("/v1/reminders", {"title": "feed the zebra"})
    settle(site.cluster)
    cursor = user.client.get(user.search + "&limit=1").json["next_cursor"]
    paths = [user.search + "&limit=1", f"{user.search}&cursor={cursor}", f"/v1/spaces/{user.space}/search?q=zebra",
             "/v1/timeline", "/v1/direct", "/v1/reminders?q=zebra&sort=due", user.search + "&cursor=AAAA"]
    expected = {(who, path): who.client.get(path) for who in (user, stranger) for path in paths}
    assert [expected[user, path].status for path in paths[:-1]] == [200] * (len(paths) - 1)
    assert expected[stranger, paths[0]].status == 404
    peers = set(map(id_of, site.peers))
    served = sum(at_peers(peer, "served_total") for peer in site.peers)
    with site.busy():
        for (who, path), local in expected.items():
            remote = site.search(who, path).result()
            assert remote.headers["X-Belfry-Node"] in peers
            assert (remote.status, remote.json | {"request_id": 0}) == (local.status, local.json | {"request_id": 0})
    assert sum(at_peers(peer, "served_total") for peer in site.peers) >= served + len(expected)


def test_a_large_reply_is_made_at_the_entry_node(site):
    user = User(site.entry)
    for _ in range(5):
        user.client.post("/v1/reminders", {"title": "zebra", "content": "x" * 60000})
    with site.busy():
        search = site.search(user, "/v1/reminders?q=zebra&sort=due")
    assert len(search.result().json["items"]) == 5
    assert search.result().headers["X-Belfry-Node"] == id_of(site.entry)


@pytest.mark.real_time("it resets a connection by SO_LINGER")
def test_a_peer_drops_the_query_of_a_client_that_has_left(site):
    def begin():
        sock = sockets.enter_context(socket.create_connection(("127.0.0.1", site.entry.port)))
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        sock.sendall(f"GET {site.user.search} HTTP/1.1\r\nHost: localhost\r\n"
                     f"Authorization: Bearer {site.user.client.token}\r\n\r\n".encode())
        return sock
    served = sum(at_peers(peer, "served_total") for peer in site.peers)
    with held("readers", *site.peers), site.busy():
        with contextlib.ExitStack() as sockets:
            site.hand_over(begin)
        wait("the query is given up", lambda: at_peers(site.entry, "outstanding") == 0)
        settle(site.cluster)
    wait("the peers are idle", lambda: not any(own(peer, "reported_queue") for peer in site.peers))
    assert sum(at_peers(peer, "served_total") for peer in site.peers) == served


@pytest.mark.parametrize("policy", [pytest.param("round_robin", marks=pytest.mark.soak), "weighted_response_time"])
def test_each_policy_uses_all_peers(policy):
    with started(policy=policy) as site, site.busy():
        unused = set(map(id_of, site.peers))
        wait("all peers have served", lambda: unused.discard(site.search().result().headers["X-Belfry-Node"]) or
             not unused)


def test_a_lagging_peer_shows_neither_old_messages_nor_those_of_a_user_who_was_just_blocked(site):
    author = User(site.entry, public=True)
    reader = member_of(author, site.entry)
    lagging, entry, full = (site.cluster.nodes[site.cluster.leader(partition)] for partition in range(3))
    site.enter_at(entry)

    def search_after(user, method, path, body=None):
        settle(site.cluster)
        with held("writer", lagging), held("queue", full):
            assert entry.client(user.client.token).request(method, path, body).status < 300
            with site.busy():
                search = site.search(reader, author.search)
                wait("the query has returned", lambda: at_peers(entry, "outstanding") == 0)
            return texts(search.result())
    senders = [member_of(author, entry) for _ in range(2)]
    for sender in senders:  # a block may also write to the community's partition, depending on the users' ids
        author.send("zebra", sender)
        assert search_after(reader, "PUT", f"/v1/users/{sender.name}/block") == [author.text]
    assert search_after(author, "POST", author.channel + "/messages", {"text": "zebra"}) == ["zebra", author.text]


def test_slow_peers_cost_no_request_and_are_used_again(site):
    failed = at_peers(site.entry, "failed_total")
    with held("readers", *site.peers):
        with site.busy():
            search = site.search()
        assert texts(search.result()) == [site.user.text]
        assert at_peers(site.entry, "failed_total") > failed
    with site.busy():
        assert texts(site.search().result()) == [site.user.text]


def test_a_late_reply_counts(site):
    with site.busy():
        with held("readers", *site.peers):
            search = site.search()
            wait("the query has returned", lambda: at_peers(site.entry, "outstanding") == 0)
        assert texts(search.result()) == [site.user.text]


def test_overloaded_peers_cost_no_request(site):
    with held("queue", *site.peers):
        with site.busy():
            search = site.search()
        assert texts(search.result()) == [site.user.text]


def test_a_query_is_refused_only_if_no_node_has_room(site):
    with site.busy(), held("queue", site.entry):
        wait("a peer serves", lambda: site.user.client.get(site.user.search).status == 200, interval=0.1)
        with held("queue", *site.peers):
            refused = site.user.client.get(site.user.search)
    assert (refused.status, refused.code) == (503, "overloaded") and refused.headers["Retry-After"]


def test_a_query_whose_peer_dies_waits_for_room():
    with started() as site:
        with held("readers", *site.peers), site.busy():
            search = site.search()
            with held("queue", *site.cluster.nodes):
                site.target().kill()
                wait("the query has returned", lambda: at_peers(site.entry, "outstanding") == 0)
        assert texts(search.result()) == [site.user.text]


def test_a_peer_that_is_as_busy_gets_nothing(site):
    busy_peer, idle_peer = site.peers
    with site.busy(busy_peer, 24), site.busy():
        wait("its report has come", lambda: by_node(site.entry, "reported_queue").get(id_of(busy_peer)) == 24)
        assert {site.search().result().headers["X-Belfry-Node"] for _ in range(4)} == {id_of(idle_peer)}


@pytest.mark.soak
def test_a_reply_for_the_node_before_its_restart_reaches_no_other_user():
    with started() as site, contextlib.ExitStack() as stack:
        other = User(site.entry)
        with held("readers", *site.peers):
            with site.busy():
                for _ in range(4):
                    site.search()
                site.entry.kill()
            site.cluster.start()
            wait("the node serves", lambda: site.begin(other, other.search).result().status == 200)
            stack.enter_context(site.busy())
            searches = [site.search(other) for _ in range(4)]
            wait("both peers have them", lambda: at_peers(site.entry, "outstanding") == 0)
        assert [texts(search.result()) for search in searches] == [[other.text]] * 4


@pytest.mark.soak
def test_in_a_sharded_cluster_a_busy_leader_hands_over_to_its_followers():
    with started(count=6) as site:
        def settled_layout():
            page = json.loads(operate(site.entry, "nodes", "-o", "json"))
            voters = [set(partition["voters"]) for partition in page["partitions"]]
            return page["settled"] and not voters[1] & voters[2] and voters
        voters = wait("the partitions are on different nodes", settled_layout, 90, 0.2)
        author = User(site.entry, public=True)
        reader = member_of(author, site.entry)
        site.user, holders = author, voters[partition_of(author.space)]
        outsider = next(node for node in site.cluster.nodes if id_of(node) not in holders)
        site.enter_at(site.cluster.nodes[site.cluster.leader(partition_of(author.space))])
        with site.busy():
            for method, expected in [("PUT", []), ("DELETE", [author.text])] * 2:
                assert reader.client.request(method, f"/v1/users/{author.name}/block").status < 300
                assert texts(site.hand_over(lambda: site.begin(reader, author.search, outsider)).result()) == expected
        assert {node for node, sent in by_node(site.entry, "sent_total").items() if sent} <= holders
