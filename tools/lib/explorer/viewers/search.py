"""Compares one user's credentials. Then it withholds an author's texts from a reader, and looks for them everywhere."""
import collections
import functools
import random
import re
import time
from collections.abc import Callable, Iterable
from typing import NamedTuple

from explorer import facades
from explorer.accounts import SHARED_CREDENTIALS
from explorer.atomicity.lab import GatedLab
from explorer.atomicity.scene import Scene
from explorer.atomicity.search import SearchMonitor
from explorer.job import Job, Outcome
from explorer.memory import User
from explorer.operations import NATIVE, Request, from_openapi
from explorer.session import Session
from explorer.viewers import credentials, exceptions, reading
from explorer.viewers.reading import OpenStream, name_of
from explorer.viewers.scene import LATE, MESSAGE, NAME, OWN_REACTION, POST, PROFILE, SECRET, ViewedScene
from harness.hooks import HookError

Seen = dict[str, set[str]]  # the kinds of markers, by the name of a read
ALL_OF_AUTHOR = None


class ReleaseLab(GatedLab):
    def settle(self) -> None:
        """A release has no test hooks, so its background work gets some time instead."""
        try:
            super().settle()
        except HookError as error:
            if "has no test hooks" not in str(error):
                raise
            time.sleep(1)


class Change(NamedTuple):
    apply: Callable[[ViewedScene], object]
    withholds: set[str] | None  # these kinds, besides those that a read has lost


CHANGES = {
    "the reader blocks": Change(lambda s: s.do(s.reader, "PUT", f"/users/{s.author.name}/block"), ALL_OF_AUTHOR),
    "the author blocks": Change(lambda s: s.do(s.author, "PUT", f"/users/{s.reader.name}/block"), ALL_OF_AUTHOR),
    "disabling": Change(lambda s: s.do(s.admin, "PATCH", f"/users/{s.author.name}", disabled=True), ALL_OF_AUTHOR),
    "deletion": Change(lambda s: s.do(s.admin, "DELETE", f"/users/{s.author.name}"), ALL_OF_AUTHOR),
    "a ban": Change(lambda s: s.do(s.third, "PUT", f"/spaces/{s.space}/bans/{s.reader.id}", reason="none"),
                    {MESSAGE, SECRET}),
    "a kick": Change(lambda s: s.do(s.third, "DELETE", f"/spaces/{s.space}/members/{s.reader.id}"), {MESSAGE, SECRET}),
    "a removed override": Change(lambda s: s.do(s.third, "DELETE", f"/channels/{s.secret}/overrides/{s.reader.id}"),
                                 {SECRET}),
}


def read_all(scene: ViewedScene, user: User | None, requests: Iterable[Request]) -> Seen:
    """Without a user, it reads as a visitor. A facade that knows no users has only visitors."""
    seen: Seen = collections.defaultdict(set)
    for request in requests:
        api = request.operation.api
        if user and api in SHARED_CREDENTIALS:
            continue
        headers = scene.session.accounts.credentials(user, api) if user else SHARED_CREDENTIALS.get(api, {})
        seen[name_of(request)] |= scene.kinds_in(scene.session.monitor.send(request, headers).text)
    return seen


def report(scene: ViewedScene, cause: str, seen: Seen, is_withheld: Callable[[str], bool]) -> None:
    monitor = scene.session.monitor
    for read, kinds in seen.items():
        place = read.partition(" [")[0]
        for kind in sorted(kind for kind in kinds if is_withheld(kind.removesuffix(LATE))):
            if kind == NAME and kinds - {NAME, OWN_REACTION, OWN_REACTION + LATE}:
                continue  # a text names its author, and is judged itself
            if row := exceptions.of_marker(cause, place, kind.removesuffix(LATE)):
                monitor.outcome.notes.setdefault(row, f"exception: {row}")
            else:
                monitor.report("not withheld", [f"{cause}: {place} shows {kind}"])


def check_credentials(session: Session, lab: GatedLab) -> None:
    """First those of a reader who blocks somebody. Then an owner's, for each read that has not succeeded yet."""
    scene = ViewedScene(session, lab)
    others = credentials.credentials_of(scene, scene.reader)
    streams = credentials.open_streams(scene, others)
    scene.write()
    CHANGES["the reader blocks"].apply(scene)
    time.sleep(credentials.REVOCATION_S)
    scene.write_again()
    credentials.compare_streams(scene, streams)
    requests = reading.native_reads(scene, scene.places)
    credentials.compare_reads(scene, scene.reader, others, requests)
    scene.delete()
    successes = session.monitor.outcome.described
    for name in successes:
        if successes[name] == 0:
            plain, operation = Scene(session, lab), session.operations[name]
            plain.prepare(operation)
            if prelude := session.operations.get(f"PUT {operation.path}"):
                plain.prepare(prelude)
                plain.produce(prelude, {})
            lab.settle()
            requests = [request for request in reading.native_reads(plain, [plain.context.facts])
                        if successes[request.operation.name] == 0]
            credentials.compare_reads(plain, plain.owner, credentials.credentials_of(plain, plain.owner), requests)
            plain.delete()


