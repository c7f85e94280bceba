"""Many and slow transfers of files: they wait for each other, and a download that has begun is finished."""
import contextlib
import http.client
import random
import socket
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

import http2
from gateway_pair import gateway_pair
from harness import settings, wait
from harness.records import upload

MIB = 1 << 20
CONTENT = random.Random(1).randbytes(2 * MIB + 12_345)
# With this target no queue refuses work because the machine is slow.
FLAGS = ("--partitions", "2", "--workers", "1", "--memory-mib", "256", "--queue-target-ms", "10000", "--limits", "off")


@pytest.fixture(scope="module")
def pair(tmp_path_factory):
    with gateway_pair(tmp_path_factory.mktemp("pair"), *FLAGS) as made:
        made.token = made.gateway.signup("ada").token
        yield made


@pytest.fixture(params=["holder", "gateway"])
def entry(request, pair):
    return getattr(pair, request.param)


def request(node, token, file, **headers):
    """Sends a GET on a connection whose socket holds little of the response."""
    connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=60 * settings.SLOW)
    connection.connect()
    connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
    connection.request("GET", "/v1/files/" + file, headers={"Authorization": "Bearer " + token, **headers})
    return connection


def wait_until_claims_are_at_most(node, limit):
    wait("the parts leave memory", lambda: node.metric("belfry_memory_used_bytes", pool="responses") <= limit, 20, 0.1)


# A download waits for its turn for ten seconds, in which a sanitizer build on a busy machine cannot send 100 MiB.
@pytest.mark.needs("time")
@pytest.mark.parametrize("size", [50_000, pytest.param(MIB + 50_000, marks=pytest.mark.release)])
def test_a_hundred_downloads_at_once_are_all_whole(pair, entry, size):
    file = upload(entry.client(pair.token), CONTENT[:size])
    entry.halt()  # so that all arrive together
    try:
        connections = [request(entry, pair.token, file) for _ in range(100)]
    finally:
        entry.go_on()
    responses = [connection.getresponse() for connection in connections]
    assert [response.status for response in responses] == [200] * 100
    with ThreadPoolExecutor(100) as pool:
        assert all(pool.map(lambda response: response.read() == CONTENT[:size], responses))


def test_uploads_at_once_are_all_stored(pair, entry):
    contents = [CONTENT[i:i + 100_000] for i in range(100)]
    with ThreadPoolExecutor(100) as pool:
        files = list(pool.map(lambda content: upload(entry.client(pair.token), content), contents))
    assert all(Path(pair.holder.data, "files", file).read_bytes() == content for file, content in zip(files, contents))


def test_stalled_downloads_go_on_from_any_offset_and_abandoned_ones_free_their_share(pair, entry):
    file = upload(entry.client(pair.token), CONTENT)
    ranges = [(0, len(CONTENT)), (1, MIB + 2), (32_767, 2 * MIB), (MIB - 1, 2 * MIB + 1), (MIB, len(CONTENT) - 1)]
    responses = [request(entry, pair.token, file, Range=f"bytes={at}-{end - 1}").getresponse() for at, end in ranges]
    for connection in [request(entry, pair.token, file) for _ in range(20)]:
        connection.close()
    wait_until_claims_are_at_most(entry, len(ranges) * 40_000)
    assert [response.read() == CONTENT[at:end] for response, (at, end) in zip(responses, ranges)] == [True] * 5
    wait_until_claims_are_at_most(entry, 0)


def test_downloads_share_an_http2_connection(pair):
    path = "/v1/files/" + upload(pair.holder.client(pair.token), CONTENT)
    with contextlib.closing(http2.Connection(pair.holder.port)) as connection:
        exchanges = [connection.start("GET", path, [("authorization", "Bearer " + pair.token)]) for _ in range(10)]
        assert all(connection.response(exchange).body == CONTENT for exchange in exchanges)


def test_bytes_that_are_corrupted_during_a_download_are_not_sent(pair):
    file = upload(pair.holder.client(pair.token), CONTENT)
    response = request(pair.holder, pair.token, file).getresponse()
    wait_until_claims_are_at_most(pair.holder, 40_000)
    with open(Path(pair.holder.data, "files", file), "r+b") as stored:
        stored.seek(MIB - 10)
        stored.write(b"corrupt")
    with pytest.raises(http.client.IncompleteRead) as cut:
        response.read()
    assert CONTENT.startswith(cut.value.partial)


def test_a_download_outlasts_a_restart_of_the_only_holder(pair):
    response = request(pair.gateway, pair.token, upload(pair.gateway.client(pair.token), CONTENT)).getresponse()
    pair.holder.kill()
    with ThreadPoolExecutor(1) as pool:
        is_whole = pool.submit(lambda: response.read() == CONTENT)
        pair.holder.start()
        assert is_whole.result()
    pair.cluster.wait_ready()
