"""Thumbnails of uploaded images."""
import pytest

from shared_fixtures import node_fixture

PNG = b"\x89PNG\r\n\x1a\n" + bytes(1000)
JPEG = bytes.fromhex("ffd8 ffdb0004 0001 ffda0002 0102 ffd9")
WITH_COMMENT = JPEG[:2] + b"\xff\xfe\x00\x08secret" + JPEG[2:]

node = node_fixture("--partitions", "2")


@pytest.fixture(scope="module")
def users(node):
    return node.signup("ada"), node.signup("bob")


def upload(client, content, query=""):
    return "/v1/files/" + client.post("/v1/files" + query, content, raw=True).json["id"]


def put(client, file, content):
    response = client.request("PUT", file + "/thumbnail", content, raw=True)
    return response.json["errors"][0]["code"] if response.status == 422 else response.status


def test_a_thumbnail_has_the_readers_and_the_lifetime_of_its_file(users):
    ada, bob = users
    file = upload(ada, PNG)
    small = file + "?thumbnail=true"
    assert ada.get(small).body == PNG
    assert (put(bob, file, JPEG), put(ada, file, WITH_COMMENT), put(ada, file, WITH_COMMENT)) == (404, 204, 204)
    assert bob.get(small).status == 404
    post = ada.post("/v1/users/me/posts", {"files": [file.split("/")[-1]]}).json
    shown, whole = bob.get(small), bob.get(file)
    assert (shown.body, shown.headers["Content-Type"], whole.body) == (JPEG, "image/jpeg", PNG)
    assert [bob.get(small, headers={"If-None-Match": one.headers["ETag"]}).status for one in (shown, whole)] == [
        304, 200]
    assert put(ada, file, JPEG) == 409
    ada.delete(f"/v1/channels/{post['channel']}/messages/{post['id']}")
    assert (ada.get(small).status, bob.get(small).status) == (404, 404)


def test_a_thumbnail_needs_the_scope_of_an_upload(node, users):
    writer, reader = (node.client(users[0].post("/v1/api-keys", {"name": "key", "scopes": [scope]}).json["key"])
                      for scope in ("channels:write", "channels:read"))
    file = upload(writer, PNG)
    assert (put(reader, file, JPEG), put(writer, file, JPEG)) == (403, 204)


def test_what_is_no_thumbnail_is_refused(users):
    ada, _ = users
    file = upload(ada, PNG)
    assert [put(ada, file, content) for content in (b"", b"<svg>", PNG[:20])] == ["not_a_picture"] * 3
    assert put(ada, upload(ada, bytes(1000)), JPEG) == "not_a_picture"
    assert put(ada, file, JPEG[:-2] + b"\x01" * 300 + JPEG[-2:]) == "too_large"
    assert put(ada, file, JPEG + bytes(65536)) == 413
    assert put(ada, upload(ada, PNG + bytes(200_000), "?size=400000"), JPEG) == 409
