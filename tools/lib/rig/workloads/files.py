"""Files are uploaded and deleted. Their bytes are replicated outside the log, so verify() downloads each one."""
import itertools
import random
import time

from rig.workloads.api import PATIENCE_S, Result
from rig.workloads.base import Collection, Context, Item
from rig.workloads.ledger import Finding, Window
from harness import settings

INTACT = "intact"
PERMANENT_FILES = 10
ABSENT = (404, 409)  # 409: an unfinished upload, as a backup holds it if its cut falls into the request


def content_of(key: str) -> bytes:
    rng = random.Random(key)
    return key.encode() + rng.randbytes(rng.randrange(8192))


class Files(Collection):
    kind = "files"
    weight = 4

    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self.uploaded: dict[str, Item] = {}  # by key; no route lists files, so only acknowledged ones can be read
        self.permanent: set[str] = set()
        self.copied_at = 0.0  # when the restored increment was complete; it copies files after its cut

    def setup(self) -> None:
        """Some files are never deleted, so that every fault has old ones to lose."""
        rng = random.Random(0)
        for _ in range(PERMANENT_FILES):
            self.create(self.unique(), rng)
        self.permanent = set(self.uploaded)

    def delete(self, item: Item) -> None:
        if item.key not in self.permanent:
            super().delete(item)

    def create(self, key: str, rng: random.Random) -> Item | None:
        user = rng.choice(self.users)
        result = self.write(key, INTACT, user, "POST", f"/files?name={key}", content_of(key))
        if result.ok:
            self.uploaded[key] = Item(key, INTACT, "/files/" + result.json["id"], user)
        return self.uploaded.get(key)

    def download_all(self) -> dict[str, Result]:
        """Tries each file at random nodes until the response is definite, or the time is over."""
        deadline = time.monotonic() + PATIENCE_S * settings.SLOW
        results: dict[str, Result] = {}
        waiting = list(self.uploaded.values())
        for attempt in itertools.count():
            results |= {item.key: self.api.attempt(item.owner, "GET", item.path) for item in waiting}
            waiting = [item for item in waiting if results[item.key].status not in (200, 410, *ABSENT)]
            if not waiting or (attempt > 0 and time.monotonic() > deadline):
                break
            for user in {item.owner.name: item.owner for item in waiting}.values():
                self.api.require(user, "GET", "/users/me")  # raises if the whole partition is unavailable
            time.sleep(min(0.05 * 2 ** attempt, 1))
        return results

    def read_all(self, restored: Window | None) -> list[Item]:
        items, moment = [], restored[1] if restored else time.monotonic()
        for key, result in self.download_all().items():
            item = self.uploaded[key]
            if result.ok and result.response and result.response.body == content_of(key):
                items.append(item)
            elif result.status not in ABSENT:
                # A backup may lack the bytes of a file that is deleted while it runs.
                if not self.ledger.allows(self.kind, key, None, (moment, max(moment, self.copied_at))):
                    problem = "has other bytes" if result.ok else f"cannot be downloaded from {result}"
                    self.ledger.report(Finding("lost", self.kind, f"{key} ({item.path}) {problem}"))
                self.ledger.reset(self.kind, key)
                del self.uploaded[key]
        return items
