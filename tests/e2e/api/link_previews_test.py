"""A node fetches the preview of a message's first link, from allowed addresses only, and within its bounds."""
import contextlib
import gzip
import json
import threading
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

import pytest

from chat_users import Community, User, path_of
from harness import Node, wait
from shared_fixtures import closing_fixture, node_fixture
from web_site import Site

pytestmark = pytest.mark.needs("root")
GIF = b"GIF89a\x01\x00\x01\x00\x00\x00\x00;"
NONE = {"status": "none"}

node = node_fixture("--partitions", "2", "--workers", "1", "--limits", "off", "--link-previews",
                    "--link-preview-allow", "127.0.0.1", "--webhook-allow", "127.0.0.0/8")
site = closing_fixture(Site)
private_site = closing_fixture(lambda: Site("127.0.0.2"))


@pytest.fixture(scope="module")
def ada(node):
    return User(node)


def path_for(user, text):
    return path_of(user.say(user.id, text)) + "/preview"


def preview(user, text):
    return user.get(path_for(user, text))


def meta(**properties):
    return "".join(f'<meta property="og:{name}" content="{value}">' for name, value in properties.items())


def test_previews_are_off_by_default(site):
    with contextlib.closing(Node("--partitions", "1", "--link-preview-allow", "127.0.0.1").start()) as plain:
        user, url = User(plain), site.add(meta(title="Off", image="/off.gif"))
        assert preview(user, url) == {"status": "off"}
        user.call(404, "GET", path_for(user, url) + "/image")
    assert urlsplit(url).path not in site.requests


def test_open_graph_with_a_relative_image_after_a_redirect(ada, site):
    site.pages["/pages/a%20b.gif"] = 200, {"Content-Type": "application/octet-stream"}, GIF
    page = site.add("<title>No</title>" + meta(title="A &amp; <b>B</b>", description="one\n  two\u202e",
                                               site_name="News", image="a b.gif", url="http://127.0.0.2/other"))
    site.pages["/short"] = 301, {"Location": page}, b""
    path = path_for(ada, f"see {site.origin}/short.")
    for _ in range(2):
        assert ada.get(path) == {"status": "ok", "url": site.origin + "/short", "title": "A & <b>B</b>",
                                 "description": "one two", "site_name": "News", "has_image": True}
        image = ada.client.get(f"/v1{path}/image")
        assert (image.body, image.headers["Content-Type"]) == (GIF, "image/gif")
    assert (site.requests.count("/short"), site.requests.count("/pages/a%20b.gif")) == (1, 1)


def test_a_query_is_sent_percent_encoded(ada, site):
    page = site.pages[urlsplit(site.add("<title>Found</title>")).path]
    site.pages["/find?q=%E6%97%A5%C3%A9&r=%20"] = page
    url = site.origin + "/find?q=日é&r=%20"
    assert preview(ada, url).items() >= {"status": "ok", "url": url, "title": "Found"}.items()


PAGES = {
    "plain": ("<title>plain</title>", {}),
    "card": ('<title>no</title><meta name="twitter:title" content="card">', {}),
    "Привет": ("<title>Привет</title>".encode("koi8-r"), {"media": "text/html; charset=KOI8-R"}),
    "日本": ('<meta charset="Shift_JIS"><title>日本</title>'.encode("shift_jis"), {}),
    "“é”": ("<title>“é”</title>".encode("cp1252"), {"media": "text/html;charset=iso-8859-1"}),
    "readable": (b'<meta property="og:title" content="a\xff"><title>readable</title>', {}),
    "in the body": ("<head></head><svg><title>no</title></svg>" + meta(title="in the body"), {}),
    "late": ("<head><script>" + "f(x);" * 130_000 + "</script><title>late</title></head>", {}),
    "endless": (gzip.compress(b"<title>endless</title></head>" + b"<div>" * 4_000_000), {"Content_Encoding": "gzip"}),
    "é" * 199 + "…": ("<title>" + "é" * 5000, {}),
}


