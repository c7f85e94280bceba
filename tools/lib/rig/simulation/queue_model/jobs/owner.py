"""What a topic's owner does to jobs and tenants while a workload runs."""
import time
from collections.abc import Callable

from rig.simulation import world
from rig.simulation.queue_model.jobs.job import GRACE_S, Job
from rig.simulation.queue_model.jobs.plan import TENANTS, Plan
from rig.simulation.queue_model.ledger import require

ON_ITS_WAY_S = 0.5  # for a job that is being pushed to its worker


class Owner:
    def __init__(self, plan: Plan) -> None:
        self.plan, self.worker, self.topic, self.chance = plan, plan.worker, plan.worker.topic, plan.chance
        self.paused_at: dict[str, float] = {}  # by tenant
        by_route: dict[str, Callable[[], None]] = {"/messages/{id}": self.erase, "/messages/{id}/cancel": self.cancel,
                                                   "/messages/{id}/promote": self.promote}
        if plan.has_tenants:
            by_route |= {"/tenant-settings": self.pause_tenant, "/purge-tenant": self.purge_tenant}
        self.actions = [action for route, action in by_route.items() if self.chance.random() < 0.6
                        and plan.supports(route)]

    def act(self) -> None:
        if self.actions and self.chance.random() < 0.15:
            self.chance.choice(self.actions)()

    def holds(self, job: Job) -> bool:
        return job.fields.get("tenant") in self.paused_at

    def check_delivery(self, job: Job, arrived_at: float) -> None:
        require(not self.holds(job) or arrived_at < self.paused_at[job.fields["tenant"]] + ON_ITS_WAY_S,
                "paused", f"{job} is delivered")

    def _log(self, what: str, subject: object) -> None:
        print(f"{world.timestamp()}      {what}: {subject}")
        self.topic.figures[what] += 1

    @staticmethod
    def _is_delayed(job: Job) -> bool:
        return not job.end and time.monotonic() + ON_ITS_WAY_S < job.available_from

    def _is_queued(self, job: Job) -> bool:
        return self._is_delayed(job) or not (self.worker.is_pushed or job.may_be_over() or "ttl_ms" in job.fields
                                             or time.monotonic() < job.lease_until + GRACE_S)

    def _is_kept_as_done(self, job: Job) -> bool:
        return (job.end == "done" and time.monotonic() > job.over_by() and not self.plan.erases_finished
                and not {"ttl_ms", "destinations"} & set(job.fields))

    def _pick(self, *conditions: Callable[[Job], bool]) -> Job | None:
        condition = self.chance.choice(conditions)
        jobs = [job for job in self.plan.jobs if job.id and not job.is_erased and condition(job)]
        return self.chance.choice(jobs) if jobs else None

    def erase(self) -> None:
        if job := self._pick(self._is_queued, self._is_kept_as_done):
            self._log("deletions", job)
            self.topic.call("DELETE", f"/messages/{job.id}?force=true")
            job.record_erasure()

    def cancel(self) -> None:
        if job := self._pick(self._is_queued, lambda job: job.is_running and not job.end,
                             lambda job: self._is_kept_as_done(job) and not self.plan.has_bystander):
            self._log("cancellations", job)
            asked_at, response = time.monotonic(), self.topic.call("POST", f"/messages/{job.id}/cancel")
            require(response["cancelled"] == (not job.end) and response["state"] in job.states(asked_at, False),
                    "state", f"cancelling {job} gives {response}")
            if not job.end:
                job.record_end("cancelled")

    def promote(self) -> None:
        if job := self._pick(self._is_delayed):
            self._log("promotions", job)
            job.available_from = time.monotonic()
            self.topic.call("POST", f"/messages/{job.id}/promote")
            job.available_by = time.monotonic()

    def pause_tenant(self) -> None:
        if self.paused_at:
            self.resume_tenants()
            return
        tenant = self.chance.choice(TENANTS)
        self._log("pauses of a tenant", tenant)
        self.topic.call("POST", f"{self.worker.path}/pause", {"tenant": tenant})
        self.paused_at[tenant] = time.monotonic()

    def resume_tenants(self) -> None:
        while self.paused_at:
            self.topic.call("POST", f"{self.worker.path}/resume", {"tenant": self.paused_at.popitem()[0]})

    def purge_tenant(self) -> None:
        tenant = self.chance.choice(TENANTS)
        jobs = [job for job in self.plan.jobs if job.id and job.fields.get("tenant") == tenant]
        if not self.worker.is_pushed and all(job.lease_until < time.monotonic() for job in jobs):
            self._log("purges of a tenant", tenant)
            self.topic.call("POST", "/purge-tenant", {"tenant": tenant})
            for job in jobs:
                job.record_erasure()
