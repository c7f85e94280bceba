"""An edit that a client has given up on, or repeats, does not undo a later one."""
import contextlib

import pytest

from clients_support import CLIENTS, App, Mock, Reply
from console_users import User
from shared_fixtures import node_fixture

pytestmark = [pytest.mark.release, pytest.mark.parametrize("language", CLIENTS), pytest.mark.needs("node")]
node = node_fixture("--partitions", "1", "--workers", "1")


@pytest.fixture(scope="module")
def app(tmp_path_factory):
    return App.from_sources(tmp_path_factory.mktemp("edits"))


def test_edits_that_are_held_back_lose_their_response_or_are_overtaken(app, node, language):
    ada, troubled, held = User(node, "ada"), set(), []
    made = ada.call("POST", "/reminders", {"title": "new", "due_at": "2099-01-01", "recurrence": "FREQ=DAILY"})
    path = "/reminders/" + made["id"]

    def forward(seen):
        headers = {name: seen.headers[name] for name in ("If-Match",) if name in seen.headers}
        response = node.client(ada.token).request(seen.method, seen.path, seen.body, headers=headers)
        return Reply(response.status, response.json, {"ETag": "W/" + response.headers.get("ETag", '""')})

    def proxy(seen):
        title = (seen.body or {}).get("title")
        if title == "always overtaken":
            ada.call("PATCH", path, {"content": str(seen.at)})
        if title not in {"held", "lost"} - troubled:
            return forward(seen)
        troubled.add(title)
        if title == "held":
            held.append(seen)
        else:
            forward(seen)
            ada.call("PATCH", path, {"title": "another's"})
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
    assert [forward(seen).status for seen in held] == [412]
    assert ada.call("GET", path)["title"] == "second"
    assert shown == [["another's"], ["always overtaken"], ["held"], ["second"], ["2099-01-02"], ["2099-01-02"]]
