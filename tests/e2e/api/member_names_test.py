"""The members `permissions` and `records`, whose earlier names are refused."""

import pytest
from accounts import administrator

from shared_fixtures import node_fixture

pytestmark = pytest.mark.release

single = node_fixture("--partitions", "2")


@pytest.fixture(scope="module")
def admin(single):
    return administrator(single)


def pointers(response):
    assert response.status == 422, response.text
    return [error["pointer"] for error in response.json["errors"]]


def test_permissions(admin):
    community = admin.post("/v1/spaces", {"name": "Garden"}).json
    path = "/v1/spaces/" + community["id"]
    channel = admin.post(path + "/channels", {"name": "general"}).json
    for record in (community, channel):
        assert record["permissions"] > 0 and "rights" not in record
    assert admin.post("/v1/spaces", community).status == 201  # a response can be sent back

    role = admin.post(path + "/roles", {"name": "x", "permissions": 0x40}).json
    assert role["permissions"] == 0x40
    path += "/roles/" + role["id"]
    assert admin.patch(path, {"permissions": 0x10}).json["permissions"] == 0x10
    assert pointers(admin.patch(path, {"rights": 0x80})) == ["/rights"]
    everybody = f"/v1/spaces/{community['id']}/roles/{community['id']}"
    assert pointers(admin.patch(everybody, {"permissions": 1})) == ["/permissions"]
    assert pointers(admin.patch(path, {"permissions": -1})) == ["/permissions"]


def test_records(admin):
    product = "/v1/cluster/products/minitwit/"
    account = {"type": "account", "id": "1", "username": "ada"}
    assert admin.post(product + "records", {"records": [account]}).json["results"][0]["outcome"] == "new"
    assert [item["id"] for item in admin.get(product + "records").json["items"]] == ["1"]
    assert admin.get(product + "things").status == 404
    assert pointers(admin.post(product + "records", {"records": [{"id": "2"}]})) == ["/records/0/type"]
    assert len(pointers(admin.post(product + "records", {}))) == 1


def test_a_stored_note_is_translated(admin):
    records = [{"type": "account", "id": "7", "username": "eve"},
               {"type": "follow", "id": "7", "owner": "7", "other": "7"}]
    for record in records:
        result, = admin.post("/v1/cluster/products/minitwit/records", {"records": [record]}).json["results"]
    assert result == {"outcome": "refused", "note": "A user cannot follow themselves"}
