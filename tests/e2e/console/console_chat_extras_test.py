"""Link previews, webhooks' markup, the chat pipeline and scripts in groups, in a real browser."""
import contextlib
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from console_users import Tab, User
from harness import wait
from harness.browser import Browser
from harness.cli import operate
from shared_fixtures import closing_fixture, node_fixture
from web_site import Site

pytestmark = [pytest.mark.release, pytest.mark.heavy, pytest.mark.needs("browser")]

# Each worker has its own cache of previews, and the browser may ask for page and image on different connections.
server = node_fixture("--partitions", "2", "--workers", "1", "--link-previews", "--link-preview-allow", "127.0.0.1")
site = closing_fixture(Site)
browser = closing_fixture(Browser)


@pytest.fixture
def tab(browser):
    """Opens tabs. An error in a page fails the test; a refused request is none."""
    browser.errors.clear()
    with contextlib.ExitStack() as tabs:
        yield lambda user, view: tabs.enter_context(contextlib.closing(Tab(browser, user, view)))
    assert [error for error in browser.errors if "status of 4" not in error] == []


def test_an_administrator_sets_the_pipeline(server, tab):
    root = User(server, "root")
    operate(server, "admin", root.name)
    operate(server, "api", "PUT", "/v1/topics/keeps", "{}")
    page = tab(root, "operate/queues")
    page.push("Chat pipeline", "summary")
    page.has(".chat-pipeline form")
    page.fill(pipeline_topics="spam, keeps")
    page.push("Save", ".chat-pipeline button")
    page.has(".chat-pipeline .error", "keeps acknowledged messages")
    page.fill(pipeline_topics="spam, translate")
    page.push("Save", ".chat-pipeline button")
    page.has(".chat-pipeline table", "Delivery")
    assert page.texts(".chat-pipeline tbody th") == ["spam", "translate", "chat-pipeline.delivery"]
    page.check(".chat-pipeline")
    page.fill(pipeline_topics="")
    page.push("Save", ".chat-pipeline button")
    page.lacks(".chat-pipeline table")


def test_a_script_stays_in_groups_when_it_is_switched_off(server, tab):
    ada = User(server, "ada")
    page = tab(ada, "me/scripts/incoming")
    page.has(".programs textarea")
    page.fill(source="drop()", groups=True)
    page.push("Save")
    wait("the script", lambda: ada.request("GET", "/users/me/scripts/incoming").json.get("groups"))
    page.check(".programs")
    page.go("me/scripts")
    page.has(".programs header .choice")
    page.click(".programs header .choice input")
    ada.until("/users/me/scripts/incoming", lambda script: script["groups"] and not script["enabled"])


def test_a_link_has_a_preview_of_text_and_a_proxied_image(server, site, tab):
    ada, bob = User(server, "ada"), User(server, "bob")
    image = site.add((Path(__file__).resolve().parents[2] / "fixtures/media/exif.png").read_bytes(), "image/png")
    url = site.add(f"""<meta property="og:title" content="<img src={image}> *Launch*">
        <meta property="og:site_name" content="News"><meta property="og:image" content="{image}">
        <meta name="description" content="{'The bells ring again. ' * 20}">""")
    channel = ada.chat(bob)
    message = ada.write(channel, "look: " + url)
    page = tab(bob, "talks/" + channel)
    page.wait("document.querySelector('.link-preview img')?.naturalWidth > 0")
    assert page.texts(".link-preview b") == [f"<img src={image}> *Launch*"]
    assert page.js("document.querySelector('.link-preview').href") == url
    assert len(site.requests) == 2
    assert page.js("performance.getEntriesByType('resource').every(one => one.name.startsWith(location.origin))")
    page.check(".message")
    ada.call("PATCH", f"/channels/{channel}/messages/{message}", {"text": site.add("<title>Edited</title>")})
    page.has(".link-preview", "Edited")
    page.lacks(".link-preview img")


def test_a_slack_message_is_drawn_as_slack_draws_it(server, tab):
    ada = User(server, "ada")
    space, channel = ada.community()
    address = urlsplit(ada.call("POST", f"/channels/{channel}/webhooks", {"name": "ci"})["address"]).path
    text = "*bold* ~gone~ pkg/__main__.py 2*3 [a](b) ```ValueError: boom\n  at x``` after"
    attachment = {"title": "[FIRING] Disk ", "title_link": "http://127.0.0.1/a b", "text": text}
    assert server.client().post(address + "/slack", {"attachments": [attachment]}).status == 200
    page = tab(ada, f"spaces/{space}/{channel}")
    page.has(".message pre")
    assert page.texts(".message .text :is(strong, s, pre)") == [
        "[FIRING] Disk", "bold", "gone", "ValueError: boom\n  at x"]
    assert page.js("document.querySelector('.message .text a').href") == "http://127.0.0.1/a%20b"
    page.has(".message .text p", "gone pkg/__main__.py 2*3 [a](b)")
    page.has(".message .text p", "after")
