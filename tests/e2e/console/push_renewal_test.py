"""The service worker renews a push subscription, in Node.js: a browser has no way to end one on request."""
import subprocess
from pathlib import Path

import pytest

pytestmark = [pytest.mark.release, pytest.mark.needs("node")]

WORKER = Path(__file__).resolve().parents[3] / "node/console/web/sw.js"
SCRIPT = """
const [, file, status] = process.argv, listeners = {}
require("vm").runInNewContext(require("fs").readFileSync(file, "utf8"), {
  URL, AbortSignal, location: { href: "https://belfry.example/sw.js" },
  addEventListener: (name, listener) => { listeners[name] = listener },
  fetch: async () => ({ status: Number(status), ok: status < 300 }),
  self: { registration: { getNotifications: async () => [], showNotification: (_, { body }) => console.log(body) } },
})
listeners.pushsubscriptionchange({ newSubscription: {}, waitUntil() {} })
"""


@pytest.mark.parametrize("status, asks", [("201", False), ("401", True)])
def test_the_user_is_asked_to_sign_in_if_the_session_has_expired(status, asks):
    shown = subprocess.run(["node", "-e", SCRIPT, WORKER, status], check=True, capture_output=True, text=True).stdout
    assert ("sign in" in shown) == asks
