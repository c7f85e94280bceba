"""One run: a new cluster under load, the faults of a seed, and a check of all data after each."""
import os
import random
import time
from collections.abc import Callable, Mapping, Sequence

from rig.impairments import CLIENT_TIMEOUT_S
from rig.real import network
from rig.scenarios import mishaps, plan, scaling
from rig.scenarios.failures import CHECKPOINT_MS, REPLACE_AFTER_S
from rig.lab import Lab, Unavailable
from rig.machine import CommandFailed
from rig.result import Problem, Result, Second, Step, percentile_ms
from rig.stage import Stage
from rig.traffic import SERVER_FLAGS, Sample, Traffic
from rig.workloads.api import TIMEOUT_S, Api
from harness import WaitTimeout

WARM_UP_S = 1.5  # of load before each fault


def node_flags(nodes: int, faults: Sequence[str], more: Sequence[str]) -> list[str]:
    """Small nodes, since all share one machine. Requests outlast a failover only if the election timeout is short."""
    is_crowded = (nodes > 5 or "scale-out" in faults) and "zone" not in faults
    return [*SERVER_FLAGS, "--workers", "1", "--partitions", "4", "--log-segment-mib", "4",
            "--checkpoint-interval-ms", str(CHECKPOINT_MS),
            "--election-timeout-ms", "1000" if is_crowded else "400", "--heartbeat-ms", "100", *more]


def zones_for(faults: Sequence[str]) -> int | None:
    return scaling.ZONES if "zone" in faults else None


class Run:
    def __init__(self, result: Result, lab: Lab, faults: Sequence[str], binary: str,
                 steps: Mapping[str, Callable[[Stage], None]] = plan.STEPS,
                 load: Callable[[Api, int, str], Traffic] = Traffic) -> None:
        """`result` names the seed and the number of nodes. `faults` are keys of `steps`."""
        if faults[0] not in plan.IMPAIRMENTS:
            os.environ["BELFRY_REPLACE_AFTER_S"] = str(REPLACE_AFTER_S)
        self.result, self.lab, self.faults, self.binary, self.steps = result, lab, faults, binary, steps
        if "scale-out" in faults:
            os.environ["BELFRY_MOVE_RATE_MIB"] = str(scaling.MOVE_RATE_MIB)
        timeout_s = CLIENT_TIMEOUT_S if faults[0] in plan.IMPAIRMENTS or "single-faults" in faults else TIMEOUT_S
        self.traffic = load(Api(lab.endpoints, result.seed, timeout_s=timeout_s), result.seed, network.DRILL_ADDRESS)
        self.began = time.monotonic()

    def now(self) -> float:
        return round(time.monotonic() - self.began, 2)

    def execute(self, on_step: Callable[[Step], None], fail_fast: bool) -> Result:
        try:
            self.lab.found(self.result.nodes, self.disturb_bootstrap)
            self.lab.wait_healthy()
            self.traffic.setup(len(self.lab.layout().groups) - 1)
            if "scale-out" in self.faults:
                self.traffic.add_ballast(scaling.BALLAST_BYTES)
            self.began = time.monotonic()
            for number, fault in enumerate(self.faults):
                step = self.step(number, fault)
                self.result.steps.append(step)
                on_step(step)
                if any(fail_fast or problem.category == "unavailable" for problem in step.problems):
                    break
        finally:
            self.traffic.close()
            self.lab.close()
        self.summarize(self.traffic.samples)
        return self.result

    def disturb_bootstrap(self) -> None:
        if self.faults[0] in mishaps.MISHAPS:
            mishaps.interrupt_bootstrap(self.lab, random.Random(f"{self.result.seed} bootstrap"))

    def step(self, number: int, fault: str) -> Step:
        stage = Stage(self.lab, self.traffic, random.Random(f"{self.result.seed} {number}"), self.binary)
        self.traffic.resume()
        time.sleep(WARM_UP_S)
        step = Step(fault, self.now(), actions=stage.actions, measured=stage.measured)
        try:
            try:
                self.steps[fault](stage)
                if not stage.has_ended:
                    self.lab.wait_healthy()
            finally:
                step.recovered = self.now()
                self.traffic.pause()
            if not stage.has_ended:
                stage.findings += self.traffic.verify(stage.restored)
                for node in self.lab.endpoints():
                    stage.findings += self.traffic.verify_at(node)
        except (Unavailable, CommandFailed, WaitTimeout) as error:
            step.problems.append(Problem("unavailable", "cluster", str(error)))
        step.problems += [Problem(found.category, found.kind, found.detail) for found in stage.findings]
        step.problems += [Problem("inconsistent", "node", alarm)
                          for machine in self.lab.machines for alarm in machine.take_alarms()]
        for what, number in stage.figures.items():
            self.result.figures[what] = self.result.figures.get(what, 0) + number
        step.checked = self.now()
        return step

    def summarize(self, samples: list[Sample]) -> None:
        by_second: list[list[Sample]] = [[] for _ in range(int(self.result.steps[-1].checked) + 1)]
        for sample in samples:
            if 0 <= sample.at - self.began < len(by_second):
                by_second[int(sample.at - self.began)].append(sample)
        for second in by_second:
            latencies = [sample.latency for sample in second if sample.ok]
            self.result.seconds.append(Second(len(latencies), len(second) - len(latencies),
                                              percentile_ms(latencies, 0.5), percentile_ms(latencies, 0.99)))
        latencies = [sample.latency for second in by_second for sample in second if sample.ok]
        self.result.p50_ms, self.result.p99_ms = percentile_ms(latencies, 0.5), percentile_ms(latencies, 0.99)
        self.result.acknowledged = dict(sorted(self.traffic.acknowledged.items()))
