"""Users who have one of everything that the API can create. Both strangers and measured users are such residents."""
import re

from explorer.atomicity.scene import Scene, Variant
from explorer.encoding import encode
from explorer.operations import NATIVE, Operation
from explorer.scale.lab import MeteredLab
from explorer.scale.listener import Listener
from explorer.session import Session

# These would lock a resident out, part them from their guest, or take the jobs that their stream waits for. An outgoing
# webhook would post each of their events, which makes a run much slower. And each settle() would retry all push
# notifications that do-not-disturb holds back.
NOT_FURNITURE = re.compile(r"second-factor|/auth/|/identities/|/bans/|/block$|/moves$|/webhook$|/do-not-disturb")
# What residents do all day. Each stream must get an event from one of these.
ACTIVITY: dict[str, dict[str, str]] = {
    "POST /v1/channels/{id}/typing": {}, "POST /v1/channels/{id}/messages": {},
    "POST /v1/reminders": {"due_at": "{now}"}, "POST /v1/topics/{topic}/messages": {},
}


def furniture(session: Session) -> list[Operation]:
    """Returns the operations that create something which another operation needs, parents first."""
    found: dict[str, Operation] = {}

    def add_producer_of(operation: Operation) -> None:
        for name in session.plans[operation].producers[:1]:
            add_producer_of(session.operations[name])
            found.setdefault(name, session.operations[name])

    for operation in session.plans:
        add_producer_of(operation)
    wanted = [operation for operation in found.values()
              if operation.api == NATIVE and not operation.needs_admin and not NOT_FURNITURE.search(operation.name)]
    # A conversation or a wall is a channel too. The community's channel comes later, so it is the one that is used.
    return sorted(wanted, key=lambda operation: bool(operation.parameters))


def stream_variants(operation: Operation) -> list[Variant]:
    filters = [name for name, schema in operation.query["properties"].items()
               if schema.get("type") == "string" and name not in ("cursor", "consistency")]
    return [Variant(operation, name) for name in ("", *filters)]


class Resident(Scene):
    lab: MeteredLab

    def __init__(self, session: Session, lab: MeteredLab) -> None:
        super().__init__(session, lab)
        self.partitions = lab.partitions

    def furnish(self) -> "Resident":
        for operation in furniture(self.session):
            for step in self.session.plans[operation].steps:
                if step.fields or step.name not in self.produced:
                    self.produce(self.session.operations[step.name], step.fields)
            self.produce(operation, {})
        return self

    def act(self) -> None:
        for name, fields in ACTIVITY.items():
            self.session.monitor.send(*self.build(Variant(self.session.operations[name]), fields))

    def listen(self, variant: Variant, last_id: str = "") -> Listener:
        """Opens a stream at the gateway."""
        call = self.build(variant, {"credit": 100, "visibility_ms": 3_600_000})
        return Listener(self.lab.gateway.port, encode(call.request, call.credentials, self.lab.now()), last_id)
