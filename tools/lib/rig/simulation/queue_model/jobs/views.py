"""Every view of a job must agree with the model, and with the other views."""
import time
from collections import defaultdict
from collections.abc import Sequence

from harness import Client, Response
from rig.simulation.queue_model.jobs.job import ENDS, MISSING, Job
from rig.simulation.queue_model.jobs.plan import ROUND_S, Plan
from rig.simulation.queue_model.ledger import Json, require

LISTED = ("ready", "waiting", "in_flight", "done")
EXPORTED_AS = {"delayed": "ready", "ready": "ready", "parked": "ready", "in_flight": "ready", "waiting": "waiting",
               "dead": "dead"}


def state_in(response: Response) -> Json:
    require(response.status in (200, 404), "failed", f"a job's state: {response.status} {response.text}")
    return dict(response.json) if response.status == 200 else {"state": MISSING}


class Views:
    def __init__(self, plan: Plan, admin: Client) -> None:
        self.admin = admin  # only administrators export
        self.plan, self.worker, self.topic = plan, plan.worker, plan.worker.topic

    def read(self, job: Job, group: str) -> Json:
        asked_at = time.monotonic()
        shown = state_in(self.topic.request("GET", f"/groups/{group}/jobs/{job.id}"))
        if group == self.worker.group:
            self.check_state(job, shown, asked_at)
        return shown

    def check_state(self, job: Job, shown: Json, asked_at: float) -> None:
        state, allowed = shown["state"], job.states(asked_at, self.worker.is_pushed)
        if job.end == "done" and "destinations" in job.fields:  # its next topic does not exist
            allowed = allowed | {"dead"} if asked_at < job.over_by() else {"dead"}
        if "dead" in allowed and self.plan.has_dead_letter_topic:
            allowed.add("moved")
        if not self.plan.keeps_ends and (job.may_have_expired() or (self.plan.erases_finished and allowed & ENDS)):
            allowed.add(MISSING)
        require(state in allowed, "state", f"{job} is not one of {sorted(allowed)}: {shown}")
        if state == "done":
            require(shown.get("result") == job.result, "result", f"{job} shows {shown}")
        if state in ("dead", "moved") and job.end == "dead" and job.last_error:
            require(shown.get("last_error") == job.last_error, "result", f"{job} shows {shown}")
        if state in ENDS:
            job.shown_end = job.shown_end or state
        self.topic.figures[f"views of {state} jobs"] += 1

    def compare(self, jobs: Sequence[Job], group: str) -> None:
        """A job can leave its state and return between two reads, so only a repeated difference counts."""
        if differences := self._differences(jobs, group):
            time.sleep(ROUND_S)
            differences = self._differences([job for job in jobs if job.id in differences], group)
        require(not differences, "views", "; ".join(list(differences.values())[:3]))

    def _differences(self, jobs: Sequence[Job], group: str) -> dict[str, str]:
        before = [self.read(job, group) for job in jobs]
        lists, export, differences = self._lists(group), self._export(group), {}
        for job, shown in zip(jobs, before):
            state, listed, exported = shown["state"], lists[job.id], export.get(job.id, "finished")
            if not self._agree(job, state, listed, exported) and self.read(job, group) == shown:
                differences[job.id] = f"{job} is {state} in {group}, listed as {listed}, and exported as {exported}"
        return differences

    def _agree(self, job: Job, state: str, listed: list[str], exported: str) -> bool:
        if "destinations" in job.fields and job.end == "done" and listed == ["dead"]:
            return state == "dead" or self.plan.erases_finished  # an undeliverable copy outlasts its message
        if state in ENDS and (listed, exported) == ([], "finished") and self.plan.keeps_ends:
            if job.may_have_expired() or self.plan.erases_finished:
                return True  # only the record of its end is left
        expected = [state] if state in (*LISTED, "parked", "delayed", "dead") else []
        return (listed, exported) == (expected, EXPORTED_AS.get(state, "finished"))

    def _lists(self, group: str) -> dict[str, list[str]]:
        pages = {state: self.topic.items(f"/groups/{group}/jobs", state=state) for state in LISTED}
        pages["delayed"] = self.topic.items("/delayed-messages")
        pages["dead"] = self.topic.items(f"/groups/{group}/dead-letters")
        states = defaultdict(list)
        for state, items in pages.items():
            for item in items:
                states[item["id"]].append("parked" if item.get("parked") else state)
        return states

    def _export(self, group: str) -> dict[str, str]:
        messages = self.admin.items(f"/v1/cluster/topics/{self.topic.name}/export?limit=100")
        return {message["id"]: next((job["state"] for job in message.get("jobs", []) if job["group"] == group), "ready")
                for message in messages if "id" in message}
