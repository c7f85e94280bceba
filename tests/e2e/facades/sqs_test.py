"""The SQS facade beyond its service model: signatures, accounts and scopes, bad input, retries, and real boto3s."""
import base64
import contextlib
import json
import os
import re
import socket
import subprocess
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.auth import SigV4QueryAuth
from botocore.awsrequest import AWSRequest

import harness
import sqs
from harness import free_ports, wait
from harness.cli import operate
from harness.client import expect
from harness.hooks import settle
from harness.settings import ROOT, SLOW
from sqs import Request, Signer, refused


@pytest.fixture(scope="module")
def cluster():
    with harness.Cluster(3, "--partitions", "2", "--workers", "1", start=False) as made:
        made.ports = made.add_facade("sqs")
        made.start()
        yield made


class Account:
    """With one queue. It is made at node 0, and used at node 1."""

    def __init__(self, cluster, wire_format="json", newest=False):
        self.newest = newest
        self.name, self.port, self.format = f"sqs{next(sqs.numbers)}", cluster.ports[1], wire_format
        self.v1 = cluster.signup(0, self.name)
        self.key = sqs.signing_key(self.v1)
        self.sqs, self.topic = sqs.client(self.port, self.key, wire_format, newest=newest), "/v1/topics/" + self.name
        self.url = self.sqs.create_queue(QueueName=self.name, Attributes={"VisibilityTimeout": "600"})["QueueUrl"]

    def scoped(self, *scopes):
        return sqs.client(self.port, sqs.signing_key(self.v1, scopes=scopes), self.format, newest=self.newest)

    def request(self, *parts, **options):
        return Request(self.port, Signer(self.key), *parts, **options)

    def sending(self, signer=None, body="hello", **options):
        if self.format == "json":
            parts = "SendMessage", {"QueueUrl": self.url, "MessageBody": body}
        else:
            parts = None, f"Action=SendMessage&QueueUrl={self.url}&MessageBody={body}".encode()
        return Request(self.port, signer or Signer(self.key), *parts, **options)

    def bodies(self):
        messages = self.sqs.receive_message(QueueUrl=self.url, MaxNumberOfMessages=10).get("Messages", [])
        return [message["Body"] for message in messages]


@pytest.fixture(params=["json", pytest.param("query", marks=pytest.mark.needs("conda"))])
def ada(cluster, request):
    return Account(cluster, request.param)


def error_of(request):
    response = request.send()
    if "X-Amz-Target" in request.headers:
        assert response.json["__type"].startswith("com.amazonaws.sqs#") and response.json["message"], response.text
        return response.status, response.headers["x-amzn-query-error"].removesuffix(";Sender")
    return response.status, re.search("<Type>Sender</Type><Code>(.*)</Code><Message>.+</Message>", response.text)[1]


# ---- signatures ----

WRONG = 403, "SignatureDoesNotMatch"


def test_a_wrong_or_expired_signature_is_refused(ada):
    assert ada.sending(body="first").send().status == 200  # the node now has the derived key
    assert error_of(ada.sending(Signer(ada.key | {"secret_access_key": "x" * 40}))) == WRONG
    assert error_of(ada.sending(Signer(ada.key | {"secret_access_key": ada.key["key"]}))) == WRONG
    assert error_of(ada.sending(Signer(ada.key, service="s3"))) == WRONG
    for minutes, text in (-20, "Signature expired"), (20, "Signature not yet current"):
        request = ada.sending(Signer(ada.key, lambda: time.time() + 60 * minutes))
        assert error_of(request) == WRONG and text in request.send().text
    for signer in Signer(ada.key, lambda: time.time() - 600), Signer(ada.key, region="elsewhere"):
        assert ada.sending(signer).send().status == 200
    assert ada.bodies() == ["first", "hello", "hello"]


