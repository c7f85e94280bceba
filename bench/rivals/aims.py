"""What belfry aims at, in figures of one run. An aim has parts, and is as near as the farthest of them."""
import collections

AT_LEAST, AT_MOST = "at least", "at most"
FEW, MANY = " @ 10000", " @ 10000000"
# what: belfry's figure. over: what it is divided by: a rival's figure of the same name, another of belfry's, or nothing.
Part = collections.namedtuple("Part", "what over sense wanted")
QUEUE_RATES = ["publish by 1, a second", "publish by 100, a second", "receive by 100, a second"]

AIMS = {
    "GET of a reminder": [Part("GET, a CPU-second", "nginx", AT_LEAST, 1)],
    "the same through a node that must ask": [Part("GET through another node, a CPU-second", "nginx", AT_LEAST, 3)],
    "durable write": [Part("write, a second", "etcd", AT_LEAST, 5), Part("write at 500/s, p99 ms", "etcd", AT_MOST, 1)],
    "publish and receive": [Part(what, rival, AT_LEAST, times) for rival, times in (("rabbitmq", 5), ("nats-sync", 1)) for what in QUEUE_RATES],
    "a message's way": [Part("a message's way, p50 ms", "rabbitmq", AT_MOST, 1), Part("a message's way, p99 ms", "rabbitmq", AT_MOST, 1),
                        Part("a message's way, p99 ms", "nats", AT_MOST, 2)],
    "failover": [Part("pause after kill -9, ms", None, AT_MOST, 250)],
    "sign-up": [Part("sign-up, a second", "raw Argon2id, a second", AT_LEAST, 0.95)],
    "idle socket": [Part("idle socket, KiB", None, AT_MOST, 4), Part("idle sockets on one node", None, AT_LEAST, 100_000)],
    "10 M against 10 k records": [Part("GET p99 ms, by records" + MANY, "GET p99 ms, by records" + FEW, AT_MOST, 1.3),
                                  Part("writes a second, by records" + MANY, "writes a second, by records" + FEW, AT_LEAST, 0.8)],
    "disk": [Part("write, bytes to disk a byte", None, AT_MOST, 20), Part("publish by 1, bytes to disk a byte", None, AT_MOST, 20),
             Part("a message's way, bytes to disk a byte", None, AT_MOST, 60), Part("a message's way, syncs a node", None, AT_MOST, 1)],
}


def seen(part, median):
    """The part's figure, or None if this run lacks something for it. median(what, kind) gives a figure or None."""
    own = median(part.what, "belfry")
    other = 1 if part.over is None else median(part.what, part.over) or median(part.over, "belfry")
    return own / other if own and other else None


def nearness(part, figure):
    """1 or more: met."""
    return figure / part.wanted if part.sense == AT_LEAST else part.wanted / figure
