"""Measures the cases of one operation at the gateway, beside the strangers who exist by then."""
import re
import time

from explorer.atomicity.scene import Variant, variants_of
from explorer.monitor import is_success
from explorer.operations import NATIVE, Operation
from explorer.scale.costs import Cost
from explorer.scale.lab import MeteredLab
from explorer.scale.listener import Listener
from explorer.scale.residents import Resident, stream_variants
from explorer.session import Session
from explorer.vocabulary import CHOICES, SYNONYMS

PAGE = {"limit": 3, "no": 3}  # so small that the few strangers already fill a public list's page
DELETES_A_PARENT = re.compile(r"^DELETE /v1/\w+/[^/]+$")
CALM_S = 0.1  # cached rows expire


def _text_fields(operation: Operation) -> list[str]:
    fields = operation.query["properties"] | (operation.body or {}).get("properties", {})
    return [name for name in fields if SYNONYMS.get(name, name) == "text"]


def cases_of(operation: Operation) -> list[Variant]:
    """The plain request, each optional field, and each kind of text: a text decides who is notified or what matches."""
    variants = [variant for variant in variants_of(operation) if variant.field not in ("consistency", "cursor", *PAGE)]
    return variants + [Variant(operation, name, text) for name in _text_fields(operation)
                       for text in dict.fromkeys(CHOICES["text"][1:])]


class Trials:
    def __init__(self, session: Session, lab: MeteredLab) -> None:
        self.session, self.lab = session, lab
        self.strangers: list[Resident] = []
        self.listeners: list[Listener] = []
        self.reader = Resident(session, lab).furnish()
        self.deletes_scenes = True  # or they remain as further strangers

    def populate(self, count: int) -> None:
        """Adds strangers up to this count. Each keeps every kind of stream open at the gateway."""
        streams = [stream_variants(operation)[-1] for operation in self.session.plans
                   if operation.is_stream and not operation.needs_admin]
        added = [Resident(self.session, self.lab).furnish() for _ in range(count - len(self.strangers))]
        self.strangers += added
        # Streams that open together do their periodic work together, so it disturbs few measurements.
        self.listeners += [stranger.listen(variant) for stranger in added for variant in streams]
        self._calm_down()

    def _let_strangers_act(self) -> None:
        for stranger in self.strangers:
            stranger.act()
        self._calm_down()

    def _calm_down(self) -> None:
        self.lab.settle()
        time.sleep(CALM_S)

    def measure(self, operation: Operation) -> dict[str, Cost]:
        """Returns the cost of each case that succeeds."""
        print(f"# {operation.name} beside {len(self.strangers)}", file=self.session.monitor.history)
        return self._measure_stream(operation) if operation.is_stream else self._measure_requests(operation)

    def _stage(self, operation: Operation) -> Resident:
        plan = self.session.plans[operation]
        is_read = operation.method == "GET" and operation.api in (NATIVE, "beep")  # other facades' GETs may write
        if is_read and not plan.steps and self.reader.produced.issuperset(plan.producers[:1]):
            return self.reader
        scene = Resident(self.session, self.lab)
        if DELETES_A_PARENT.search(operation.name) or _text_fields(operation):  # which reaches an audience
            scene.furnish()
        scene.prepare(operation)
        self.lab.settle()
        return scene

    def _leave(self, scene: Resident) -> None:
        if self.deletes_scenes and scene is not self.reader:
            scene.delete()

    def _send(self, scene: Resident, variant: Variant) -> Cost | None:
        call = scene.build(variant, PAGE)
        with self.lab.measuring() as cost:
            response = self.session.monitor.send_to(self.lab.gateway_ports[variant.operation.api], *call)
        return cost if is_success(variant.operation, response) else None

    def _measure_requests(self, operation: Operation) -> dict[str, Cost]:
        """The cases share a scene, unless one of them has used it up."""
        scene, is_used, costs = self._stage(operation), False, {}
        for variant in cases_of(operation):
            cost = None if is_used and operation.method == "DELETE" else self._send(scene, variant)
            if cost is None and is_used:
                self._leave(scene)
                scene = self._stage(operation)
                cost = self._send(scene, variant)
            is_used = cost is not None and operation.method != "GET"
            if cost is not None:
                costs[str(variant)] = cost
        self._leave(scene)
        return costs

    def _measure_stream(self, operation: Operation) -> dict[str, Cost]:
        """A listener stays while the strangers act, and gets its own events. Then it resumes from before all that."""
        costs: dict[str, Cost] = {}
        staying = []
        for variant in stream_variants(operation):
            scene = Resident(self.session, self.lab).furnish()
            self._calm_down()
            with self.lab.measuring() as costs[f"{variant}: open"]:
                listener = scene.listen(variant)
                listener.drain()
            scene.act()
            self._calm_down()
            listener.drain()
            staying.append((variant, scene, listener, listener.last_id))
        self._let_strangers_act()
        for variant, scene, listener, last_id in staying:
            with self.lab.measuring() as costs[f"{variant}: deliver"]:
                scene.act()
                listener.drain()
            listener.close()
            self._calm_down()
            with self.lab.measuring() as costs[f"{variant}: resume"]:
                resumed = scene.listen(variant, last_id)
                resumed.drain()
            resumed.close()
            if not (listener.events and resumed.is_open):
                self.session.monitor.report("silent stream", [f"{variant} gets no event: extend ACTIVITY"])
            self._leave(scene)
            self._calm_down()
        return costs
