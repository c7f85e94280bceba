"""Turns a request into the target, headers and body of its protocol."""
import hashlib
import hmac
import json
import time
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from explorer import mocks
from explorer.facades import LINE
from explorer.operations import PLACEHOLDER, Request
from harness import multipart


@dataclass
class Message:
    method: str
    target: str
    headers: dict[str, str]
    body: bytes


def _bytes(value: Any) -> bytes:
    """A lone surrogate becomes invalid UTF-8."""
    text = value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)
    return text.encode(errors="surrogatepass")


def _form(members: dict[str, Any]) -> str:
    return "&".join(f"{name}={quote(_bytes(value), safe='')}" for name, value in members.items())


def _part(value: Any) -> str | tuple[str, str, bytes]:
    return ("a.gif", "image/gif", value) if isinstance(value, bytes) else _bytes(value).decode(errors="replace")


def _body(request: Request) -> tuple[bytes, str]:
    match request.operation.encoding:
        case "bytes":
            return request.body, "application/octet-stream"
        case "form":
            return _form(request.body).encode(), "application/x-www-form-urlencoded"
        case "multipart":
            return multipart.form(**{name: _part(value) for name, value in request.body.items()})
    return _bytes(request.body), "application/json"


def _beanstalkd(request: Request) -> Message:
    """A whole dialogue, so that a malformed command cannot disturb the next request."""
    command = PLACEHOLDER.sub(lambda found: str(request.path[found[1]]), request.operation.path.replace("/", " "))
    lines = [f"{verb} {request.body[member]}" for verb, member in
             (("use", "tube"), ("watch", "tube"), ("reserve-job", "reserve")) if member in request.body]
    if "data" in request.body:
        data = str(request.body["data"])
        command += f" {len(_bytes(data))}\r\n{data}"
    return Message(LINE, "", {}, _bytes("\r\n".join([*lines, command, "quit", ""])))


def _sqs(request: Request, key: dict[str, str], now: float) -> Message:
    """Signs with AWS Signature Version 4."""
    body, date = _bytes(request.body), time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(now))
    headers = {"content-type": "application/x-amz-json-1.0", "host": mocks.HOST, "x-amz-date": date,
               "x-amz-target": "AmazonSQS." + request.operation.path}
    names, scope = ";".join(headers), f"{date[:8]}/us-east-1/sqs/aws4_request"
    canonical = "\n".join(["POST", "/", "", *map(":".join, headers.items()), "", names,
                           hashlib.sha256(body).hexdigest()])
    signed = "\n".join(["AWS4-HMAC-SHA256", date, scope, hashlib.sha256(canonical.encode()).hexdigest()])
    mac = f"AWS4{key.get('secret_access_key')}".encode()
    for part in [*scope.split("/"), signed]:
        mac = hmac.digest(mac, part.encode(), "sha256")
    headers["Authorization"] = (f"AWS4-HMAC-SHA256 Credential={key.get('access_key_id')}/{scope}, "
                                f"SignedHeaders={names}, Signature={mac.hex()}")
    return Message("POST", "/", headers | request.headers, body)


def encode(request: Request, credentials: dict[str, str], now: float) -> Message:
    operation = request.operation
    if operation.method == LINE:
        return _beanstalkd(request)
    if operation.api == "sqs":
        return _sqs(request, credentials, now)
    path = PLACEHOLDER.sub(lambda found: quote(_bytes(request.path[found[1]]), safe=""), operation.path.split("#")[0])
    message = Message(operation.method, f"{path}?{_form(request.query)}".removesuffix("?"), dict(credentials), b"")
    if request.body is not None:
        message.body, message.headers["Content-Type"] = _body(request)
    message.headers |= request.headers
    return message
