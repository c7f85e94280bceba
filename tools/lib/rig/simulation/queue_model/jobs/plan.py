"""Draws a workload's settings and jobs, and works out how long a good job may wait."""
import random
from collections.abc import Callable

from rig.simulation.queue_model.jobs.job import Job
from rig.simulation.queue_model.jobs.workers import HANGING_MAX, LEASE_S, FifoWorker, SqsWorker, StreamWorker, Worker
from rig.simulation.queue_model.ledger import Json

ROUND_S = 0.1
JOBS = 60
ARRIVAL_ROUNDS = (0, 0, 0, 10, 25, 40, 60)
SLOW_ROUNDS = 15
SLACK_ROUNDS = 50
RETRIES_AHEAD = 4  # how often a bad job may pass a good one, if it has a back-off or SQS's order applies
TENANTS = ("t0", "t1", "t2")
HOUR_MS = 3_600_000
KEEP_ENDS = "result_retention_ms"


class Plan:
    def __init__(self, worker: Worker, chance: random.Random, supports: Callable[[str], bool]) -> None:
        self.worker, self.chance, self.supports = worker, chance, supports
        self.is_sqs = isinstance(worker, SqsWorker)
        self.has_dead_letter_topic = chance.random() < 0.35
        self.has_tenants = chance.random() < 0.4 and not isinstance(worker, FifoWorker)
        self.settings = self._draw_settings()
        self.erases_finished = "max_messages" in self.settings or "retain_acked" in self.settings
        self.keeps_ends = KEEP_ENDS in self.settings
        self.can_be_full = "max_messages" in self.settings or "tenant_max_backlog" in self.settings
        self.has_bystander = chance.random() < 0.5 and not self.erases_finished and not self.can_be_full
        self.occurrences = 0 if "max_messages" in self.settings else 1 if self.is_sqs else 3
        self.group_settings: Json = {}
        if self.has_tenants and chance.random() < 0.5 and supports("tenant_order"):
            self.group_settings["tenant_order"] = "fewest_in_flight"
        if self.has_tenants and chance.random() < 0.3:
            self.group_settings["tenant_max_in_flight"] = HANGING_MAX + 3
        self.jobs = [self._draw_job(number, behaviour, due) for number, (behaviour, due)
                     in enumerate(zip(self._draw_behaviours(), sorted(chance.choices(ARRIVAL_ROUNDS, k=JOBS))))]

    def _draw_settings(self) -> Json:
        """Outside SQS a retry precedes new jobs, so unlimited attempts need a back-off or retry_last_after."""
        chance = self.chance
        settings: Json = {"visibility_ms": LEASE_S * 1000}
        if self.is_sqs:
            settings |= {"max_attempts": chance.choice((2, 5)) if self.has_dead_letter_topic else 0,
                         "batch_retries": True, "keep_metadata": True}
        else:
            settings |= chance.choice(({"max_attempts": 1}, {"max_attempts": 3, "backoff_ms": 0},
                                       {"max_attempts": 16, "backoff_ms": 500}, {"max_attempts": 0, "backoff_ms": 500}))
            if chance.random() < 0.3 and self.supports("retry_last_after"):
                settings |= {"max_attempts": 0, "backoff_ms": 0, "retry_last_after": chance.choice((1, 3))}
        sizes: list[Json] = [{}, {}, {"max_messages": 30},
                             {"retain_acked": False} if self.worker.topic.partitions == 1 else {}]
        settings |= chance.choice(sizes)
        if chance.random() < 0.5 and self.supports(KEEP_ENDS):
            settings[KEEP_ENDS] = HOUR_MS
        if isinstance(self.worker, StreamWorker):
            settings["batch_retries"] = chance.random() < 0.5
            if self.supports("tolerate_hanging_jobs"):
                settings["tolerate_hanging_jobs"] = True
        if self.has_tenants and chance.random() < 0.3 and self.supports("tenant_max_backlog"):
            settings["tenant_max_backlog"] = 10
        return settings

    def _draw_behaviours(self) -> list[str]:
        """The bad jobs are spread out, or all come first."""
        chance = self.chance
        bad = ["failing"] * chance.choice((1, 4, 15)) + ["hanging"] * chance.choice((0, 0, 1, HANGING_MAX))
        others = ["slow", "flaky", "fatal" if self.worker.can_fail_permanently else "quick"] * 3
        others += ["quick"] * (JOBS - len(bad) - len(others))
        return chance.sample(bad + others, JOBS) if chance.random() < 0.7 else bad + chance.sample(others, len(others))

    def _draw_job(self, number: int, behaviour: str, due_round: int) -> Job:
        chance = self.chance
        choices: list[Json] = [{}, {"ttl_ms": chance.choice((1000, 1000, 3000))}, {"key": f"k{chance.randrange(5)}"},
                               {"delay_ms": chance.choice((500, 4000))}, {"destinations": ["nowhere"]}]
        fields = chance.choices(choices, (10, 5, 0 if self.is_sqs else 3, 2, 0.5))[0]
        if isinstance(self.worker, FifoWorker):
            fields = {"key": f"k{chance.randrange(30)}"}
        if self.has_tenants and "key" not in fields:
            fields["tenant"] = chance.choice(TENANTS)
        if chance.random() < 0.1 and not self.is_sqs and self.supports("max_delay_ms"):  # both came in one release
            fields["max_attempts"] = chance.choice((1, 2, 4))
        can_wait = "retain_acked" not in self.settings or self.keeps_ends
        return Job(number, behaviour, due_round, fields,
                   has_caller=chance.random() < (0.15 if behaviour in ("quick", "failing") else 1) and can_wait,
                   max_attempts=fields.get("max_attempts", self.settings["max_attempts"]))

    def delay_rounds_max(self) -> int:
        """The time that the worker needs for all jobs, with a few attempts of each bad one."""
        rounds = {"slow": SLOW_ROUNDS, "flaky": 2, "failing": RETRIES_AHEAD, "hanging": RETRIES_AHEAD}
        return SLACK_ROUNDS + sum(rounds.get(job.behaviour, 1) for job in self.jobs) // self.worker.slots
