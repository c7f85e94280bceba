"""What online users do: their actions, and the requests that their consoles and workers add."""
import asyncio
import contextlib
import itertools
import json
import random
import time
from collections.abc import AsyncIterator, Coroutine
from typing import Any

from core import Failed
from core.requests import VALUE, Request, post
from scale.clients import Connections, Socket
from scale.population import GROUP, TOPIC, Account, Community, Population
from scale.works import TEXT

WORKERS = 48  # long polls on the topic
SATURATING_WORKERS = 16  # for each node; fewer would not keep up with a closed loop, whose responses are slow
DRAIN_S, POLL_S = 60, 0.02
LISTS = ("/v1/unread?limit=200", "/v1/direct?sort=last_message&limit=200")


def zipf(count: int, exponent: float) -> list[float]:
    """Cumulative weights. With the exponent 0 they are even."""
    return list(itertools.accumulate(rank ** -exponent for rank in range(1, count + 1)))


class Crowd:
    def __init__(self, population: Population, has_baselines: bool) -> None:
        self.recount_query = "?baseline=true" if has_baselines else ""
        self.population = population
        self.nodes = {port: Connections(port) for port in population.ports}
        self.workers = self.actions = self.requests = self.events_due = self.jobs_due = 0
        self.errors: list[BaseException] = []
        self.pending: set[asyncio.Task[None]] = set()
        self.lasting: set[asyncio.Task[None]] = set()
        # In per cent. A message is posted in a community; the other actions are those of an account.
        self.mix = {None: 25, self.message_directly: 5, self.read_channel: 15, self.mark_read: 10, self.load_lists: 5,
                    self.create_reminder: 10, self.list_reminders: 20, self.publish: 10}

    def _start(self, work: Coroutine[Any, Any, None], tasks: set[asyncio.Task[None]]) -> None:
        def finish(task: asyncio.Task[None]) -> None:
            tasks.remove(task)
            if not task.cancelled() and (error := task.exception()):
                self.errors.append(error)
        tasks.add(task := asyncio.create_task(work))
        task.add_done_callback(finish)

    async def _send(self, port: int, request: Request) -> Any:
        self.requests += 1
        return await self.nodes[port].send(request)

    async def _call(self, account: Account, method: str, path: str, **body: str) -> Any:
        content = json.dumps(body).encode() if body else b""
        return await self._send(account.port, Request(method, path, account.token, content))

    # ---- actions ----

    async def post_message(self, community: Community, author: Account, channel: str) -> None:
        self.events_due += len(community.online)
        message = await self._call(author, "POST", f"/v1/channels/{channel}/messages", text=TEXT)
        self.population.newest[channel] = message["id"]

    async def message_directly(self, account: Account, _: str) -> None:
        await self._call(account, "POST", f"/v1/channels/{account.conversation}/messages", text=TEXT)

    async def read_channel(self, account: Account, channel: str) -> None:
        await self._call(account, "GET", f"/v1/channels/{channel}/messages?limit=50")

    async def mark_read(self, account: Account, channel: str) -> None:
        await self._call(account, "PUT", f"/v1/channels/{channel}/read", message=self.population.newest[channel])

    async def load_lists(self, account: Account, _: str) -> None:
        await asyncio.gather(*(self._call(account, "GET", path) for path in LISTS))

    async def create_reminder(self, account: Account, _: str) -> None:
        await self._call(account, "POST", "/v1/reminders", title=VALUE)

    async def list_reminders(self, account: Account, _: str) -> None:
        await self._call(account, "GET", "/v1/reminders?limit=50")

    async def publish(self, account: Account, _: str) -> None:
        self.jobs_due += 1
        request = post(TOPIC + "/messages", self.population.owner, {"messages": [{"body": VALUE}]})
        await self._send(account.port, request)

    # ---- what waits for them ----

    async def _recount(self, account: Account, channel: str) -> None:
        await self._call(account, "GET", f"/v1/channels/{channel}/read" + self.recount_query)

    async def _console(self, account: Account, socket: Socket) -> None:
        """It has been open for a while, so it knows its channels, and asks only when a read mark moves."""
        try:
            while True:
                frame = await socket.receive()
                event, data = frame["event"], frame.get("data")
                is_message = event == "message.created"
                if not is_message and (frame["source"] != "events" or event.startswith("stream.")):
                    continue
                self.events_due -= is_message and data["channel"] != account.conversation
                if event == "channel.read" or is_message and data["author"] == account.name:
                    self._start(self._recount(account, data["channel"]), self.pending)
        finally:
            socket.close()

    async def _worker(self, port: int) -> None:
        ack: dict[str, list[str]] = {}
        while True:
            request = post(GROUP + "/receive", self.population.owner, {"max": 1, "wait_ms": 30_000, **ack})
            jobs = (await self._send(port, request))["messages"]
            self.jobs_due -= len(jobs)
            ack = {"ack": [job["receipt"] for job in jobs]} if jobs else {}

    async def connect(self) -> None:
        for account in self.population.online:
            socket = await Socket.follow(account.port, account.token, [*account.channels, account.conversation])
            self._start(self._console(account, socket), self.lasting)
        self._start_workers(WORKERS)

    def _start_workers(self, total: int) -> None:
        for port in itertools.islice(itertools.cycle(self.nodes), self.workers, total):
            self._start(self._worker(port), self.lasting)
            self.workers += 1

    async def close(self) -> None:
        for task in (tasks := self.lasting | self.pending):
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        for node in self.nodes.values():
            node.close()

    # ---- the load ----

    async def act(self, count: int, rate: int, skew: float) -> None:
        """An open loop, with the same actions at each call. Returns when all events and jobs have arrived."""
        chance, began, online = random.Random(1), time.monotonic(), self.population.online
        communities = [community for community in self.population.communities if community.online]
        chance.shuffle(communities)
        drawn = zip(chance.choices(list(self.mix), list(self.mix.values()), k=count),
                    chance.choices(online, cum_weights=zipf(len(online), skew), k=count),
                    chance.choices(communities, cum_weights=zipf(len(communities), skew), k=count))
        for number, (action, account, community) in enumerate(drawn):
            await asyncio.sleep(began + number / rate - time.monotonic())
            self._start(action(account, chance.choice(account.channels)) if action else
                        self.post_message(community, chance.choice(community.online),
                                          chance.choice(community.channels)), self.pending)
        await self._drain()

    @contextlib.asynccontextmanager
    async def saturating(self, in_flight: int, only_posts: bool) -> AsyncIterator[None]:
        """A closed loop during the block, with so many actions at each node. `actions` counts those that have ended.
        The block ends when all events and jobs have arrived."""
        chance, is_running = random.Random(self.actions), True
        actions, weights = list(self.mix), list(itertools.accumulate(self.mix.values()))
        communities = {channel: own for own in self.population.communities for channel in own.channels}

        async def repeat(accounts: list[Account]) -> None:
            while is_running:
                if self.jobs_due > self.workers:  # a growing backlog would be work that the rate leaves out
                    await asyncio.sleep(POLL_S)
                    continue
                action = None if only_posts else chance.choices(actions, cum_weights=weights)[0]
                account = chance.choice(accounts)
                channel = chance.choice(account.channels)
                await (action(account, channel) if action else
                       self.post_message(communities[channel], account, channel))
                self.actions += 1
        self._start_workers(SATURATING_WORKERS * len(self.nodes))
        for port in self.nodes:
            accounts = [account for account in self.population.online if account.port == port]
            for _ in range(in_flight if accounts else 0):
                self._start(repeat(accounts), self.pending)
        try:
            yield
        finally:
            is_running = False
        await self._drain()

    async def _drain(self) -> None:
        deadline = time.monotonic() + DRAIN_S
        while (self.pending or self.events_due or self.jobs_due) and not self.errors:
            if time.monotonic() > deadline:
                raise Failed(f"{len(self.pending)} actions, {self.events_due} events and {self.jobs_due} jobs are "
                             f"outstanding after {DRAIN_S} s")
            await asyncio.sleep(POLL_S)
        if self.errors:
            raise Failed(repr(self.errors[0]))
