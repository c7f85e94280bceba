"""A caller waits for a job's end in a thread of its own."""
import contextlib
import threading
import time

from harness import Client, Response
from rig.simulation.queue_model.jobs.job import ENDS, MISSING, Job
from rig.simulation.queue_model.jobs.views import Views, state_in
from rig.simulation.queue_model.ledger import CLOCK_SLACK_S, Violation, require

WAIT_S = 60
GRACE_S = 10  # a request that waits finds a success for so long


class Caller:
    def __init__(self, job: Job, views: Views) -> None:
        self.job, self.views, self.asked_at = job, views, time.monotonic()
        self._response: Response | None = None
        threading.Thread(target=self._wait, args=(views.topic.any_client(),), daemon=True).start()

    def _wait(self, node: Client) -> None:
        route = "own-jobs" if self.views.plan.keeps_ends and self.job.number % 2 else "jobs"
        path = f"{self.views.topic.path}{self.views.worker.path}/{route}/{self.job.id}?wait_ms={WAIT_S * 1000}"
        with contextlib.closing(Client(node.port, node.token, node.host, 2 * WAIT_S)) as client:
            while (response := client.get(path)).status == 200 and not response.json["finished"]:
                self.asked_at = time.monotonic()
        self._response = response

    def check(self) -> None:
        """Call it once the job is over, since only then is its true end known."""
        job = self.job
        if self._response is None:
            raise Violation(f"caller: {job} is over, but its caller still waits")
        shown = state_in(self._response)
        require(shown["state"] in (*ENDS, MISSING), "caller", f"{job} is not finished: {shown}")
        if job.end == "done" and self.asked_at + CLOCK_SLACK_S < job.ended_at + GRACE_S:
            require(shown["state"] != MISSING, "caller", f"{job} has succeeded, but its caller got 404")
        if not job.is_erased:
            self.views.check_state(job, shown, self.asked_at)
        self.views.topic.figures["waiting callers"] += 1
