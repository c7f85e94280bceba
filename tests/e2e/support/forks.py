"""A topic whose group "g" exists, as a fork needs it, with the requests of a job that forks."""
from typing import Any

from harness.client import expect
from topics import Topic


class ForkTopic(Topic):
    def __init__(self, owner: Any, name: str = "", /, **settings: Any) -> None:
        super().__init__(owner, name, **settings)
        self.group = self.path + "/groups/g"
        expect(owner.put(self.group, {}), 201)

    def begin(self, **fields: Any) -> Any:
        """Publishes a job, and returns its delivery."""
        self.add("parent", **fields)
        return self.take()

    def add(self, body: Any, **fields: Any) -> None:
        """Unlike in `publish`, `key` is the message's."""
        expect(self.owner.post(self.path + "/messages", {"messages": [{"body": body, **fields}]}), 201)

    def receive(self, group: str = "g", **body: Any) -> Any:
        """A receive with `max` waits, because children arrive after the fork's response."""
        return super().receive(group, **({"wait_ms": 25_000} if "max" in body else {}) | body)

    def children(self, count: int = 1, **fields: Any) -> list[Any]:
        return [{"topic": self.name, "body": number, **fields} for number in range(count)]

    def try_fork(self, job: Any, children: list[Any], by: Any = None, **fields: Any) -> Any:
        return (by or self.owner).post(self.group + "/fork",
                                       {"receipt": job["receipt"], "children": children, **fields})

    def fork(self, job: Any, children: list[Any], result: str = "ok", **options: Any) -> Any:
        assert expect(self.try_fork(job, children, **options), 200) == {"results": [result]}
        return job

    def state(self, job: Any) -> Any:
        return self.get(f"/groups/g/jobs/{job['id']}")


def states(parent: Any) -> list[str]:
    return [child["state"] for child in parent["children"]]
