"""The parts `load` and `balance`: capacity, and what is left of it in a peak."""
import argparse
import collections
import concurrent.futures
import math
import time
from collections.abc import Generator, Sequence

from core import Failed
from core.belfry import CHECKPOINT_S
from core.trial import Figures, Trial
from overload import limited, works
from overload.generator import TIMED_OUT, UNSENT, Phase, Sample, closed_loop, goodput, open_loop
from overload.plot import Point
from overload.verdicts import Verdicts

MEMORY_MIB = 512
QUOTA_NOTICED_S = 4.5  # a node rereads its quota every few seconds; in a container it has it from the start
WARM_UP_S, BEFORE_PEAK_S = 1, 2
NORMAL_MULTIPLE, LIGHT_RATE = 0.5, 10
# Service is normal while this share of the requests succeeds so quickly.
PROMPT_SHARE, PROMPT_S = 0.99, 1
REQUIRED_MULTIPLE, GOODPUT_MIN, RECOVERY_MAX_S, SPEEDUP_MIN = 3, 0.5, 5, 2
UNSENT_MAX = 0.05


def begun(samples: Sequence[Sample], start: float, end: float) -> list[Sample]:
    return [sample for sample in samples if start <= sample.began < end]


def prompt_share(samples: Sequence[Sample]) -> float:
    sent = [sample for sample in samples if sample.outcome != UNSENT]
    return sum(sample.succeeded(PROMPT_S) for sample in sent) / len(sent) if sent else 1


def latency_ms(samples: Sequence[Sample], quantile: float) -> float:
    times = sorted(sample.ended - sample.began for sample in samples)
    return 1000 * times[int(quantile * len(times))] if times else math.nan


def recovery_s(samples: Sequence[Sample], after: Phase) -> float:
    """The whole seconds from the phase's start until service is normal for good; infinite if it is not at the end."""
    samples, seconds = begun(samples, after.start, after.end), math.ceil(after.end - after.start)
    last = max((n + 1 for n in range(seconds)
                if prompt_share(begun(samples, after.start + n, after.start + n + 1)) < PROMPT_SHARE), default=0)
    return math.inf if last == seconds else last


def measure_capacity(ports: Sequence[int], requests: Sequence[bytes], clients: int, seconds: int) -> tuple[float, int]:
    """Returns the successes per second, and the number of failures."""
    samples = closed_loop(ports, requests, clients, WARM_UP_S + seconds)
    rate = goodput(samples, WARM_UP_S, WARM_UP_S + seconds)
    if rate == 0:
        raise Failed(f"no request succeeded: {dict(collections.Counter(sample.outcome for sample in samples))}")
    return rate, sum(not sample.succeeded() for sample in samples)


def schedule(options: argparse.Namespace, peak_s: int, capacity: float) -> list[Phase]:
    """Normal load, then each peak with normal load after it."""
    phases = [Phase(0, BEFORE_PEAK_S, NORMAL_MULTIPLE * capacity)]
    for peak in options.multiples:
        for multiple, seconds in (peak, peak_s), (NORMAL_MULTIPLE, options.recovery_seconds):
            phases.append(Phase(phases[-1].end, phases[-1].end + seconds, multiple * capacity))
    return phases


def summarize(samples: Sequence[Sample], phase: Phase, capacity: float) -> tuple[Point, str]:
    own = begun(samples, phase.start, phase.end)
    good = [sample for sample in own if sample.succeeded()]
    refused = [sample for sample in own if sample.outcome == 503]
    outcomes = collections.Counter(sample.outcome for sample in own if not sample.succeeded())
    unsent = outcomes.pop(UNSENT, 0)
    late = sum(outcomes.pop(outcome, 0) for outcome in (TIMED_OUT, 200, 201))
    del outcomes[503]
    point = Point(phase.rate / capacity * (1 - unsent / max(len(own), 1)),
                  goodput(samples, phase.start, phase.end) / capacity, latency_ms(good, 0.99))
    text = [f"goodput {point.goodput:4.0%}",
            f"p50/p99 {latency_ms(good, 0.5):.0f}/{point.p99_ms:.0f} ms" if good else "no success",
            f"{len(refused)} refused" + (f" (p50 {latency_ms(refused, 0.5):.0f} ms)" if refused else ""),
            f"{late} timed out",
            *(f"{count} got {outcome}" if outcome > 0 else f"{count} broken" for outcome, count in outcomes.items())]
    return point, ", ".join(text)


def print_timeline(samples: Sequence[Sample], light: Sequence[Sample], phases: Sequence[Phase],
                   capacity: float) -> None:
    for phase in phases:
        for second in range(int(phase.start), int(phase.end)):
            point, text = summarize(samples, Phase(second, second + 1, phase.rate), capacity)
            slowest = latency_ms(begun(light, second, second + 1), 0.99)
            print(f"{second:8} s {point.offered:4.1f}x {text}; light: "
                  f"{prompt_share(begun(light, second, second + 1)):.0%}, slowest {slowest:.0f} ms")


