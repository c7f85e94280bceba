"""What the API shows of a scene, in a form in which twins are equal, and the comparison with whole outcomes."""
import json
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

View = dict[str, str]  # by place, such as "GET /v1/users/me .role"
ABSENT = "absent"
SHOWN_PLACES = 4

_TAG = re.compile(r"zq\d{5}")
_OPAQUE = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+Z|[\w-]{20,}|^\d+-\d+$")
# These depend on the time, on a random partition, or on how many commands it took.
_VOLATILE = re.compile(r"cursor|(^|_)(age|idle|oldest|lag|busy)_|"
                       r"^(partition|version|key|parked|seq|prefix|receipt|nonce)$")


def _is_loose_upload(item: Any) -> bool:
    """An account's export lists a file that nothing shows until it expires, like any abandoned upload."""
    return isinstance(item, dict) and item.get("type") == "file" and not {"message", "picture"} & item["data"].keys()


def normalized(value: Any, aliases: Mapping[str, str]) -> Any:
    """Replaces ids, times and the aliases' keys. Sorts lists, and drops their items that belong to other scenes."""
    if isinstance(value, dict):
        return {normalized(name, aliases) if _TAG.search(name) else name: normalized(member, aliases)
                for name, member in value.items() if not _VOLATILE.search(name)
                and not (name == "position" and "items" in value)}
    if isinstance(value, list):
        texts = sorted(json.dumps(normalized(item, aliases)) for item in value if not _is_loose_upload(item))
        return [json.loads(text) for text in texts if not _TAG.search(text)]
    if isinstance(value, str):
        for text, alias in aliases.items():
            value = value.replace(text, alias)
        return _OPAQUE.sub("#", value)
    return value


def flattened(place: str, value: Any) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict):
        for name, member in value.items():
            yield from flattened(f"{place}.{name}", member)
    elif isinstance(value, list):
        yield place + ".length", str(len(value))
        for number, item in enumerate(value):
            yield from flattened(f"{place}[{number}]", item)
    else:
        yield place, str(value)


def differences(view: View, twins: Sequence[View]) -> list[str]:
    """The places at which the view differs from an outcome. A place at which its twins disagree is left to chance."""
    first = twins[0]
    return [place for place in view | first if view.get(place) != first.get(place)
            and all(twin.get(place) == first.get(place) for twin in twins)]


def left_to_chance(twins: Sequence[View]) -> list[str]:
    return sorted({place for twin in twins[1:] for place in differences(twin, twins[:1])})


def explain(view: View, outcomes: Mapping[str, Sequence[View]]) -> str:
    lines = []
    for name, twins in outcomes.items():
        places = sorted(differences(view, twins), key=lambda place: "GET " in place)  # behaviour says more
        lines.append(f"  unlike {name} at {len(places)} places:")
        lines += [f"    {place}: {view.get(place, ABSENT)[:80]}, not {twins[0].get(place, ABSENT)[:80]}"
                  for place in places[:SHOWN_PLACES]]
    return "\n".join(lines)
