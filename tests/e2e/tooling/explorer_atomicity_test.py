"""The oracle of tools/explore --search, without a cluster."""
import pytest

from explorer.atomicity import partial, views
from explorer.atomicity.scene import Variant, variants_of
from explorer.operations import NATIVE, Operation

pytestmark = pytest.mark.release


def view_of(tag, value):
    return dict(views.flattened("", views.normalized(value, {tag: "~"})))


def test_twins_are_equal_despite_their_names_ids_times_and_neighbours():
    one = [{"name": "zq00001a", "id": "1-7", "at": "2030-01-01T00:00:00Z"}, {"name": "zq00001b"}]
    other = [{"name": "zq00002b"}, {"name": "zq00002a", "id": "3-1", "at": "2030-01-01T00:00:07.1Z"}, *one]
    assert view_of("zq00001", one) == view_of("zq00002", other) != view_of("zq00002", other[1:])


def test_a_half_done_request_differs_from_both_outcomes():
    done, undone = {"sign-in": "403", "key": "401", "audit": "written"}, {"sign-in": "200", "key": "200"}
    half = {"sign-in": "403", "key": "200"}
    assert views.differences(half, [done, done]) == ["key", "audit"]
    assert views.differences(half, [undone]) == ["sign-in"]


def test_only_a_place_where_twins_disagree_is_excused():
    twins = [{"a": "1", "b": "1"}, {"a": "2", "b": "1"}]
    assert views.differences({"a": "3", "b": "3"}, twins) == ["b"]
    assert views.left_to_chance(twins) == ["a"]


def test_a_declaration_excuses_a_kill_but_no_reset():
    batch = Variant(Operation(NATIVE, "POST", "/v1/batch", is_partial=True))
    assert partial.is_declared(batch, "kill") and not partial.is_declared(batch, "reset")
    assert not partial.is_declared(Variant(Operation(NATIVE, "POST", "/v1/other")), "kill")


def test_each_optional_field_and_each_choice_is_a_variant():
    fields = {"name": {"type": "string"}, "note": {"type": "string"}, "on": {"type": "boolean"}}
    operation = Operation(NATIVE, "PUT", "/a", body={"properties": fields, "required": ["name"]})
    assert list(map(str, variants_of(operation))) == ["PUT /a", "PUT /a [note]", "PUT /a [on=True]",
                                                      "PUT /a [on=False]"]
