"""Records which nodes were impaired when, and checks what that has cost the clients of the other nodes."""
import contextlib
import math
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from rig.lab import require
from rig.machine import Machine
from rig.stage import Stage
from rig.traffic import Sample

PAUSE_S_MAX = 3  # docs/guarantees.md
CLIENT_TIMEOUT_S = PAUSE_S_MAX + 1  # of a load that is to be checked
CATCH_UP_S = 2  # for so long after its fault a node does not count as healthy


@dataclass
class Impairment:
    victims: Sequence[Machine]
    parts: frozenset[str]
    began: float
    ended: float = math.inf


class Impairments:
    def __init__(self, stage: Stage) -> None:
        self.stage, self.lab = stage, stage.lab
        self.impairments: list[Impairment] = []
        self.first_sample = len(stage.traffic.samples)

    @contextlib.contextmanager
    def record(self, victims: Sequence[Machine], parts: frozenset[str] = frozenset()) -> Iterator[None]:
        impairment = Impairment(victims, parts, time.monotonic())
        self.impairments.append(impairment)
        yield
        impairment.ended = time.monotonic()

    def samples_at_healthy_nodes(self) -> list[Sample]:
        """The requests during which exactly one node was impaired, and that went to another one."""
        def qualifies(sample: Sample) -> bool:
            impaired = {victim.host for impairment in self.impairments for victim in impairment.victims
                        if impairment.began - sample.latency <= sample.at <= impairment.ended + CATCH_UP_S}
            return len(impaired) == 1 and sample.address[0] not in impaired
        return list(filter(qualifies, self.stage.traffic.samples[self.first_sample:]))

    def check_healthy_nodes(self, pause_s_max: float = PAUSE_S_MAX, reads_may_expire: bool = False) -> None:
        """None of those requests may have failed, or have taken longer. It waits for those that are in flight."""
        self.stage.traffic.pause()
        samples = self.samples_at_healthy_nodes()
        self.stage.traffic.resume()
        require(samples, "no request went to a healthy node")
        failed = [sample for sample in samples
                  if not (sample.ok or reads_may_expire and not sample.write and sample.code == "no_quorum")]
        slowest = max(sample.latency for sample in samples)
        self.stage.count("requests at healthy nodes", len(samples))
        self.stage.count("of them took over 1 s", sum(sample.latency > 1 for sample in samples))
        self.stage.did(f"the slowest of {len(samples)} requests at healthy nodes took {slowest:.2f} s",
                       pause_s=slowest, requests=len(samples), failed=len(failed))
        require(not failed, f"{len(failed)} of {len(samples)} requests failed at healthy nodes: " +
                "".join(f"after {sample.latency:.2f} s, {sample.failure}" for sample in failed[:1]))
        require(slowest <= pause_s_max, f"a request at a healthy node took {slowest:.1f} s")