def check_strangers(session: Session, lab: GatedLab) -> None:
    scene = ViewedScene(session, lab)
    streams = reading.open_streams(scene, scene.stranger)
    scene.write()
    requests = reading.native_reads(scene, scene.places) + reading.facade_reads(scene)
    seen = read_all(scene, scene.stranger, requests)
    for stream in streams:
        seen[name_of(stream.request)] |= scene.kinds_in(stream.read())
        stream.close()
    report(scene, "a stranger", seen, lambda _: True)
    report(scene, "a visitor", read_all(scene, None, requests), lambda _: True)
    scene.delete()


def check_wall(scene: ViewedScene, cause: str, is_withheld: bool) -> None:
    """A wall's owner sees all that visitors see there, and it takes no reaction of a user who does not get it."""
    posts = Request(scene.session.operations["GET /v1/users/{username}/posts"], {"username": scene.author.name})
    public, = read_all(scene, None, [posts]).values()
    own = scene.session.monitor.send(posts, scene.author.credentials[NATIVE])
    unseen = public - scene.kinds_in(own.text) if own.status == 200 else set()
    scene.session.monitor.report("not withheld", (
        f"{cause}: visitors see {kind} under a post, but its author does not" for kind in sorted(unseen)))
    if is_withheld and OWN_REACTION + LATE in public:
        scene.session.monitor.report("not withheld", [f"{cause}: the wall takes the reader's reaction"])


def check_change(session: Session, lab: GatedLab, cause: str) -> None:
    change, scene = CHANGES[cause], ViewedScene(session, lab)
    streams = reading.open_streams(scene, scene.reader)
    scene.write()
    requests = reading.native_reads(scene, scene.places) + reading.facade_reads(scene)
    before = read_all(scene, scene.reader, requests)
    for stream in streams:
        stream.read()
    change.apply(scene)
    lab.settle()
    time.sleep(credentials.REVOCATION_S)
    scene.write_again()
    after = read_all(scene, scene.reader, requests)
    lost = {kind for place in before for kind in before[place] - after[place]
            if kind + LATE not in after[place]} - {NAME, PROFILE, OWN_REACTION}  # a list of members has the first two
    withheld = (set().union(*before.values()) - {OWN_REACTION}) if change.withholds is None else change.withholds | lost
    for stream in streams:
        after[name_of(stream.request)] |= scene.kinds_in(stream.read())
        stream.close()
        if stream.first_id and stream.request.operation.api == NATIVE:
            resumed = OpenStream(scene, stream.request, scene.reader.credentials[NATIVE], stream.first_id)
            after["resumed " + name_of(stream.request)] |= scene.kinds_in(resumed.read())
            resumed.close()
    report(scene, cause, after, withheld.__contains__)
    if cause == "disabling":
        report(scene, "disabling, to a visitor", read_all(scene, None, requests), withheld.__contains__)
    check_wall(scene, cause, POST in withheld and cause != "the reader blocks")
    scene.delete()


def run(job: Job, outcome: Outcome) -> None:
    lab, rng = ReleaseLab(job), random.Random(job.seed)
    lab.start()
    lab.wait_sharded()
    lab.settle()
    operations = from_openapi(lab.document) + [other for other in facades.OPERATIONS if other.api in lab.ports]
    session = Session(SearchMonitor(job, lab, lab.document, outcome), operations, rng)
    outcome.described = {operation.name: 0 for operation in operations
                         if operation.name.startswith("GET /v1/") and not operation.is_stream
                         and not operation.needs_admin and not reading.UNREAD.search(operation.path)}
    checks: dict[str, Callable[[], None]] = {"credentials": lambda: check_credentials(session, lab),
                                             "strangers": lambda: check_strangers(session, lab)}
    checks |= {cause: functools.partial(check_change, session, lab, cause) for cause in CHANGES}
    chosen = [name for name in checks if re.search(job.only or "", name)]
    if not chosen:
        raise ValueError(f"--only {job.only} matches none of: {', '.join(checks)}")
    for name in rng.sample(chosen, len(chosen)):
        print(f"# {name}", file=session.monitor.history)
        checks[name]()
        outcome.trials[name] = 1
    session.monitor.stop_and_verify(compares=False)