def test_an_altered_request_is_refused(ada):
    def altered(**parts):
        request = ada.sending(headers={"amz-sdk-invocation-id": "1"})
        for name, change in parts.items():
            setattr(request, name, change(getattr(request, name)))
        return request
    assert error_of(altered(body=lambda body: body.replace(b"hello", b"hullo"))) == WRONG
    assert error_of(altered(path=lambda _: "/other")) == error_of(altered(path=lambda _: "/?DelaySeconds=9")) == WRONG
    assert error_of(altered(method=lambda _: "GET")) == WRONG
    for name in "Host", "Content-Type", "amz-sdk-invocation-id":
        assert error_of(altered(headers=lambda headers: headers | {name: headers[name] + "0"})) == WRONG
    late = ada.sending(Signer(ada.key, lambda: time.time() // 60 * 60))
    late.headers["X-Amz-Date"] = late.headers["X-Amz-Date"][:-2] + "1Z"
    assert error_of(late) == WRONG
    purge = altered(headers=lambda headers: headers | {"X-Amz-Target": "AmazonSQS.PurgeQueue"})
    assert error_of(purge) == (WRONG if ada.format == "json" else (400, "IncompleteSignature"))
    unhashed = ada.sending(headers={"X-Amz-Content-SHA256": "UNSIGNED-PAYLOAD"})
    assert error_of(unhashed) == WRONG
    assert ada.bodies() == []


def test_a_missing_or_malformed_signature_is_refused(ada):
    request = ada.sending()
    good = request.headers.pop("Authorization")
    assert error_of(request) == (403, "MissingAuthenticationToken")
    for bad in ("Bearer " + ada.key["key"], good[:-1], good.replace("host;", ""), good.replace("/aws4_request", ""),
                good.replace("Credential", "Other"), re.sub(r"/\d{8}/", "/20200101/", good)):
        request.headers["Authorization"] = bad
        assert error_of(request) == (400, "IncompleteSignature"), bad
    assert ada.bodies() == []


def test_the_path_is_normalised(cluster):
    class Verbatim(Signer):
        def _normalize_url_path(self, path):
            return path
    ada, body = Account(cluster), b"Action=SendMessage&MessageBody=x"
    for path in "//000000000000/{}", "/./0//{}//", "/../a%20b/../0/{}", "/0/{}/other/..", "/a%20b/{}/.":
        assert ada.request(None, body, path=path.format(ada.name)).send().status == 200, path
    assert Request(ada.port, Verbatim(ada.key), None, body, path="//0/" + ada.name).send().status == 200
    assert ada.bodies() == ["x"] * 6


def test_canonical_headers_and_queries(cluster):
    ada = Account(cluster)
    dated = ada.sending(headers={"Date": "botocore fills it in"})
    assert "X-Amz-Date" not in dated.headers and dated.send().status == 200
    assert error_of(ada.sending(Signer(ada.key, lambda: time.time() - 1200), headers={"Date": "x"})) == WRONG
    assert ada.sending(headers={"X-Spaces": 'a   "b  c"', "X-Empty": "", "X-Amz-Security-Token": "t"},
                       path="/?b=2&b=1&a-b=%E1%88%B4~&a&B=").send().status == 200


def test_a_presigned_url(cluster):
    ada = Account(cluster)

    def presigned(expires, age=0, old="", new="", query="Action=SendMessage&MessageBody=a%20b", region=sqs.REGION):
        class Aged(SigV4QueryAuth):
            def _modify_request_before_signing(self, request):
                request.context["timestamp"] = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time() - age))
                super()._modify_request_before_signing(request)
        signed, request = AWSRequest("GET", f"{ada.url}?{query}"), ada.request()
        Aged(Signer(ada.key).credentials, "sqs", region, expires).add_auth(signed)
        request.method, request.path, request.headers = "GET", "/" + signed.url.split("/", 3)[3].replace(old, new), {}
        return request
    good = presigned(7200, age=3600)
    assert good.send().status == 200
    good.body = b"MessageBody=other"
    for request in (good, presigned(60, age=120), presigned(7200, age=-3600), presigned(600, old="a%20b", new="c"),
                    presigned(600, old="Expires=600", new="Expires=601")):
        assert error_of(request) == WRONG
    purge = presigned(600)
    purge.headers["X-Amz-Target"] = "AmazonSQS.PurgeQueue"
    for request in (purge, presigned(604801), presigned(600, old="HMAC", new="ECDSA-P256"),
                    presigned(600, old="Credential=", new="Credential=" + "x" * 1024)):
        assert error_of(request) == (400, "IncompleteSignature")
    assert ada.bodies() == ["a b"]
    query = "Action=GetQueueAttributes&AttributeName.1=QueueArn"
    requests = [presigned(600, query=query, region=f"region-{i}") for i in range(40)]
    with ThreadPoolExecutor(8) as pool:  # each keeps its own region while others are checked
        for i, response in enumerate(pool.map(Request.send, requests)):
            assert f"arn:aws:sqs:region-{i}:".encode() in response.body
    settle(cluster)
    assert good.path[-64:] not in cluster.nodes[1].log_text()