@pytest.mark.parametrize("title", PAGES, ids=range(len(PAGES)))
def test_titles(ada, site, title):
    body, options = PAGES[title]
    assert preview(ada, site.add(body, **options))["title"] == title


@pytest.mark.parametrize("text, end", (
    ("(URL)", ""), ("**URL**!", ""), ("[label](URL), and http://127.0.0.2/", ""), ("URL_(a)?", "_(a)"),
    ("[http://127.0.0.2/](URL)", ""), ("`http://127.0.0.2/` URL", ""), ("`URL`", None), ("```\nURL\n```", None),
    ("> URL", None), ("<URL>", None), ("ftp://127.0.0.1/", None), ("no link", None),
    ("[http://127.0.0.2/](ftp://127.0.0.1/) URL", ""),
    pytest.param("http://127.0.0.2/](" * 800 + " URL", None, id="many labels")))
def test_which_link(ada, site, text, end):
    url = site.add("<title>Title</title>")
    site.pages[urlsplit(url).path + (end or "")] = site.pages[urlsplit(url).path]
    assert preview(ada, text.replace("URL", url)).get("url") == (None if end is None else url + end)


def test_what_is_no_page_has_no_preview(ada, site):
    site.pages["/loop"] = 302, {"Location": "/loop"}, b""
    for url in (site.origin + "/missing", site.add("<title>a</title>", "text/plain"), site.add("<p>no title"),
                site.add(""), site.origin + "/loop", site.add("", status=302, Location="file:///dev/null"),
                site.add("<title>a</title>").replace("//", "//user:password@")):
        assert preview(ada, url) == NONE, url
    assert site.requests.count("/loop") == 6


def test_only_small_raster_images_are_served(ada, site):
    assert preview(ada, url := site.add(GIF, "image/gif")) == {"status": "ok", "url": url, "has_image": True}
    for body, media in (("<svg xmlns='http://www.w3.org/2000/svg'/>", "image/svg+xml"), ("<script>", "image/png"),
                        (GIF + bytes(1 << 20), "image/gif")):
        ada.call(404, "GET", path_for(ada, site.add(meta(title="a", image=site.add(body, media)))) + "/image")


def test_a_private_address_is_not_contacted(ada, site, private_site):
    page, image = private_site.add("<title>Secret</title>"), private_site.add(GIF, "image/gif")
    port = urlsplit(page).port
    for url in (page, site.add("", status=302, Location=page), page.replace("127.0.0.2", "2130706434"),
                f"http://[::ffff:127.0.0.2]:{port}/pages/0"):
        assert preview(ada, url) == NONE
    for url in image, site.add("", status=307, Location=image):
        ada.call(404, "GET", path_for(ada, site.add(meta(title="a", image=url))) + "/image")
    assert private_site.requests == []


def test_a_page_that_exhausts_the_parser_harms_nothing(ada, site):
    assert preview(ada, site.add("<div>" * 200_000 + "<title>deep</title>")) == NONE
    assert preview(ada, site.add("<title>next</title>"))["title"] == "next"


def test_readers_share_a_fetch_and_a_silent_site_times_out(node, ada, site):
    released = threading.Event()

    def silent():
        released.wait(120)
        return 200, {"Content-Type": "text/html"}, b"<title>too late</title>"

    def ask(path):
        return node.client(ada.client.token).get("/v1" + path)

    site.pages |= {f"/silent{n}": silent for n in range(6)}
    paths = [path_for(ada, f"{site.origin}/silent{n}") for n in range(6)]
    other, url = User(node), site.add("<title>other</title>")
    try:
        with ThreadPoolExecutor(8) as pool:
            responses = pool.map(ask, paths + paths[:2])
            wait("the fetches", lambda: sum("silent" in path for path in site.requests) >= 6)
            assert preview(other, url)["title"] == "other"
            assert [response.json for response in responses] == [NONE] * 8
    finally:
        released.set()
    assert sum("silent" in path for path in site.requests) == 6


