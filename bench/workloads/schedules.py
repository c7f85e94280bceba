"""What a topic's last schedules cost to create, beside its first ones."""
import json

from core.flags import AddFlag, positive
from core.requests import Request, send
from core.trial import Figures, Row, Trial

TOPIC = "/v1/topics/scheduled"
SCHEDULE = json.dumps({"every_ms": 24 * 3600 * 1000, "message": {"body": "report"}}).encode()


def add_flags(add: AddFlag) -> None:
    add("--schedules", type=positive, default=10_000, metavar="N",
        help="of the topic; the first and the last tenth are measured (%(default)s)")


def schedules(trial: Trial) -> Figures:
    count = trial.options.schedules
    tenth = max(count // 10, 1)
    with trial.started(trial.belfry(1)) as server:
        token = server.tokens(1)[0]
        send(server.ports, [Request("PUT", TOPIC, token, json.dumps({"max_schedules": count}).encode())])
        puts = [Request("PUT", f"{TOPIC}/schedules/customer-{n}", token, SCHEDULE) for n in range(count)]

        def cpu_us(requests: list[Request]) -> float:
            with server.metered() as usage:
                send(server.ports, requests)
            return 1e6 * usage.cpu_seconds / len(requests)
        first = cpu_us(puts[:tenth])
        send(server.ports, puts[tenth:-tenth])
        server.drain()
        last = cpu_us(puts[-tenth:])
    yield f"CPU for one of the first of {count:,} schedules, µs", first
    yield f"CPU for one of the last of {count:,} schedules, µs", last
    yield "CPU per schedule, the last over the first", last / first


ROWS = [Row("schedules", schedules, rounds=3)]
