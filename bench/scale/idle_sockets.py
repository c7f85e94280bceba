"""The row `idle_sockets`: what a message that nobody hears costs beside idle listeners, and what those cost alone."""
import asyncio
import contextlib
import itertools
import math
from collections.abc import AsyncIterator, Sequence

from core import Failed, sizes
from core.belfry import CHECKPOINT_S
from core.requests import post, send, sign_up
from core.trial import Figures, Trial
from harness import Node
from harness.gateway import GatewayNode
from scale.clients import Connections, Socket
from scale.users import metered
from scale.works import TEXT

CHANNELS, SOCKETS_PER_ACCOUNT = 50, 25
WRITERS = 16
MESSAGES_PER_SECOND = 100  # of --seconds; they are posted one after the other, without a pause

Owner = tuple[str, list[str]]  # a token, and the channels of that account's community


def create_owners(port: int, count: int) -> list[Owner]:
    tokens = [session["access_token"] for session in send([port], [sign_up(f"user{n}") for n in range(count)])]
    spaces = send([port], [post("/v1/spaces", token, {"name": "Quiet"}) for token in tokens])
    channels = iter(send([port], [post(f"/v1/spaces/{space['id']}/channels", token, {"name": f"c{number}"})
                                  for token, space in zip(tokens, spaces) for number in range(CHANNELS)]))
    return [(token, [next(channels)["id"] for _ in range(CHANNELS)]) for token in tokens]


@contextlib.asynccontextmanager
async def listening(node: Node, owners: Sequence[Owner], count: int) -> AsyncIterator[None]:
    async def answer_pings(socket: Socket) -> None:
        while (await socket.receive()).get("event") != "stream.end":
            pass
    with contextlib.ExitStack() as stack:
        tasks = []
        for token, channels in itertools.islice(itertools.cycle(owners), count):
            socket = stack.enter_context(contextlib.closing(await Socket.follow(node.port, token, channels)))
            tasks.append(asyncio.create_task(answer_pings(socket)))
            stack.callback(tasks[-1].cancel)
        await asyncio.sleep(CHECKPOINT_S)
        yield
        if any(task.done() for task in tasks):
            raise Failed("an idle socket has ended")


async def measure(trial: Trial, gateway: GatewayNode, owners: Sequence[Owner]) -> dict[str, float]:
    holder, count, messages = gateway.storage, trial.options.idle_sockets, MESSAGES_PER_SECOND * trial.seconds
    pids = [node.process.pid for node in (holder, gateway) if node.process]
    requests = [post(f"/v1/channels/{channels[number]}/messages", token, {"text": TEXT})
                for number in range(CHANNELS) for token, channels in owners[:WRITERS]]

    async def post_messages() -> None:
        with contextlib.closing(Connections(holder.port)) as connections:
            for request in itertools.islice(itertools.cycle(requests), messages):
                await connections.send(request)

    async def message_us() -> float:
        return 1e6 * sum((await metered(pids, post_messages())).cpu) / messages

    await post_messages()  # a channel's first message costs more
    await asyncio.sleep(CHECKPOINT_S)
    idle, alone = await metered(pids, asyncio.sleep(trial.seconds / 4)), await message_us()
    figures = {"chat message without sockets: CPU, µs": alone}
    for place, node in ("its node", holder), ("a gateway", gateway):
        before_kib = node.anonymous_kib()
        async with listening(node, owners[WRITERS:], count):
            name, beside = f"chat message beside {count:,} sockets at {place}: CPU", await message_us()
            figures |= {name + ", µs": beside, name + " over that without": beside / alone}
            if node is gateway:
                upkeep = await metered(pids, asyncio.sleep(trial.seconds))
                figures[sizes.SOCKET_CPU] = 1e6 * max(0, sum(upkeep.beyond(idle))) / upkeep.seconds / count
                figures[sizes.SOCKET_MEMORY] = (node.anonymous_kib() - before_kib) / count
    return figures


def idle_sockets(trial: Trial) -> Figures:
    with contextlib.closing(GatewayNode("--limits", "off", *trial.options.flags, binary=trial.system.binary)) as node:
        node.start()
        owners = create_owners(node.storage.port, WRITERS + math.ceil(trial.options.idle_sockets / SOCKETS_PER_ACCOUNT))
        yield from asyncio.run(measure(trial, node, owners)).items()
