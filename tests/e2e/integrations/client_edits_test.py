"""An edit that a client has given up on, or repeats, does not undo a later one."""
import contextlib
import email.utils
import json
import time

import pytest

from clients_support import CLIENTS, App, Mock, Reply
from console_users import User
from shared_fixtures import node_fixture

pytestmark = [pytest.mark.release, pytest.mark.parametrize("language", CLIENTS), pytest.mark.needs("node")]
node = node_fixture("--partitions", "1", "--workers", "1")


@pytest.fixture(scope="module")
def app(tmp_path_factory):
    return App.from_sources(tmp_path_factory.mktemp("edits"))


def forward(node, ada, seen, clock_ahead_s=0):
    headers = {name: seen.headers[name] for name in ("If-Match", "If-None-Match") if name in seen.headers}
    response = node.client(ada.token).request(seen.method, seen.path, seen.body, headers=headers)
    date = email.utils.formatdate(time.time() + clock_ahead_s, usegmt=True)
    return Reply(response.status, response.json, {"ETag": "W/" + response.headers.get("ETag", '""'), "Date": date})


def writes(mock):
    return [seen for seen in mock.seen if seen.method != "GET"]


def test_edits_that_are_held_back_lose_their_response_or_are_overtaken(app, node, language):
    ada, troubled, held = User(node, "ada"), set(), []
    made = ada.call("POST", "/reminders", {"title": "new", "due_at": "2099-01-01", "recurrence": "FREQ=DAILY"})
    path = "/reminders/" + made["id"]

    def proxy(seen):
        title = (seen.body or {}).get("title")
        if title == "overtaken" and sum(one.body == seen.body for one in mock.seen) <= 5:
            ada.call("PATCH", path, {"content": str(seen.at)})
        if title not in {"held", "lost"} - troubled:
            return forward(node, ada, seen)
        troubled.add(title)
        if title == "held":
            held.append(seen)
        else:
            forward(node, ada, seen)
            ada.call("PATCH", path, {"content": "another's"})
        return None

    with contextlib.closing(Mock(proxy)) as mock:
        shown = app.run(language, [mock.url], """
            const { api } = new Belfry({ nodes, key }), patch = body => api.patchReminder({ id: process.env.ID, body });
            for (const title of ["lost", "overtaken", "held", "second"]) show((await patch({ title })).title);
            for (const _ of [1, 2]) show((await patch({ completed: true })).due_at);
        """, """
            api = Belfry(nodes, key=key).api
            for title in ("lost", "overtaken", "held", "second"):
                show(api.patch_reminder(os.environ["ID"], {"title": title})["title"])
            for _ in range(2):
                show(api.patch_reminder(os.environ["ID"], {"completed": True})["due_at"])
        """, ID=made["id"])
    assert [forward(node, ada, seen).status for seen in held] == [412]
    assert ada.call("GET", path)["title"] == "second"
    assert shown == [["lost"], ["overtaken"], ["held"], ["second"], ["2099-01-02"], ["2099-01-02"]]
    assert [seen.body for seen in writes(mock) if "If-Match" not in seen.headers] == [{"completed": True}]  # the repeat


def test_an_edit_that_is_always_overtaken_fails_for_certain(app, node, language):
    ada = User(node, "ada")
    path = "/reminders/" + ada.call("POST", "/reminders", {"title": "new"})["id"]

    def proxy(seen):
        if seen.method != "GET":
            ada.call("PATCH", path, {"content": str(seen.at)})
        return forward(node, ada, seen)

    with contextlib.closing(Mock(proxy)) as mock:
        shown = app.run(language, [mock.url], """
            const { api } = new Belfry({ nodes, key, retryForMs: 0 });
            await api.patchReminder({ id: process.env.ID, body: { title: "x" } })
              .catch(error => show(error.status, error.uncertain));
        """, """
            try:
                Belfry(nodes, key=key, retry_for=0).api.patch_reminder(os.environ["ID"], {"title": "x"})
            except BelfryError as error:
                show(error.status, error.uncertain)
        """, ID=path.split("/")[2])
    assert (shown, len(writes(mock)), ada.call("GET", path)["title"]) == ([[412, False]], 5, "new")


@pytest.mark.parametrize("arrives", [False, True])
def test_a_late_creation_does_not_undo_an_edit(app, node, language, arrives):
    ada = User(node, "ada")

    def proxy(seen):
        if writes(mock)[:1] != [seen]:
            return forward(node, ada, seen)
        if arrives:
            forward(node, ada, seen)
        return None

    with contextlib.closing(Mock(proxy)) as mock:
        shown = app.run(language, [mock.url], """
            const { api } = new Belfry({ nodes, key });
            for (const text of ["first", "second"]) show((await api.putAutoReply({ body: { text } })).text);
        """, """
            for text in ("first", "second"):
                show(Belfry(nodes, key=key).api.put_auto_reply({"text": text})["text"])
        """)
    assert shown == [["first"], ["second"]] and forward(node, ada, writes(mock)[0]).status == 412


