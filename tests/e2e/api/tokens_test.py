"""Other servers can verify access tokens through key rotations, and sessions outlast lost responses and second tabs."""
import contextlib
import itertools
import os
import re
import subprocess

import jwt
import pytest

from harness import Node, wait
from harness.cli import belfry, succeeds
from harness.client import expect
from harness.hooks import advance
from harness.settings import ROOT
from shared_fixtures import node_fixture

SMALL = "--partitions", "1", "--workers", "1"
ISSUER, AUDIENCE = "https://id.example.org/", "shop"
numbers = itertools.count()

node = node_fixture(*SMALL)


@contextlib.contextmanager
def started(*flags):
    with contextlib.closing(Node(*SMALL)) as made:
        yield made.start(*flags)


def claims_of(token):
    return jwt.decode(token, options={"verify_signature": False})


def discovery(node, **options):
    return expect(node.client().get("/.well-known/openid-configuration", **options), 200)


# ---- refresh tokens ----

def first_token(node):
    return node.signup(f"user{next(numbers)}").refresh_token


def refresh(node, token, status=200):
    return expect(node.client().post("/v1/auth/refresh", {"refresh_token": token}), status)


def test_a_lost_response_is_asked_for_again_after_minutes_offline(node):
    first = first_token(node)
    lost = refresh(node, first)["refresh_token"]
    for seconds in 12, 200:
        advance(node, seconds=seconds)
        again = refresh(node, first)
        assert again["refresh_token"] == lost
        expect(node.client(again["access_token"]).get("/v1/users/me"), 200)
    assert refresh(node, lost)["refresh_token"] != lost


def test_two_tabs_that_refresh_eleven_seconds_apart_stay_signed_in(node):
    tabs = [first_token(node)] * 2
    for _ in range(3):
        for tab, token in enumerate(tabs):
            tabs[tab] = refresh(node, token)["refresh_token"]
            advance(node, seconds=11)
        assert tabs[0] == tabs[1]
        advance(node, minutes=14)


@pytest.mark.parametrize("exchanges, seconds", [(1, 301), (2, 11)], ids=["after the grace", "after its successor"])
def test_later_reuse_ends_the_session(node, exchanges, seconds):
    stolen = first_token(node)
    session = {"refresh_token": stolen}
    for _ in range(exchanges):
        session = refresh(node, session["refresh_token"])
        advance(node, seconds=seconds)
    refresh(node, stolen, 401)
    refresh(node, session["refresh_token"], 401)
    expect(node.client(session["access_token"]).get("/v1/users/me"), 401)


def test_repeats_do_not_extend_the_grace_period(node):
    first = first_token(node)
    for status in 200, 200, 401:
        refresh(node, first, status)
        advance(node, seconds=160)


def test_the_grace_period_is_a_setting():
    with started("--refresh-grace-s", "10") as strict:
        first = first_token(strict)
        refresh(strict, first)
        advance(strict, seconds=11)
        refresh(strict, first, 401)


# ---- signing keys ----

def published(node):
    return [key["kid"] for key in node.client().get("/.well-known/jwks.json").json["keys"]]


def signer(node):
    return jwt.get_unverified_header(node.signup(f"user{next(numbers)}").token)["kid"]


def await_second_key(node, seconds):
    wait("the cluster has its version", lambda: node.metric("belfry_upgrade_pending") == 0)
    advance(node, seconds=seconds)
    return wait("a second key", lambda: len(keys := published(node)) > 1 and keys)[:2]


def test_a_planned_key_is_published_a_day_before_it_signs():
    with started() as node:
        old, new = await_second_key(node, 90 * 24 * 3600)
        advance(node, hours=23)
        node.stop()
        node.start()
        assert signer(node) == old
        advance(node, hours=2)
        assert signer(node) == new
        advance(node, hours=98)
        assert published(node) == [old, new]
        advance(node, hours=2)
        assert published(node) == [new]