def test_an_unknown_or_revoked_key_is_refused(cluster, ada):
    unknown = 403, "InvalidClientTokenId"
    plain = expect(ada.v1.post("/v1/api-keys", {"name": "plain"}), 201)
    assert plain.keys().isdisjoint({"access_key_id", "secret_access_key"})
    own = ada.key["access_key_id"]
    for access_key_id in "AKIDEXAMPLE", own[:-32] + "0" * 32, own[:-32] + plain["id"].replace("-", "").upper():
        assert error_of(ada.sending(Signer(ada.key | {"access_key_id": access_key_id}))) == unknown
    listed = ada.v1.get("/v1/api-keys")
    assert {key["name"]: key.get("signing") for key in listed.json["items"]} == {"sqs": True, "plain": None}
    assert ada.key["secret_access_key"] not in listed.text
    expect(ada.v1.delete("/v1/api-keys/" + ada.key["id"]), 204)
    settle(cluster)
    assert error_of(ada.sending()) == unknown


def test_the_secret_is_stored_sealed_and_outlives_a_rotation():
    port, = free_ports(1)
    with contextlib.closing(harness.Node("--partitions", "1", "--listen", f"127.0.0.1:{port},facade=sqs")) as node:
        old, new, path = "ab" * 32, "cd" * 32, node.dir + "/secrets"

        def start(*secrets):
            with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as file:
                file.write("".join(secret + "\n" for secret in secrets))
            node.start("--secret-file", path)
        start(old)
        operate(node, "bots", "create", "worker")
        key = json.loads(operate(node, "bots", "key", "worker", "celery", "--signing", "-o", "json"))
        node.stop()
        start(new, old)
        wait("the secret is sealed anew", lambda: "api_keys_resealed" in node.log_text())
        node.stop()
        start(new)
        assert Request(port, Signer(key), "ListQueues").send().status == 200
        assert subprocess.run(["grep", "-rqF", "-D", "skip", key["secret_access_key"], node.dir]).returncode == 1


# ---- accounts and scopes ----

