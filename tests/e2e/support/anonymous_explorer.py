"""A run of the explorer that repeats each request without credentials, and reports what that reveals."""
import os
import re
from collections.abc import Sequence
from pathlib import Path

from explorer import driver, facades, lab, tactics
from explorer.job import Job
from explorer.monitor import Monitor
from explorer.operations import Operation, Request
from explorer.session import Session
from harness import Response

# These requests have a password, a token or a user's link in them.
WITH_SECRET = re.compile(r"""POST.*/((user-)?(login|register)|signup|signin|refresh|auth/cookie|trigger)/?$
    | ^POST./v1/webhooks/ | ^GET./v1/reminders.ics""", re.X)
# These may respond, but without a user's name or id. All others must refuse.
WITHOUT_DATA = re.compile(r"""^GET./(livez|readyz|metrics|docs|openapi.json|.well-known/.*|v1/nodes)$ | SOCKET
    | /v1/auth/(options|providers|forgot|code|email|password|administrator|oidc|ldap) | /latest$ | /__transmit/
    | /(api|authentication)/(logout/?|verify.*|reset-password|qr-code)$""", re.X)
USER_DATA = re.compile(r'user\d+x|topic="(?!\*")|\b[0-9a-f]{8}-[0-9a-f-]{27}')
OTHER_IDS = re.compile(r'("request_id":"|X-Request-Id: |X-Belfry-Node: )[\w-]+')


class AnonymousMonitor(Monitor):
    shown_when_empty: dict[str, str] = {}  # these pages have the ids of nodes and of examples

    def start_empty(self) -> None:
        client = self.lab.nodes[0].client()
        self.shown_when_empty = {f"GET {path}": client.get(path).text
                                 for path in ("/openapi.json", "/metrics", "/v1/nodes", "/.well-known/jwks.json")}

    def send(self, request: Request, credentials: dict[str, str], caller: str = "-") -> Response:
        if not self.shown_when_empty:
            self.start_empty()
        response, name = super().send(request, credentials, caller), request.operation.name
        if not WITH_SECRET.search(name):
            anonymous = super().send(request, {}, "anonymous")
            known = repr(request) + self.shown_when_empty.get(name, "")
            shown = USER_DATA.findall(OTHER_IDS.sub("", anonymous.body.decode(errors="replace")))
            is_allowed = anonymous.status in (401, 403) or WITHOUT_DATA.search(name)
            if not is_allowed or any(data not in known for data in shown):
                self.outcome.findings[name] = f"without credentials: {anonymous.status} {anonymous.body[:200]!r}"
        return response


def reach_all(job: Job, session: Session, operations: Sequence[Operation]) -> None:
    """Reads come last, when there is something to show."""
    for operation in sorted(operations, key=lambda operation: operation.method == "GET"):
        tactics.reach(session, operation)


if __name__ == "__main__":
    key = Path("minitwit.key")
    key.touch(0o600)
    key.write_text("ab" * 32)
    lab.FLAGS |= {"--minitwit-key-file": key.name, **dict.fromkeys(os.environ["SWITCHES"].split(), "")}
    vars(facades).update(NAMES=[name for name in facades.NAMES if name != "beanstalkd"])
    vars(driver).update(Monitor=AnonymousMonitor, run_phases=reach_all)
    driver.main()
