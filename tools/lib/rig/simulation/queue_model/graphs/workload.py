"""Runs the flows of a random graph in rounds, with workers that keep the guide's rules, and producers that wait."""
import random
import time
from collections import Counter
from dataclasses import dataclass

from rig.simulation import world
from rig.simulation.queue_model.graphs.plan import Graph, Station, draw_graph
from rig.simulation.queue_model.ledger import Json, require
from rig.simulation.queue_model.topic import Topic

KIND = "graphs"
GROUP = "/groups/g"
ROUND_S, STUCK_S, HOUR_MS = 0.2, 30, 3_600_000


@dataclass(eq=False)
class Held:
    """A job in a worker."""
    delivery: Json
    due_at: float
    waits_for_room: bool = False  # it takes no slot then


class Flows:
    def __init__(self, graph: Graph, model: Topic, chance: random.Random) -> None:
        self.graph, self.chance, self.figures = graph, chance, model.figures
        self.topics = dict[str, Topic]()
        self.held = {station.name: list[Held]() for station in graph.stations}
        self.unpublished, self.steps = list(graph.flows), set(graph.steps())
        self.unfinished = Counter[tuple[str, str]]()  # by topic and tenant
        self.progress_at = time.monotonic()
        for station in graph.stations:
            print(station)
            topic = self.topics[station.name] = Topic(model.lab, model.token, station.name, model.partitions,
                                                      model.figures)
            topic.clients = model.clients
            topic.create({"visibility_ms": HOUR_MS, **station.settings})
            topic.call("PUT", GROUP, {})

    def run(self) -> None:
        while self.steps:
            self._publish()
            for station in self.graph.stations:
                self._receive(station)
            due = [(station, held) for station in self.graph.stations for held in self.held[station.name]
                   if held.due_at <= time.monotonic()]
            for station, held in self.chance.sample(due, len(due)):  # so fast that no child arrives in between
                self._work(station, held)
            self._check_limits()
            waiting = [held.delivery["body"]["name"] for jobs in self.held.values() for held in jobs]
            require(time.monotonic() < self.progress_at + STUCK_S, "stuck", f"{waiting} wait for room")
            time.sleep(ROUND_S)
        for topic in self.topics.values():
            topic.call("DELETE", "")

    def _publish(self) -> None:
        full = set[tuple[str, str]]()
        for flow in list(self.unpublished):
            if (place := (flow["topic"], flow["tenant"])) in full:
                continue
            message = {"body": flow["body"], "tenant": flow["tenant"]}
            response = self.topics[flow["topic"]].request("POST", "/messages", {"messages": [message]})
            require(response.status in (201, 409), "failed", f"a publish: {response.text}")
            if response.status == 409:
                full.add(place)
            else:
                self.unpublished.remove(flow)
                self.unfinished[place] += 1

    def _receive(self, station: Station) -> None:
        if free := max(0, station.slots - sum(not held.waits_for_room for held in self.held[station.name])):
            for delivery in self.topics[station.name].call("POST", GROUP + "/receive", {"max": free})["messages"]:
                name, step = delivery["body"]["name"], delivery.get("step", 0)
                require((name, step) in self.steps, "duplicated", f"step {step} of {name} runs again")
                require(all(child["state"] == "done" for child in delivery.get("children", [])), "slot",
                        f"{name} returns with {delivery.get('children')}")
                self.held[station.name].append(Held(delivery, time.monotonic() + self.chance.choice((0, 0, 0, 0.3))))

    def _work(self, station: Station, held: Held) -> None:
        topic, job = self.topics[station.name], held.delivery
        name, step, steps = job["body"]["name"], job.get("step", 0), job["body"]["steps"]
        if step == len(steps):
            response = topic.request("POST", GROUP + "/ack", {"receipts": [job["receipt"]]})
            self.unfinished[station.name, job["tenant"]] -= 1
        else:
            response = topic.request("POST", GROUP + "/fork", {"receipt": job["receipt"], "children": steps[step]})
            if response.status == 409:
                self.figures["forks that have waited"] += not held.waits_for_room
                held.waits_for_room, held.due_at = True, time.monotonic() + self.chance.random() * 2 * ROUND_S
                return
            require(response.status != 422, "refused", f"{name} fits alone, but: {response.text}")
            self.unfinished.update((child["topic"], child["tenant"]) for child in steps[step])
        require(response.json == {"results": ["ok"]}, "failed", f"step {step} of {name}: {response.text}")
        print(f"{world.timestamp()} {name} in {station.name}, step {step} of {len(steps)}")
        self.held[station.name].remove(held)
        self.steps.remove((name, step))
        self.progress_at = time.monotonic()

    def _check_limits(self) -> None:
        for station in self.graph.stations:
            counts = [count for (topic, _), count in self.unfinished.items() if topic == station.name]
            shared = sum(counts) if self.topics[station.name].partitions == 1 else 0
            for limit, value in station.settings.items():
                count = shared if limit == "max_messages" else max(counts, default=0)
                require(count <= 2 * value, "limit", f"{station.name} has {count} jobs, with {limit} {value}")
                self.figures["rounds above a limit"] += count > value


def run_graph(topic: Topic, chance: random.Random) -> None:
    graph = draw_graph(chance, topic.name, chance.randint(10, 30))
    Flows(graph, topic, chance).run()
    topic.figures["flows"] += len(graph.flows)