def test_a_preview_follows_its_message(node, ada, site):
    bob, stranger = User(node), User(node)
    message = ada.say(ada.talk(bob), site.add(meta(title="first", image=site.add(GIF))))
    path = path_of(message) + "/preview"
    assert bob.get(path)["title"] == "first"
    for suffix in "", "/image":
        stranger.call(404, "GET", path + suffix)
        assert node.client().get("/v1" + path + suffix).status == 401
    ada.call(200, "PATCH", path_of(message), {"text": site.add("<title>second</title>")})
    assert bob.get(path)["title"] == "second"
    ada.call(204, "DELETE", path_of(message))
    bob.call(404, "GET", path)


def test_a_webhooks_message_has_none(node, ada, site):
    address = ada.call(201, "POST", f"/channels/{Community(ada).general}/webhooks", {"name": "ci"})["address"]
    message = node.client().post(urlsplit(address).path, {"text": site.add("<title>a</title>")}).json
    assert ada.get(path_of(message) + "/preview") == NONE


def oembed_link(url, media="application/json+oembed"):
    return f'<link rel="alternate" type="{media}" href="{url}">'


def test_oembed_gives_title_author_and_image_but_no_html(ada, site):
    document = {"type": "video", "title": "A <b>\nfilm", "author_name": "Zoé\u202e", "provider_name": "Films",
                "thumbnail_url": "still.gif", "html": "<iframe>", "url": "/other", "id": 10 ** 20}
    site.pages["/api/oembed?a=1&b=2"] = 200, {"Content-Type": "text/javascript"}, json.dumps(document).encode()
    site.pages["/api/still.gif"] = 200, {}, GIF
    url = site.add(meta(title="Site", description="About", image="/logo") + oembed_link("/xml", "text/xml+oembed") +
                   "</head><body>" + oembed_link("/api/oembed?a=1&amp;b=2"))
    path = path_for(ada, url)
    assert ada.get(path) == {"status": "ok", "url": url, "title": "A <b> film", "author": "Zoé", "site_name": "Films",
                             "description": "About", "has_image": True}
    assert ada.client.get(f"/v1{path}/image").body == GIF
    assert site.requests.count("/api/oembed?a=1&b=2") == 1


def test_character_references_in_oembed(ada, site):
    for title, shown in (("Tom &#038; Ann&#8217;s caf&#xE9; &amp;lt; R&D", "Tom & Ann’s café &lt; R&D"),
                         ("caf&eacute;", "Own"), ("&#xD800; &#99999999999999999999;", "Own")):
        link = oembed_link(site.add(json.dumps({"title": title, "author_name": "O&#039;Neil"})))
        assert preview(ada, site.add("<title>Own</title>" + link)).items() >= {"title": shown,
                                                                               "author": "O'Neil"}.items()


def test_oembed_alone_makes_a_preview(ada, site):
    for document, expected in (({"title": None, "author_name": "é" * 500}, {"author": "é" * 99 + "…"}),
                               ({"type": "photo", "url": site.add(GIF).removeprefix("http:")}, {"has_image": True})):
        url = site.add(oembed_link(site.add(json.dumps(document)), "text/json+oembed"))
        assert preview(ada, url) == {"status": "ok", "url": url, "has_image": False, **expected}


def test_unusable_oembed_leaves_the_pages_own_preview(ada, site, private_site):
    private = private_site.add('{"title": "Secret"}')
    bodies = ("[]", "<title>no</title>", '{"title": 1}', "[" * 60_000, json.dumps({"title": "a", "html": "x" * 70_000}))
    for link in (*map(site.add, bodies), site.add('{"title": "Gone"}', status=404), private,
                 site.add("", status=302, Location=private)):
        assert preview(ada, site.add("<title>Own</title>" + oembed_link(link)))["title"] == "Own"
    thumbnail = site.add(json.dumps({"thumbnail_url": private_site.add(GIF)}))
    ada.call(404, "GET", path_for(ada, site.add(oembed_link(thumbnail))) + "/image")
    assert private_site.requests == []