def load(trial: Trial, verdicts: Verdicts, work_name: str,
         count: int) -> Generator[tuple[str, float], None, list[Point]]:
    """Yields the figures, and returns the points of the plot."""
    options = trial.options
    name, work = f"{work_name}, {count} node{'s' * (count > 1)}", works.WORKS[work_name]
    cores = options.cores or work.cores
    # The light account has its own process, so that the generator's lag does not delay it.
    with limited.started(trial, name, count, MEMORY_MIB) as nodes, concurrent.futures.ProcessPoolExecutor(1) as pool:
        requests = work.requests(nodes.ports[0], options.accounts)
        account = works.Account(nodes.ports[0], "light")
        light_requests = [works.read(account).encode(), works.write(account).encode()]
        ports = nodes.ports[:1] if options.at_one_node else nodes.ports
        time.sleep(CHECKPOINT_S)  # or the quota would pay for the setup's background work
        nodes.throttle(cores)
        time.sleep(QUOTA_NOTICED_S)
        beside = pool.submit(open_loop, ports, light_requests, time.monotonic(),
                             [Phase(0, WARM_UP_S + options.capacity_seconds, LIGHT_RATE)])
        clients = (options.clients or work.clients) * count
        capacity, failed = measure_capacity(ports, requests, clients, options.capacity_seconds)
        beside.result()
        verdicts.judge(name + ", capacity", f"{capacity:.0f}/s with {cores:g} cores a node and {clients} clients, "
                       f"{failed} failed", {"ordinary load failed": failed})
        phases, origin, wall_origin = schedule(options, trial.seconds, capacity), time.monotonic(), time.time()
        beside = pool.submit(open_loop, ports, light_requests, origin, [Phase(0, phases[-1].end, LIGHT_RATE)],
                             options.light_connections)
        samples = open_loop(ports, requests, origin, phases)
        light, dead = beside.result(), nodes.dead()
        elections_since = [nodes.elections(wall_origin + peak.start) for peak in phases[1::2]] + [0]
        verdicts.judge_health(name, nodes)
    if options.timeline:
        print_timeline(samples, light, phases, capacity)
    point, text = summarize(samples, phases[0], capacity)
    points = [point]
    yield name + " @ capacity/s", capacity
    verdicts.judge(f"{name}, {NORMAL_MULTIPLE}x", text,
                   {"ordinary load failed": prompt_share(begun(samples, 0, BEFORE_PEAK_S)) < PROMPT_SHARE})
    for number, (multiple, peak, after) in enumerate(zip(options.multiples, phases[1::2], phases[2::2])):
        point, text = summarize(samples, peak, capacity)
        points.append(point)
        sustained = goodput(samples, (peak.start + peak.end) / 2, peak.end) / capacity
        elections, recovery = elections_since[number] - elections_since[number + 1], recovery_s(samples, after)
        light_share = prompt_share(begun(light, peak.start, peak.end))
        text += (f"; second half {sustained:.0%}, light {light_share:.0%}, {elections} elections, " +
                 (f"normal after {recovery} s" if recovery < math.inf else "not normal again"))
        for column, value in (("goodput/s", point.goodput * capacity), ("goodput, %", 100 * point.goodput),
                              ("light, %", 100 * light_share), ("normal after, s", recovery), ("elections", elections)):
            yield f"{name} @ {multiple:g}x: {column}", value
        verdicts.judge(
            f"{name}, {multiple:g}x", text,
            {f"the generator offered only {point.offered:.1f}x": point.offered < (1 - UNSENT_MAX) * multiple},
            is_required=multiple <= REQUIRED_MULTIPLE and work_name != "reads",
            missed={"goodput": min(point.goodput, sustained) < GOODPUT_MIN * min(multiple, 1), "elections": elections,
                    "recovery": recovery > RECOVERY_MAX_S, "the light account": light_share < PROMPT_SHARE})
    if dead:
        verdicts.add("FAIL", name, f"{dead} nodes died")
    return points


def balance(trial: Trial, verdicts: Verdicts, work_name: str) -> Figures:
    options, work, results = trial.options, works.WORKS[work_name], []
    for count in 1, 3:
        with limited.started(trial, f"balance {work_name} {count}", count, MEMORY_MIB) as nodes:
            requests = work.requests(nodes.ports[0], options.accounts)
            time.sleep(CHECKPOINT_S)  # or the quota would pay for the setup's background work
            nodes.throttle(options.cores or work.cores)
            results.append(measure_capacity(nodes.ports[:1], requests, (options.clients or work.clients) * count,
                                            trial.seconds))
            verdicts.judge_health(f"balance, {work_name}", nodes)
    (alone, _), (together, failed) = results
    yield f"{work_name} at one of three nodes, over a single node", together / alone
    verdicts.judge(f"balance, {work_name}", f"one node {alone:.0f}/s, at one of three {together:.0f}/s: "
                   f"{together / alone:.2f} times, {failed} failed",
                   {"speedup": together < SPEEDUP_MIN * alone, "requests failed": failed})