def calls(url, own_url, handle):
    """Every action on a queue."""
    def arn(url):
        return "arn:aws:sqs:r:0:" + url.rpartition("/")[2]
    one, queue = {"ReceiptHandle": handle}, {"QueueUrl": url}
    return {
        "send_message": {**queue, "MessageBody": "x"},
        "send_message_batch": {**queue, "Entries": [{"Id": "a", "MessageBody": "x"}]},
        "receive_message": queue,
        "change_message_visibility": {**queue, **one, "VisibilityTimeout": 0},
        "change_message_visibility_batch": {**queue, "Entries": [{"Id": "a", **one, "VisibilityTimeout": 0}]},
        "delete_message": {**queue, **one},
        "delete_message_batch": {**queue, "Entries": [{"Id": "a", **one}]},
        "get_queue_attributes": {**queue, "AttributeNames": ["All"]},
        "list_queue_tags": queue,
        "list_dead_letter_source_queues": queue,
        "list_message_move_tasks": {"SourceArn": arn(url)},
        "set_queue_attributes": {**queue, "Attributes": {"DelaySeconds": "9"}},
        "tag_queue": {**queue, "Tags": {"a": "b"}},
        "untag_queue": {**queue, "TagKeys": ["a"]},
        "start_message_move_task": {"SourceArn": arn(url), "DestinationArn": arn(own_url)},
        "cancel_message_move_task": {"TaskHandle": url.rpartition("/")[2] + ":01a2c1cb-efb4-8000-9696-c1b456d031dd"},
        "purge_queue": queue,
        "delete_queue": queue}


def allowed(client, ada, own_url):
    """The actions on Ada's queue that are not denied."""
    ada.sqs.send_message(QueueUrl=ada.url, MessageBody="held")
    handle = ada.sqs.receive_message(QueueUrl=ada.url)["Messages"][0]["ReceiptHandle"]
    found = set()
    for action, request in calls(ada.url, own_url, handle).items():
        try:
            getattr(client, action)(**request)
            found.add(action)
        except sqs.ClientError as error:
            status = error.response["ResponseMetadata"]["HTTPStatusCode"]
            if (error.response["Error"]["Code"], status) != ("AccessDenied", 403):
                found.add(action)
    return found


SENDS = {"send_message", "send_message_batch"}
LOOKS = {"get_queue_attributes", "list_queue_tags", "list_dead_letter_source_queues"}
CONSUMES = {"receive_message", "change_message_visibility", "change_message_visibility_batch", "delete_message",
            "delete_message_batch", "list_message_move_tasks"}


@pytest.mark.needs("conda")
def test_another_accounts_queue_is_refused_until_it_is_shared(cluster, ada):
    bob = Account(cluster, ada.format, newest=True)
    assert allowed(bob.sqs, ada, bob.url) == set()
    with refused("NonExistentQueue"):
        bob.sqs.get_queue_url(QueueName=ada.name)
    with refused("QueueAlreadyExists", text="Another account"):
        bob.sqs.create_queue(QueueName=ada.name)
    assert bob.sqs.list_queues()["QueueUrls"] == [bob.url]
    assert ada.bodies() == [] and ada.v1.get(ada.topic + "/groups/sqs").json["in_flight"] == 1
    for lists, actions in ({"publish": [bob.name]}, SENDS), ({"publish": [], "consume": [bob.name]}, CONSUMES):
        expect(ada.v1.patch(ada.topic, lists), 200)
        settle(cluster)
        assert allowed(bob.sqs, ada, bob.url) == actions | LOOKS
        with refused("QueueAlreadyExists", text="Another account"):  # else Bob would take it for his own
            bob.sqs.create_queue(QueueName=ada.name)