def test_a_completion_without_a_response_finishes_one_occurrence(app, node, language):
    """The proxy's date says that each read comes after the time in which a node ignores a repeat."""
    ada, series = User(node, "ada"), {"title": "new", "due_at": "2099-01-01", "recurrence": "FREQ=DAILY"}
    # The body, and whether the first attempt arrives.
    cases = [({"completed": True}, True), ({"completed": True}, False), ({"status": "done", "title": "x"}, True),
             ({"completed": True, "due_at": "2099-01-02"}, True)]
    by_id = {ada.call("POST", "/reminders", series)["id"]: case for case in cases}
    for one in by_id:
        ada.call("PATCH", "/reminders/" + one, {"completed": True})
    untried = {"/v1/reminders/" + one: arrives for one, (_, arrives) in by_id.items()}

    def proxy(seen):
        if seen.method == "GET" or seen.path not in untried:
            return forward(node, ada, seen, 3600)
        if untried.pop(seen.path):
            forward(node, ada, seen)
        return None

    with contextlib.closing(Mock(proxy)) as mock:
        shown = app.run(language, [mock.url], """
            const { api } = new Belfry({ nodes, key });
            for (const [id, [body]] of JSON.parse(process.env.CASES)) {
              show((await api.patchReminder({ id, body })).due_at);
            }
        """, """
            for one, (body, _) in json.loads(os.environ["CASES"]):
                show(Belfry(nodes, key=key).api.patch_reminder(one, body)["due_at"])
        """, CASES=json.dumps(list(by_id.items())))
    assert shown == [["2099-01-03"]] * len(cases)
    assert {forward(node, ada, seen).status for seen in writes(mock)} == {412}


def test_an_edit_without_a_condition_is_sent_once(app, node, language):
    ada = User(node, "ada")
    made = ada.call("POST", "/reminders", {"title": "new", "due_at": "2099-01-01", "recurrence": "FREQ=DAILY"})
    ada.call("PATCH", "/reminders/" + made["id"], {"completed": True})
    with contextlib.closing(Mock(lambda seen: None if writes(mock) == [seen] else forward(node, ada, seen))) as mock:
        shown = app.run(language, [mock.url], """
            await new Belfry({ nodes, key }).api.patchReminder({ id: process.env.ID, body: { completed: true } })
              .catch(error => show(error.status, error.uncertain));
        """, """
            try:
                Belfry(nodes, key=key).api.patch_reminder(os.environ["ID"], {"completed": True})
            except BelfryError as error:
                show(error.status, error.uncertain)
        """, ID=made["id"])
    assert (shown, len(writes(mock))) == ([[0, True]], 1)


def test_an_uncertain_edit_neither_undoes_another_nor_claims_success(app, node, language):
    ada, due = User(node, "ada"), "2099-01-01T08:00:00Z"
    # The method, more members, whether the first attempt arrives, the other device's edit, and the outcome.
    cases = [("put", {}, True, {"title": "second"}, [412, True]),
             ("patch", {"due_at": due}, True, {"title": "second"}, [412, True]),
             ("patch", {}, False, {"title": "second"}, [412, True]),
             ("patch", {}, False, {"content": "other"}, ["first"]),
             ("put", {"due_at": "2099-02-01T08:00:00.123456+02:00"}, True, {"content": "other"}, ["first"])]
    by_id = {ada.call("POST", "/reminders", {"title": "new", "due_at": due})["id"]: case for case in cases}
    untried = {"/v1/reminders/" + one: case[2:4] for one, case in by_id.items()}

    def proxy(seen):
        if seen.method == "GET" or seen.path not in untried:
            return forward(node, ada, seen)
        arrives, other = untried.pop(seen.path)
        if arrives:
            forward(node, ada, seen)
        ada.call("PATCH", seen.path.removeprefix("/v1"), other)
        return None

    with contextlib.closing(Mock(proxy)) as mock:
        shown = app.run(language, [mock.url], """
            const { api } = new Belfry({ nodes, key });
            for (const [id, [method, more]] of JSON.parse(process.env.CASES)) {
              await api[method + "Reminder"]({ id, body: { title: "first", ...more } })
                .then(one => show(one.title), error => show(error.status, error.uncertain));
            }
        """, """
            api = Belfry(nodes, key=key).api
            for one, (method, more, *_) in json.loads(os.environ["CASES"]):
                try:
                    show(getattr(api, method + "_reminder")(one, {"title": "first", **more})["title"])
                except BelfryError as error:
                    show(error.status, error.uncertain)
        """, CASES=json.dumps(list(by_id.items())))
    assert shown == [case[4] for case in cases]
    for one, case in by_id.items():
        assert ada.call("GET", "/reminders/" + one).items() >= case[3].items()
