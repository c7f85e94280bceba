"""A run of the explorer with all allowed bodies logged, which searches the log for the run's credentials."""
import contextlib
import json
import re
from collections.abc import Iterator, Sequence
from typing import Any

from explorer import driver, lab, tactics
from explorer.job import Job
from explorer.monitor import Monitor
from explorer.operations import Operation, Request
from explorer.session import Session
from explorer.vocabulary import PASSWORD, PASSWORD_HASH
from harness import Response

# By name, and not by the server's own mark on a field, which may be missing.
CREDENTIAL = re.compile(r"(^|_)(password|password_hash|token|secret|codes?|verifier|auth|invitation)$")
SECRET_CHARS_MIN = 10  # a shorter value can occur by chance; its name is still found in a body
secrets = {PASSWORD, PASSWORD_HASH}


def texts(value: Any, name: str = "") -> Iterator[tuple[str, str]]:
    if isinstance(value, dict):
        for key, member in value.items():
            yield from texts(member, key)
    elif isinstance(value, list):
        for item in value:
            yield from texts(item, name)
    elif isinstance(value, str):
        yield name, value


class CollectingMonitor(Monitor):
    def send(self, request: Request, credentials: dict[str, str], caller: str = "-") -> Response:
        response = super().send(request, credentials, caller)
        secrets.update(credentials.get("Authorization", "").split()[1:])
        is_key = "keys" in request.operation.path
        with contextlib.suppress(ValueError):
            secrets.update(text for name, text in texts(response.json if response.status < 300 else None)
                           if CREDENTIAL.search(name) or is_key and name == "key")
        return response


def reach_all(job: Job, session: Session, operations: Sequence[Operation]) -> None:
    monitor = session.monitor
    for operation in operations:
        tactics.reach(session, operation)
    monitor.lab.stop()
    log = monitor.lab.nodes[0].log_text()
    lines = [json.loads(line) for line in log.split("\n") if '"body_bytes"' in line]
    monitor.report("logged", [secret for secret in secrets if len(secret) >= SECRET_CHARS_MIN and secret in log])
    for line in lines:
        names = re.findall(r'"(\w+)": ?"', line["body"])
        monitor.report("logged", [f"{name} of {line['route']}" for name in names if CREDENTIAL.search(name)])
    monitor.outcome.trials = {"secrets": len(secrets), "routes": len({line["route"] for line in lines})}


if __name__ == "__main__":
    lab.FLAGS |= {"--log-bodies": "*", "--trace-one-in": "1"}
    vars(driver).update(Monitor=CollectingMonitor, run_phases=reach_all)
    driver.main()