@pytest.mark.parametrize("how", ["shared", "given", "abandoned"])
def test_a_name_alone_finds_no_strangers_queue(cluster, how):
    eve, bob = Account(cluster), Account(cluster)
    owner = {"shared": eve.v1.user["id"], "given": bob.v1.user["id"], "abandoned": str(uuid.UUID(int=0))}[how]
    expect(eve.v1.patch(eve.topic, {"publish": [bob.name], "consume": ["*"]}), 200)
    if how == "given":
        expect(eve.v1.patch(eve.topic, {"owner": bob.name}), 200)
    if how == "abandoned":
        expect(eve.v1.delete_account(), 204)
    settle(cluster)
    assert bob.sqs.list_queues()["QueueUrls"] == [bob.url]
    with refused("QueueAlreadyExists"):
        bob.sqs.create_queue(QueueName=eve.name)
    for account in {}, {"QueueOwnerAWSAccountId": "000000000000"}:
        with refused("NonExistentQueue"):
            bob.sqs.get_queue_url(QueueName=eve.name, **account)
    origin = f"http://127.0.0.1:{bob.port}"
    for action, more in ((bob.sqs.send_message, {"MessageBody": "secret"}), (bob.sqs.receive_message, {}),
                         (bob.sqs.get_queue_attributes, {})):
        with refused("NonExistentQueue"):
            action(QueueUrl=f"{origin}/000000000000/{eve.name}", **more)
    url = bob.sqs.get_queue_url(QueueName=eve.name, QueueOwnerAWSAccountId=owner)["QueueUrl"]
    assert url == f"{origin}/{owner}/{eve.name}"
    for each in url, f"{origin}/{eve.name}":
        bob.sqs.send_message(QueueUrl=each, MessageBody="meant")
    received = bob.sqs.receive_message(QueueUrl=url, MaxNumberOfMessages=10)["Messages"]
    assert [message["Body"] for message in received] == ["meant"] * 2
    settle(cluster)
    assert (url in bob.sqs.list_queues()["QueueUrls"]) == (how == "given"), "a receive accepts a given queue"


@pytest.mark.needs("conda")
def test_scopes(cluster):
    ada = Account(cluster, newest=True)
    other = ada.sqs.create_queue(QueueName=ada.name + "-other")["QueueUrl"]
    elsewhere = [f"topics:{access}:{ada.name}-other" for access in ("read", "write")]
    for scopes, actions, listed in ((["reminders:read"], set(), []), (elsewhere, set(), [other]),
                                    (["topics:write:" + ada.name], SENDS, [ada.url]),
                                    (["topics:read"], CONSUMES | LOOKS, [ada.url, other]),
                                    (["topics:observe"], LOOKS, [ada.url, other])):
        client = ada.scoped(*scopes)
        assert allowed(client, ada, other) == actions, scopes
        assert client.list_queues().get("QueueUrls", []) == listed
    client, arn = ada.scoped(*elsewhere), "arn:aws:sqs:r:0:" + ada.name
    with refused("AccessDenied", 403, "scope"):
        client.create_queue(QueueName=ada.name + "-third")
    with refused("AccessDenied", 403, "scope"):
        client.set_queue_attributes(QueueUrl=other,
                                    Attributes={"RedrivePolicy": json.dumps({"deadLetterTargetArn": arn})})
    with refused("AccessDenied", 403, "scope"):
        client.start_message_move_task(SourceArn=arn + "-other", DestinationArn=arn)


def test_a_key_for_some_queues_learns_no_other_names_from_pages(cluster):
    ada = Account(cluster)
    own = [ada.name + suffix for suffix in ("", "-a", "-z")]
    for name in *own[1:], *(f"{ada.name}-hidden{n}" for n in range(101)):  # more than one request looks at
        expect(ada.v1.put("/v1/topics/" + name, {}), 201)
    client = ada.scoped(*(f"topics:read:{name}" for name in (own[2], ada.name + "-hid", *own[:2])))

    def names(page):
        return [url.rpartition("/")[2] for url in page.get("QueueUrls", [])]
    pages = list(client.get_paginator("list_queues").paginate(PaginationConfig={"PageSize": 1}))
    assert not any(b"hidden" in base64.urlsafe_b64decode(page.get("NextToken", "") + "==") for page in pages)
    assert list(map(names, pages)) == [[name] for name in own]
    assert names(client.list_queues(QueueNamePrefix=ada.name + "-")) == own[1:]
    for guess in "-hidden0", "-hidden999":  # only the first exists
        token = base64.urlsafe_b64encode((ada.name + guess).encode()).decode().rstrip("=")
        assert names(client.list_queues(NextToken=token)) == own[2:]


# ---- the wire ----

