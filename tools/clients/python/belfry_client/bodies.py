"""Converts the queue's requests and responses. With `exact`, a body may be bytes, and must arrive unchanged."""
import base64
import decimal
import itertools
import json
from typing import Any, NoReturn

BYTES = (bytes, bytearray, memoryview)
LISTS = ("messages", "items", "acks", "children")  # the members whose items can have a `body`
READ_BYTES = 65536
INT_DIGITS_MAX = 4300  # Python's default limit


class Encoded(bytes):
    """A document that is JSON already."""


def require_json(value: object, place: str) -> None:
    """Refuses what json.dumps would convert: a tuple, or a key that is no string."""
    if isinstance(value, dict):
        for name, member in value.items():
            if not isinstance(name, str):
                raise TypeError(f"the key {name!r} in {place} would arrive as a string")
            require_json(member, f"{place}.{name}")
    elif isinstance(value, list):
        for at, item in enumerate(value):
            require_json(item, f"{place}[{at}]")
    elif not (value is None or isinstance(value, (str, int, float))):
        raise TypeError(f"{place} ({type(value).__name__}) would not arrive unchanged: "
                        "send JSON values, or bytes as the body")


def exact_message(message: Any) -> Any:
    if not isinstance(message, dict):
        return message
    if isinstance(body := message.get("body"), BYTES):
        return message | {"body": base64.b64encode(body).decode(), "encoding": "base64"}
    require_json(body, "body")
    return message


def refuse(value: object) -> NoReturn:
    advice = "; with exact_bodies=True, a message's body may be bytes" if isinstance(value, BYTES) else ""
    raise TypeError(f"Object of type {type(value).__name__} is not JSON serializable{advice}")


def encode(document: Any, exact: bool = False) -> bytes:
    """Without spaces and escapes, which would count toward the limit of a message."""
    if isinstance(document, Encoded):
        return document
    if exact and isinstance(document, dict):
        document = {name: list(map(exact_message, value)) if name in LISTS and isinstance(value, (list, tuple)) else
                    exact_message(value) if name == "message" else value for name, value in document.items()}
    text = json.dumps(document, allow_nan=False, ensure_ascii=False, separators=(",", ":"), default=refuse)
    return text.encode(errors="backslashreplace")


def repeatable(body: Any) -> Any:
    """Reads a file or an iterator that is a request's body: a retry would find it empty."""
    if hasattr(body, "read"):
        chunks = []
        while chunk := body.read(READ_BYTES):
            chunks.append(chunk.encode("latin-1") if isinstance(chunk, str) else chunk)  # as http.client does
        return b"".join(chunks)
    try:
        return body if isinstance(body, (str, bytes)) else bytes(memoryview(body))
    except TypeError:
        return b"".join(body)


def integer_of(text: str) -> int | decimal.Decimal:
    return decimal.Decimal(text) if len(text) > INT_DIGITS_MAX else int(text)


def decode(data: bytes, exact: bool) -> Any:
    try:
        document = json.loads(data)
    except ValueError:  # one very long integer must not fail the whole batch
        document = json.loads(data, parse_int=integer_of)
    if exact and isinstance(document, dict):
        lists = [value for name in LISTS if isinstance(value := document.get(name), list)]  # a topic counts `messages`
        for message in (document, document.get("message"), *itertools.chain(*lists)):
            if isinstance(message, dict) and message.get("encoding") == "base64":
                message["body"] = base64.b64decode(message["body"])
    return document
