"""A push service (RFC 8030) with one browser behind it. It verifies VAPID tokens (RFC 8292) and decrypts (RFC 8291)."""
import base64
import json
import os
import re
import struct
import time
from collections.abc import Callable
from typing import Any

from cryptography.exceptions import InvalidSignature, InvalidTag
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from strict_receivers import Post, Server, reply

DAY_S = 24 * 3600
CURVE = ec.SECP256R1()


def encode(raw: bytes) -> str:
    return base64.urlsafe_b64encode(raw).decode().rstrip("=")


def decode(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


def hkdf(salt: bytes, secret: bytes, info: bytes, length: int) -> bytes:
    return HKDF(hashes.SHA256(), length, salt, info).derive(secret)


class PushService(Server):
    """Its subscription is restricted to `server_key`. `now` returns the cluster's Unix time. push_vendors.py adds the
    rules of the real services."""
    path, default = "/push/subscription", reply(201, Location="/message/1")

    def __init__(self, server_key: str, now: Callable[[], float] = time.time) -> None:
        super().__init__()
        self.server_key, self.now = server_key, now
        self.key, self.auth = ec.generate_private_key(CURVE), os.urandom(16)
        self.point = self.key.public_key().public_bytes(serialization.Encoding.X962,
                                                        serialization.PublicFormat.UncompressedPoint)
        self.claims: dict[str, Any] = {}  # of the last token
        self.signer = server_key  # the key of the last token

    def subscription(self) -> dict[str, Any]:
        """As a browser's PushSubscription.toJSON()."""
        keys = {"p256dh": encode(self.point), "auth": encode(self.auth)}
        return {"endpoint": self.url, "expirationTime": None, "keys": keys}

    def verify(self, authorization: str) -> None:
        found = re.fullmatch(r"vapid t=(([\w-]+)\.([\w-]+))\.([\w-]{86}), k=([\w-]+)", authorization)
        assert found, authorization
        signed, header, claims, signature, key = found.groups()
        self.signer = key
        r, s = (int.from_bytes(half, "big") for half in struct.unpack("32s32s", decode(signature)))
        ec.EllipticCurvePublicKey.from_encoded_point(CURVE, decode(key)).verify(
            utils.encode_dss_signature(r, s), signed.encode(), ec.ECDSA(hashes.SHA256()))
        assert json.loads(decode(header)) == {"typ": "JWT", "alg": "ES256"}
        self.claims = json.loads(decode(claims))
        assert self.claims["aud"] == self.url.removesuffix(self.path), self.claims
        assert 0 < self.claims["exp"] - self.now() <= DAY_S, self.claims

    def decrypt(self, body: bytes) -> bytes:
        salt, record_size, sender = struct.unpack(">16sI66p", body[:86])
        assert len(body) <= 4096 and len(body) - 86 < record_size and sender != decode(self.server_key)
        shared = self.key.exchange(ec.ECDH(), ec.EllipticCurvePublicKey.from_encoded_point(CURVE, sender))
        secret = hkdf(self.auth, shared, b"WebPush: info\0" + self.point + sender, 32)
        key = hkdf(salt, secret, b"Content-Encoding: aes128gcm\0", 16)
        nonce = hkdf(salt, secret, b"Content-Encoding: nonce\0", 12)
        record: bytes = AESGCM(key).decrypt(nonce, body[86:], None).rstrip(b"\0")
        assert record.endswith(b"\2")
        return record[:-1]

    def refuse(self, headers: Any, body: bytes) -> bytes | None:
        """The response to a well-formed request that this service does not accept."""
        assert self.signer == self.server_key, "another key than the subscription's"
        return None

    def take(self, path: str, headers: Any, body: bytes) -> bytes | None:
        with self.lock:
            try:
                assert path == self.path and headers.get_all("Content-Encoding") == ["aes128gcm"], headers
                assert re.fullmatch(r"\d+", headers["TTL"]), headers
                assert re.fullmatch(r"[\w-]{1,32}", headers.get("Topic", "none")), headers
                assert headers["Urgency"] in ("very-low", "low", "normal", "high"), headers
                self.verify(headers["Authorization"])
                if (refusal := self.refuse(headers, body)) is not None:
                    return refusal
                text = self.decrypt(body)
                self.posts.append(Post(headers, text, json.loads(text), self.now()))
            except (AssertionError, InvalidSignature, InvalidTag, LookupError, TypeError, ValueError) as error:
                self.faults.append(repr(error))
                return reply(400)
            return self.replies.popleft() if self.replies else self.default

    def received(self) -> list[Any]:
        """The payloads. One that is sent again replaces its copy, as in the service worker."""
        with self.lock:
            return list({(post.json["type"], post.json["id"], post.json.get("due_at")): post.json
                         for post in self.posts}.values())

    def titles(self) -> list[str]:
        return [payload["title"] for payload in self.received()]