def test_forms_of_the_query_format(cluster):
    ada = Account(cluster)
    path = "/000000000000/" + ada.name
    assert ada.request(None, b"Action=SendMessage&MessageBody=a+b%2B%0D", path=path).send().status == 200
    assert ada.request(method="GET", path=path + "/?MessageBody=private%20text&Action=SendMessage").send().status == 200
    entries = b"&".join(b"SendMessageBatchRequestEntry.%d.%s=m%d" % (n, member, n)
                        for member in (b"MessageBody", b"Id") for n in (10, 2))
    assert ada.request(None, entries + b"&Action=SendMessageBatch", path=path).send().status == 200
    assert ada.bodies() == ["a b+\r", "private text", "m2", "m10"]
    settle(cluster)
    assert "private" not in cluster.nodes[1].log_text()


def test_bad_requests(cluster):
    ada = Account(cluster)
    for action, body, error in (
            (None, b"", (400, "MissingAction")), (None, b"Action=Fly%00<", (400, "InvalidAction")),
            ("Fly", b"{}", (400, "InvalidAction")), ("ListQueues", b"{", (400, "SerializationException")),
            ("ListQueues", b"[]", (400, "SerializationException")), ("SendMessage", b"{}", (400, "MissingParameter")),
            ("ListQueues", {"MaxResults": []}, (400, "InvalidParameterValue")),
            (None, b"Action=ListQueues&MaxResults=x", (400, "InvalidParameterValue")),
            (None, b"Action=ListQueues&QueueNamePrefix=%ff", (404, "MalformedQueryString"))):
        assert error_of(ada.request(action, body)) == error, body


def test_a_url_has_the_host_and_scheme_that_the_client_used(cluster):
    ada = Account(cluster)
    headers = {"Host": "queue.example", "X-Forwarded-Proto": "https"}
    url = ada.request("GetQueueUrl", {"QueueName": ada.name}, headers=headers).send().json["QueueUrl"]
    assert url == f"https://queue.example/{ada.v1.user['id']}/{ada.name}"
    ada.sqs.send_message(QueueUrl=url, MessageBody="x")
    assert ada.bodies() == ["x"]


def test_a_queue_is_a_topic(cluster):
    ada = Account(cluster)
    ada.sqs.send_message(QueueUrl=ada.url, MessageBody="from SQS",
                         MessageAttributes={"a": {"DataType": "Binary", "BinaryValue": b"\0"}})
    message, = expect(ada.v1.post(ada.topic + "/groups/sqs/receive", {}), 200)["messages"]
    assert (message["body"], message["attributes"]) == ("from SQS", [{"name": "a", "type": "Binary", "value": "AA=="}])
    messages = [{"body": "text"}, {"body": {"a": 1}}, {"body": "AP8=", "encoding": "base64"}]
    expect(ada.v1.post(ada.topic + "/messages", {"messages": messages}), 201)
    assert ada.bodies() == ["text", '{"a":1}', "AP8="]


def test_a_long_poll_waits_and_one_whose_client_has_gone_takes_nothing(cluster):
    ada = Account(cluster)
    ada.sqs.set_queue_attributes(QueueUrl=ada.url, Attributes={"ReceiveMessageWaitTimeSeconds": "20"})
    expect(ada.v1.delete(ada.topic + "/groups/sqs"), 204)
    settle(cluster)
    with socket.create_connection(("127.0.0.1", ada.port), 30 * SLOW) as gone, ThreadPoolExecutor() as pool:
        gone.sendall(bytes(ada.request("ReceiveMessage", {"QueueUrl": ada.url})))
        wait("the poll has made its group", lambda: ada.v1.get(ada.topic + "/groups/sqs").status == 200)
        gone.shutdown(socket.SHUT_WR)
        assert b"Body" not in gone.makefile("rb").read()
        waiting = pool.submit(ada.bodies)
        assert ada.sending().send().status == 200
        assert waiting.result() == ["hello"]


