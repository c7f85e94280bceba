"""An edit that a client has given up on, or repeats, does not undo a later one."""
import contextlib
import json

import pytest

from clients_support import CLIENTS, App, Mock, Reply
from console_users import User
from shared_fixtures import node_fixture

pytestmark = [pytest.mark.release, pytest.mark.parametrize("language", CLIENTS), pytest.mark.needs("node")]
node = node_fixture("--partitions", "1", "--workers", "1")


@pytest.fixture(scope="module")
def app(tmp_path_factory):
    return App.from_sources(tmp_path_factory.mktemp("edits"))


def forward(node, ada, seen):
    headers = {name: seen.headers[name] for name in ("If-Match",) if name in seen.headers}
    response = node.client(ada.token).request(seen.method, seen.path, seen.body, headers=headers)
    return Reply(response.status, response.json, {"ETag": "W/" + response.headers.get("ETag", '""')})


def test_edits_that_are_held_back_lose_their_response_or_are_overtaken(app, node, language):
    ada, troubled, held = User(node, "ada"), set(), []
    made = ada.call("POST", "/reminders", {"title": "new", "due_at": "2099-01-01", "recurrence": "FREQ=DAILY"})
    path = "/reminders/" + made["id"]

    def proxy(seen):
        title = (seen.body or {}).get("title")
        if title == "always overtaken":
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
            for (const title of ["lost", "always overtaken", "held", "second"]) show((await patch({ title })).title);
            for (const _ of [1, 2]) show((await patch({ completed: true })).due_at);
        """, """
            api = Belfry(nodes, key=key).api
            for title in ("lost", "always overtaken", "held", "second"):
                show(api.patch_reminder(os.environ["ID"], {"title": title})["title"])
            for _ in range(2):
                show(api.patch_reminder(os.environ["ID"], {"completed": True})["due_at"])
        """, ID=made["id"])
    assert [forward(node, ada, seen).status for seen in held] == [412]
    assert ada.call("GET", path)["title"] == "second"
    assert shown == [["lost"], ["always overtaken"], ["held"], ["second"], ["2099-01-02"], ["2099-01-02"]]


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
