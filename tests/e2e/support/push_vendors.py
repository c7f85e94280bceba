"""The push services of the browsers' vendors, where they differ from the RFCs.

The rules are from Apple's "Sending web push notifications in web apps and browsers", Mozilla's autopush documentation,
and the responses of FCM and WNS that users of Web Push libraries have reported.
"""
import re
from typing import Any

from push_service import PushService
from strict_receivers import reply

HOUR_S = 3600


class Fcm(PushService):
    """Chrome. Errors are plain text."""
    gone = reply(410, b"push subscription has unsubscribed or expired.\n")
    throttled = reply(429, Retry_After=900)
    COLLAPSE_KEYS = 4

    def refuse(self, headers: Any, body: bytes) -> bytes | None:
        if self.signer != self.server_key:
            return reply(403, b"the VAPID credentials in the authorization header do not correspond to the credentials "
                              b"used to create the subscriptions.\n")
        return None

    def stored(self) -> list[Any]:
        """What a device gets that was offline. A Topic is a collapse key, of which only a few are kept."""
        keys = [post.headers["Topic"] for post in self.posts if "Topic" in post.headers][-self.COLLAPSE_KEYS:]
        return [post.json for post in self.posts if post.headers["Topic"] in (None, *keys)]


class Apple(PushService):
    """Safari. It demands a public contact, and asks for at most one new token an hour."""
    gone = reply(410, {"reason": "Unregistered"})
    throttled = reply(429, {"reason": "TooManyRequests"}, Retry_After=900)
    token, token_since = "", float("-inf")

    def refuse(self, headers: Any, body: bytes) -> bytes | None:
        contact = re.fullmatch(r"(?:mailto:[^@\s]+@|https://)([\w-]+(?:\.[\w-]+)+)(/\S*)?", self.claims.get("sub", ""))
        if not contact or contact[1].endswith((".local", ".localhost", ".invalid")):
            return reply(403, {"reason": "BadJwtToken"})
        if self.signer != self.server_key:
            return reply(400, {"reason": "VapidPkHashMismatch"})
        if headers["Authorization"] != self.token:
            assert self.now() - self.token_since >= HOUR_S, "a new token within an hour"
            self.token, self.token_since = headers["Authorization"], self.now()
        return None

    def stored(self) -> list[Any]:
        return self.received()


def autopush_error(status: int, errno: int, message: str, **headers: object) -> bytes:
    return reply(status, {"code": status, "errno": errno, "error": "Error", "message": message}, **headers)


class Mozilla(PushService):
    """Firefox. On Android its messages pass through FCM, which leaves less room."""
    gone = autopush_error(410, 106, "No such subscription")
    throttled = autopush_error(429, 201, "Use exponential back-off for retries", Retry_After=900)
    BRIDGED_BYTES = 2950

    def refuse(self, headers: Any, body: bytes) -> bytes | None:
        if self.signer != self.server_key:
            return autopush_error(401, 109, "VAPID public key mismatch")
        if not self.claims.get("sub", "mailto:").startswith(("mailto:", "https://")):
            return autopush_error(401, 109, "Invalid sub")
        if not re.fullmatch("[A-Za-z0-9]*", headers.get("Topic", "")):
            return autopush_error(400, 113, "Invalid Topic header value")
        if len(body) > self.BRIDGED_BYTES:
            return autopush_error(413, 104, "This message is intended for a constrained device")
        return None

    def stored(self) -> list[Any]:
        """Messages with a Topic come first, sorted by it."""
        return [post.json for post in sorted(self.posts, key=lambda post: str(post.headers["Topic"] or "~"))]


class Wns(PushService):
    """Edge. Errors are in headers, and throttling is 406."""
    gone = reply(410, X_WNS_Status="dropped")
    throttled = reply(406, Retry_After=900, X_WNS_Status="appthrottled")

    def refuse(self, headers: Any, body: bytes) -> bytes | None:
        if self.signer != self.server_key:
            return reply(401, X_WNS_ERROR_DESCRIPTION="JWT Authentication Failed", X_WNS_Status="dropped")
        if headers["TTL"] == "0":
            return reply(400, X_WNS_ERROR_DESCRIPTION="Ttl value conflicts with X-WNS-Cache-Policy.")
        return None

    def stored(self) -> list[Any]:
        return self.received()


VENDORS = (Fcm, Apple, Mozilla, Wns)