def test_concurrent_creations_and_tags(cluster):
    ada = Account(cluster)
    policy = json.dumps({"deadLetterTargetArn": "arn:aws:sqs:r:0:" + ada.name, "maxReceiveCount": 3})

    def create(n):
        url = ada.sqs.create_queue(QueueName=ada.name + "-new", Attributes={"RedrivePolicy": policy})["QueueUrl"]
        ada.sqs.tag_queue(QueueUrl=url, Tags={str(n): "x"})
        return url
    with ThreadPoolExecutor(6) as pool:
        url, = set(pool.map(create, range(6)))
    assert ada.sqs.list_queue_tags(QueueUrl=url)["Tags"] == dict.fromkeys("012345", "x")


# ---- real clients ----

@pytest.mark.real_time("it runs a Python program")
@pytest.mark.parametrize("source", ["system", pytest.param("newest", marks=pytest.mark.needs("conda"))])
def test_boto3(cluster, source):
    python = sqs.installed("--boto3") / "bin/python" if source == "newest" else "/usr/bin/python3"
    wire_format = "json" if source == "newest" else sqs.system_model()["metadata"]["protocol"]
    env = sqs.environment(cluster.ports[2], sqs.new_key(cluster.nodes[0]))
    program = [python, ROOT / "tests/e2e/support/sqs_boto3.py", "boto3-" + source]
    assert subprocess.check_output(program, env=env, text=True, timeout=60 * SLOW) == wire_format + "\n"


@pytest.mark.failover
def test_a_retry_after_a_failover_stores_no_duplicate():
    """The leader dies with the response to a send, and the SDK's retry reaches another node."""
    with harness.Cluster(3, "--partitions", "1", "--workers", "1", start=False) as cluster:
        cluster.ports = cluster.add_facade("sqs")
        cluster.start()
        ada, leader, ids = Account(cluster), cluster.leader(1), []
        survivor = cluster.ports[(leader + 1) % 3]
        client = sqs.client(cluster.ports[leader], ada.key, attempts=10)

        def lose_the_first_response(response, **_):
            ids.append(response and response[1].get("MessageId"))
            if len(ids) == 1:
                cluster.kill(leader)
                return 0  # retry at once

        def balance(request, **_):
            if ids:
                request.url = f"http://127.0.0.1:{survivor}/"
        client.meta.events.register_first("needs-retry", lose_the_first_response)
        client.meta.events.register_first("request-created", balance)
        assert client.send_message(QueueUrl=ada.url, MessageBody="once")["MessageId"] == ids[0] and len(ids) > 1
        assert client.send_message(QueueUrl=ada.url, MessageBody="once")["MessageId"] != ids[0]
        counts = client.get_queue_attributes(QueueUrl=ada.url, AttributeNames=["ApproximateNumberOfMessages"])
        assert counts["Attributes"] == {"ApproximateNumberOfMessages": "2"}


def test_a_batch_fails_only_the_entries_of_a_full_partition(cluster):
    account = Account(cluster)
    topic, url = account.topic + "-wide", account.url + "-wide"
    expect(account.v1.put(topic, {"partitions": 2}), 201)
    entries = [{"Id": f"e{n}", "MessageBody": f"e{n}", "MessageGroupId": f"t{n}"} for n in range(10)]
    account.sqs.send_message_batch(QueueUrl=url, Entries=entries)
    in_last_partition = account.v1.items(topic + "/messages")[-1]["tenant"]
    expect(account.v1.post(topic + "/purge"), 200)
    expect(account.v1.patch(topic, {"max_messages": 10}), 200)
    expect(account.v1.post(topic + "/messages", {"messages": [{"body": "", "tenant": in_last_partition}] * 10}), 201)
    result = account.sqs.send_message_batch(QueueUrl=url, Entries=entries)
    stored = {message["body"] for message in account.v1.items(topic + "/messages")} - {""}
    assert {entry["Id"] for entry in result["Successful"]} == stored != set()
    assert [entry["Code"] for entry in result["Failed"]] == ["OverLimit"] * (10 - len(stored)) != []
