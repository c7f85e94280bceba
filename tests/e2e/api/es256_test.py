"""Access tokens with --token-algorithm ES256."""
import contextlib
import subprocess

import jwt
import pytest
from jwt.utils import base64url_decode, base64url_encode

from accounts import administrator
from harness import Cluster, Node, wait
from harness.cli import belfry, operate, succeeds
from harness.client import ok
from harness.hooks import advance
from harness.settings import ROOT

SMALL, ES256 = ("--partitions", "1", "--workers", "1"), ("--token-algorithm", "ES256")
P256_ORDER = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551
JSONWEBTOKEN = """
const jwt = require("jsonwebtoken"), keys = require("jwks-rsa")({ jwksUri: process.argv[1] })
require("readline").createInterface({ input: process.stdin }).on("line", async token => {
  const key = await keys.getSigningKey(jwt.decode(token, { complete: true }).header.kid)
  console.log(jwt.verify(token, key.getPublicKey(), { algorithms: ["ES256"], issuer: "belfry" }).role)
})
"""


@pytest.fixture
def node():
    with contextlib.closing(Node(*SMALL)) as node:
        yield node


def key_set(node):
    return ok(node.client().get("/.well-known/jwks.json"))


def discovered(node):
    return ok(node.client().get("/.well-known/openid-configuration"))["id_token_signing_alg_values_supported"]


def status(node, token):
    return node.client(token).get("/v1/users/me").status


def algorithm(user):
    return jwt.get_unverified_header(user.token)["alg"]


def await_key(node, count):
    wait("the new key is published", lambda: len(key_set(node)["keys"]) == count)
    advance(node, seconds=61)


def test_a_revoked_token_stays_revoked_under_its_second_signature(node):
    ada = node.start(*ES256).signup("ada")
    assert [algorithm(ada)] == discovered(node) == ["ES256"]
    for is_cached in True, False:
        ada = node.login("ada")
        text, _, signature = ada.token.rpartition(".")
        raw = base64url_decode(signature)
        negated = raw[:32] + (P256_ORDER - int.from_bytes(raw[32:], "big")).to_bytes(32, "big")
        twin, *invalid = (f"{text}.{base64url_encode(one).decode()}"
                          for one in (negated, bytes(64), b"\xff" * 64, raw[::-1], raw[:63]))
        assert {status(node, token) for token in invalid} == {401}
        assert not is_cached or status(node, twin) == 200
        ok(ada.post("/v1/auth/logout", {}))
        assert status(node, ada.token) == status(node, twin) == 401


@pytest.mark.needs("time")
@pytest.mark.failover
def test_switching_either_way_signs_nobody_out():
    with Cluster(3, *SMALL) as cluster:
        users = [cluster.signup(0, "ada")]
        for name in "ES256", "EdDSA":
            for node in cluster.nodes:
                node.kill()
                node.start("--token-algorithm", name)
            cluster.wait_ready(0, 1, 2)  # a killed node has its keys only when it has applied its log again

            def newest(node):
                return max(key_set(node)["keys"], key=lambda key: key["kid"])["alg"]
            wait("all nodes have the key", lambda: set(map(newest, cluster.nodes)) == {name})
            advance(cluster, seconds=61)
            users.append(cluster.nodes[1].login("ada"))
            assert algorithm(users[-1]) == name and discovered(cluster.nodes[2]) == ["EdDSA", "ES256"]
            assert {status(node, user.token) for node in cluster.nodes for user in users} == {200}
        advance(cluster, hours=101)
        assert discovered(cluster.nodes[0]) == ["EdDSA"]


@pytest.mark.needs("node", "npm")  # python-jose is installed with those
@pytest.mark.release
def test_three_libraries_verify_across_a_switch_and_a_rotation(node):
    import jose.jwt
    administrator(node.start())
    node.stop()
    node.start(*ES256, "--signing-key-every-s", "600")
    url = f"http://127.0.0.1:{node.port}/.well-known/jwks.json"
    modules = subprocess.check_output([ROOT / "tools/deps", "--npm"], text=True).strip()
    keys, tokens, rules = jwt.PyJWKClient(url), [], {"algorithms": ["ES256"], "issuer": "belfry"}
    with subprocess.Popen(["node", "-e", JSONWEBTOKEN, url], cwd=modules, stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, text=True) as verifier:
        for count in 2, 3:
            await_key(node, count)
            advance(node, seconds=300)
            tokens.append(node.login("root").token)
            for token in tokens:
                print(token, file=verifier.stdin, flush=True)
                assert verifier.stdout.readline() == "admin\n"
                key = keys.get_signing_key_from_jwt(token).key
                assert jwt.decode(token, key, leeway=3600, **rules)["role"] == "admin"  # the node's clock is ahead
                assert jose.jwt.decode(token, key_set(node), **rules)["role"] == "admin"
            advance(node, seconds=240)
    assert len({jwt.get_unverified_header(token)["kid"] for token in tokens}) == 2


def test_a_new_secret_and_a_backup_cover_the_key(node, tmp_path):
    secret, new, key, backup = (tmp_path / name for name in ("secret", "new", "key", "backup"))
    for path in secret, new, key:
        succeeds("secret", path)
    flags = *ES256, "--secret-file", str(secret)
    tokens = [node.start(*flags).signup("ada").token]
    node.stop()
    secret.write_text(new.read_text() + secret.read_text())
    await_key(node.start(*flags), 2)
    tokens.append(node.login("ada").token)
    assert discovered(node) == ["ES256"] and {status(node, token) for token in tokens} == {200}
    operate(node, "backup", backup, "--key-file", key)
    with contextlib.closing(Node(*SMALL)) as restored:
        succeeds("restore", backup, "--data", restored.data, "--key-file", key)
        assert key_set(restored.start(*flags)) == key_set(node)
        assert algorithm(restored.login("ada")) == "ES256"


def test_another_algorithm_is_refused():
    done = belfry("serve", "--check-config", "--token-algorithm", "RS256")
    assert done.returncode != 0 and "'RS256' is not EdDSA or ES256" in done.stdout + done.stderr