def test_a_short_interval_outlasts_the_cooldown_of_jose():
    """It fetches the keys at most every 30 seconds. A kid begins with its key's time, and a jti with its token's."""
    def time_of(name):
        return int(name.replace("-", "")[:12], 16)
    with started("--signing-key-every-s", "60") as node:
        old, _ = await_second_key(node, 60)
        signers = set()
        for _ in range(12):
            token = node.signup(f"user{next(numbers)}").token
            signers.add(kid := jwt.get_unverified_header(token)["kid"])
            assert kid == old or time_of(claims_of(token)["jti"]) - time_of(kid) > 30_000
            advance(node, seconds=4)
        assert len(signers) > 1


def test_a_new_secret_brings_a_key_that_signs_at_once(tmp_path):
    for name in "old", "new":
        succeeds("secret", tmp_path / name)
    with started("--secret-file", str(tmp_path / "old")) as node:
        await_second_key(node, 90 * 24 * 3600)
        node.stop()
        with open(tmp_path / "new", "a") as both:
            both.write((tmp_path / "old").read_text())
        node.start("--secret-file", str(tmp_path / "new"))
        emergency = wait("a third key", lambda: published(node)[2:])[0]
        for seconds in 11, 25 * 3600:
            advance(node, seconds=seconds)
            assert signer(node) == emergency


# ---- issuer and audience ----

def test_the_default_claims_and_their_discovery(node):
    claims = claims_of(node.signup("plain").token)
    assert claims["iss"] == "belfry" and "aud" not in claims
    found = discovery(node, headers={"Host": "belfry.example:8080"})
    assert (found["issuer"], found["jwks_uri"]) == ("belfry", "http://belfry.example:8080/.well-known/jwks.json")
    assert found["id_token_signing_alg_values_supported"] == ["EdDSA"]


@pytest.mark.needs("node", "npm")
@pytest.mark.release
def test_the_guides_verifiers_check_signature_issuer_and_audience(tmp_path):
    for code, name in re.findall(r"^```\w+\n((?:#|//) (verify\.\w+)\n.*?)^```",
                                 (ROOT / "docs/guides/backend.md").read_text(), re.M | re.S):
        (tmp_path / name).write_text(code)
    (tmp_path / "node_modules").symlink_to(subprocess.check_output([ROOT / "tools/deps", "--npm"], text=True).strip())
    with started("--token-issuer", ISSUER, "--token-audience", AUDIENCE) as node:
        ada, bob = node.signup("ada"), node.signup("bob")
        forged = ada.token.rpartition(".")[0] + "." + bob.token.rpartition(".")[2]
        settings = {"PATH": os.environ["PATH"], "BELFRY_URL": f"http://127.0.0.1:{node.port}", "ISSUER": ISSUER,
                    "AUDIENCE": AUDIENCE}

        def verify(program, token, **changes):
            return subprocess.run([*program, token], cwd=tmp_path, env=settings | changes, capture_output=True,
                                  text=True)
        for program in ["node", "verify.mjs"], ["/usr/bin/python3", "verify.py"]:
            assert verify(program, ada.token).stdout.strip() == ada.user["id"]
            assert re.search("signature verification failed", verify(program, forged).stderr, re.I)
            assert re.search('"iss"|Invalid issuer', verify(program, ada.token, ISSUER="belfry").stderr)
            assert re.search('"aud"|Audience|audience', verify(program, ada.token, AUDIENCE="other").stderr)


def test_a_new_issuer_signs_nobody_out_and_discovery_follows():
    with started("--token-issuer", ISSUER) as node:
        token = node.signup("ada").token
        assert discovery(node, headers={"Host": "id.example.org"})["jwks_uri"] == ISSUER + ".well-known/jwks.json"
        node.stop()
        node.start("--token-issuer", "urn:shop", "--public-url", "https://belfry.example.org/")
        expect(node.client(token).get("/v1/users/me"), 200)
        found = discovery(node)
        assert (found["issuer"], found["jwks_uri"]) == ("urn:shop", "https://belfry.example.org/.well-known/jwks.json")


@pytest.mark.parametrize("flag, value", [("--token-issuer", ""), ("--token-audience", "two names")])
def test_a_bad_claim_is_refused(flag, value):
    done = belfry("serve", "--check-config", flag, value)
    assert done.returncode != 0 and f"{flag}: '{value}' is not one name or URL" in done.stdout + done.stderr
