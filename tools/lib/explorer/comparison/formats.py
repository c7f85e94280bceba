"""Compares the formats of two random values, since a program may rely on quotes, a prefix or an alphabet.

The characters of one value do not show its alphabet: a token may lack digits by chance. So the formats are listed.
Each must match all values of its kind, and practically no random value of another kind.
"""
import re

FORMATS = [re.compile(pattern, re.ASCII) for pattern in (
    r'"[0-9a-f]+"',  # an ETag
    r"eyJ[\w-]+\.[\w-]+\.[\w-]+",  # a JWT
    r"bfk_[\w-]{72,}",  # an API key
    r"whsec_[A-Za-z0-9+/]+=*",  # a webhook's secret
    r"[A-Z2-7]{32}",  # a TOTP secret
    r"BFK[0-9A-F]{64}",  # an SQS access key id
    r"[a-z2-7]{40}",  # and its secret
    r"[0-9a-f]+(-[0-9a-f]+){4}",  # a receipt
    r"[0-9a-z]{4}(-[0-9a-z]{4}){3,}",  # a recovery code or a generated password
)]
BASE64URL = re.compile(r"[\w-]+", re.ASCII)


def _format(value: str) -> str:
    """Of a value without a listed format, only the punctuation counts."""
    return next((known.pattern for known in FORMATS if known.fullmatch(value)), BASE64URL.sub("", value))


def have_same_format(old: str, new: str) -> bool:
    return _format(old) == _format(new)
