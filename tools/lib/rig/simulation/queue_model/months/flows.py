"""Parents whose children end weeks apart. A parent must wait for all of them, and then find each one's result."""
import itertools
import random
from dataclasses import dataclass, field

from rig.simulation.queue_model.ledger import Json, require
from rig.simulation.queue_model.topic import Topic

GROUP = "/groups/g"


@dataclass
class Flow:
    parent_id: str
    running: set[int]  # its unfinished children
    results: dict[str, int | None] = field(default_factory=dict)  # by the child's id


class Flows:
    def __init__(self, parents: Topic, children: Topic, chance: random.Random) -> None:
        self.parents, self.children, self.chance = parents, children, chance
        self.open: dict[int, Flow] = {}  # by the parent's body
        self.finished_children: list[str] = []  # the ids of those whose parent has finished
        self._numbers = itertools.count()
        for topic in parents, children:
            topic.call("PUT", "", {"partitions": topic.partitions})
            topic.call("PUT", GROUP, {})

    def begin(self) -> None:
        self.resume()
        number, count = next(self._numbers), self.chance.randint(2, 4)
        self.parents.call("POST", "/messages", {"messages": [{"body": number}]})
        job, = self.parents.call("POST", GROUP + "/receive", {"wait_ms": 5000})["messages"]
        children = [{"topic": self.children.name, "body": [number, index]} for index in range(count)]
        self.parents.call("POST", GROUP + "/fork", {"receipt": job["receipt"], "children": children})
        self.open[number] = Flow(job["id"], set(range(count)))

    def work(self, count: int) -> None:
        """Finishes up to so many children, with or without a result."""
        for _ in range(min(count, sum(len(flow.running) for flow in self.open.values()))):
            jobs = self.children.call("POST", GROUP + "/receive", {"wait_ms": 5000})["messages"]
            require(jobs, "lost", "a child that has not run is gone")
            (number, index), result = jobs[0]["body"], self.chance.choice((None, self.chance.randrange(1000)))
            ack = {"receipt": jobs[0]["receipt"]} | ({} if result is None else {"result": result})
            self.children.call("POST", GROUP + "/ack", {"acks": [ack]})
            self.open[number].running.remove(index)
            self.open[number].results[jobs[0]["id"]] = result

    def resume(self) -> None:
        """Finishes the parents whose children have all ended."""
        while any(not flow.running for flow in self.open.values()):
            jobs = self.parents.call("POST", GROUP + "/receive", {"wait_ms": 5000})["messages"]
            require(jobs, "lost", "a parent does not return")
            flow = self.open.pop(jobs[0]["body"])
            require(not flow.running, "early", f"a parent returns with {jobs[0]['children']}")
            self._check_results(flow)
            self.parents.call("POST", GROUP + "/ack", {"receipts": [jobs[0]["receipt"]]})
            self.finished_children += flow.results
            self.parents.figures["long flows"] += 1

    def _check_results(self, flow: Flow) -> None:
        for child, result in flow.results.items():
            shown: Json = self.children.request("GET", f"{GROUP}/jobs/{child}").json
            require((shown.get("parent", {}).get("id"), shown.get("result")) == (flow.parent_id, result), "result",
                    f"the parent {flow.parent_id} reads {shown}, not {result}")

    def audit(self) -> None:
        for flow in self.open.values():
            self._check_results(flow)
            state = self.parents.request("GET", f"{GROUP}/jobs/{flow.parent_id}").json.get("state")
            require(state == "waiting" or not flow.running, "early", f"the parent {flow.parent_id} is {state}")

    def check_nothing_is_left(self) -> None:
        for topic in self.parents, self.children:
            shown = topic.call("GET", "")
            require(not shown["messages"] and not shown.get("result_bytes"), "kept", f"the topic shows {shown}")
        for child in self.finished_children:
            require(self.children.request("GET", f"{GROUP}/jobs/{child}").status == 404, "kept", f"the child {child}")
