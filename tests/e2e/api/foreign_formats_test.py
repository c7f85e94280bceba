"""What other programs write is read as they mean it: web pages, media files, and Discord's times."""
from urllib.parse import urlsplit

import pytest

from chat_users import Community, User, path_of
from shared_fixtures import closing_fixture, node_fixture
from web_site import Site

GIF = b"GIF89a\x01\x00\x01\x00\x00\x00\x00;"

node = node_fixture("--partitions", "1", "--limits", "off", "--link-previews", "--link-preview-allow", "127.0.0.1")
site = closing_fixture(Site)


@pytest.fixture(scope="module")
def ada(node):
    return User(node)


def preview_path(user, text):
    return path_of(user.say(user.id, text)) + "/preview"


def preview(user, text):
    return user.get(preview_path(user, text))


@pytest.mark.parametrize("parameter, head, codec, title", (
    ("", '<meta charset="Shift-JIS">', "cp932", "日本①"),
    ("", "<META CHARSET = ' cp1251 '/>", "cp1251", "Привет"),
    ("", '<meta content="text/html; charset=ks_c_5601-1987" http-equiv=Content-Type>', "cp949", "한국 똠"),
    ("", '<script src=a charset="iso-8859-1"></script><meta charset="utf-8">', "utf-8", "Café"),
    ("", "<!-- > <meta charset=koi8-r> --><link title='<meta charset=koi8-r>'>", "utf-8", "Café"),
    ("", "<script>'<meta charset=koi8-r>'</script><meta name=a content='charset=koi8-r'>", "utf-8", "Café"),
    pytest.param("", "<link rel=a>" * 500 + "<meta charset=gb2312>", "gbk", "中文", id="late"),
    ("", "<!-- \udca9 -->", "utf-8", "蘋果"),
    ("", "<meta charset=utf-16>", "utf-8", "Café"),
    ("", '<?xml version="1.0" encoding="latin2"?>', "iso8859-2", "Łódź"),
    ("; charset=none", "<meta charset=nothing><meta charset=tis-620>", "cp874", "ไทย"),
    ('; charset="UTF-8"', "<meta charset=latin1>", "utf-8", "Café"),
    ("; charset=iso-2022-jp", "", "iso2022-jp", "日本"),
    ("; charset=latin1", "\ufeff", "utf-8", "Café 🎉"),
    *(("; charset=utf-16", "\ufeff", codec, "Café 🎉") for codec in ("utf-16-le", "utf-16-be"))))
def test_a_pages_encoding(ada, site, parameter, head, codec, title):
    page = f"{head}<title>{title}</title>".encode(codec, "surrogateescape")
    assert preview(ada, site.add(page, "text/html" + parameter)).get("title") == title


@pytest.mark.parametrize("parameter", ("", "; charset=utf-8", "; charset=shift_jis"))
def test_text_that_does_not_convert_is_left_out(ada, site, parameter):
    page = b'<meta property=og:title content="Caf\xe9 \xff"><title>Plain</title><meta name=description content="\xff">'
    found = preview(ada, site.add(page + b"cut inside \xe3", "text/html" + parameter))
    assert (found["title"], found.get("description")) == ("Plain", None)


@pytest.mark.parametrize("text, end", (
    ("（URL）です", ""), ("“URL”", ""), ("「URL」を", ""), ("«URL»", ""), ("URL…", ""), ("{URL}", ""),
    ("URL?a[]", "?a[]"), ("URL?é", "?é"), ("[a](URL?a–b.)", "?a–b.")))
def test_a_link_ends_as_in_the_console(ada, site, text, end):
    url = site.add("<title>Title</title>")
    path = urlsplit(url).path
    site.pages |= {path + query: site.pages[path] for query in ("?a[]", "?%C3%A9", "?a%E2%80%93b.")}
    assert preview(ada, text.replace("URL", url)).get("url") == url + end


def test_open_graph_tags_deep_in_the_body(ada, site):
    page = "<title>Site</title></head>" + "<div>" * 50_000 + '<meta property="og:title" content="A &amp; B">'
    assert preview(ada, site.add(page))["title"] == "A & B"


def test_a_page_whose_body_stalls(ada, site):
    assert preview(ada, site.add("<title>Slow</title></head><p>", Content_Length="9999")).get("title") == "Slow"


def test_cookies_last_for_one_fetch(ada, site):
    page = 200, {"Content-Type": "text/html"}, b"<title>Inside</title>"
    redirect = 302, {"Location": "/gate", "Set-Cookie": "seen=1; Path=/"}, b""
    site.pages["/gate"] = lambda: page if site.cookies[-1] else redirect
    assert preview(ada, site.origin + "/gate").get("title") == "Inside"
    preview(ada, site.add("<title>Next</title>"))
    assert site.cookies[-3:] == [None, "seen=1", None]


def test_an_image_is_relative_to_the_base(ada, site):
    site.pages["/static/a.gif"] = 200, {}, GIF
    url = site.add('<base target=a><base href="../static/"><base href="/b/"><meta property=og:image content=a.gif>')
    assert ada.client.get(f"/v1{preview_path(ada, url)}/image").body == GIF


@pytest.mark.parametrize("major, compatible, media", (
    (b"avis", b"msf1iso8", "image/avif"), (b"mif1", b"mif1avif", "image/avif"), (b"XAVC", b"XAVCmp42iso2", "video/mp4"),
    (b"M4B ", b"mp42M4A ", "audio/mp4"), (b"crx ", b"crx isom", None), (b"hevc", b"msf1isom", None),
    (b"none", b"", None)))
def test_a_media_files_brands_and_position(ada, major, compatible, media):
    box = bytes([0, 0, 0, 16 + len(compatible)]) + b"ftyp" + major + bytes(4) + compatible + b"mp42"
    file = ada.client.post("/v1/files?name=a", box + b"\xa9xyz\0\x10\x15\xc7+48.8584+2.2945/", raw=True).json
    content = ada.client.get(f"/v1/files/{file['id']}")
    assert content.headers["Content-Type"] == (media or "application/octet-stream")
    assert content.body.endswith(b"\xc7" + b" " * 16)


@pytest.fixture(scope="module")
def discord(node, ada):
    address = ada.call(201, "POST", f"/channels/{Community(ada).general}/webhooks", {"name": "ci"})["address"]
    return lambda payload: node.client().post(urlsplit(address).path + "/discord?wait=true", payload).json


def test_discords_members_in_the_response(ada, discord):
    response = discord({"content": "hello"})
    message = ada.get(path_of(response))
    assert response == message | {"content": "hello", "channel_id": message["channel"],
                                  "timestamp": message["created_at"], "webhook_id": message["webhook"]}


@pytest.mark.parametrize("sent, shown", (
    *(("2026-03-04" + time, "2026-03-04 09:00:00 UTC") for time in (
        " 09:00:00Z", "T09:00:00+0000", "T09:00:00.123456", " 10:30:00 +0130", " 04:00:00-05", " 09:00:00 UTC")),
    ("2026-03-04", "2026-03-04"), ("4 March, 9 o'clock", "4 March, 9 o'clock")))
def test_an_embeds_timestamp(discord, sent, shown):
    assert discord({"embeds": [{"description": "a", "timestamp": sent}]})["text"] == "a\n" + shown
