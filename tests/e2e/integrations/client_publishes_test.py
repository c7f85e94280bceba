"""Concurrent publishes share requests in the JavaScript and asyncio clients, yet each call ends as it would alone."""
import collections
import contextlib
import itertools
import json
import random
import textwrap
import threading

import pytest

from clients_support import App, Mock, Reply, problem
from harness import Cluster, wait
from harness.client import ok
from harness.ports import free_ports
from shared_fixtures import node_fixture

pytestmark = [pytest.mark.release, pytest.mark.needs("node")]
both = pytest.mark.parametrize("language", ["js", "python"])
node = node_fixture("--partitions", "4", "--workers", "1")
numbers = itertools.count()
# `outcome` is a call's id, or its error. In a `burst` of messages, the first goes alone and the others share a request.
JS = """
    import { readFileSync } from "node:fs";
    if (!process.getBuiltinModule) { // Node 18 shares no requests, unless it passes for a later version
      const own = fetch;
      process.getBuiltinModule = (await import("node:module")).createRequire(import.meta.url);
      globalThis.fetch = (...call) => own(/* internal/deps/undici */ ...call);
    }
    const input = JSON.parse(readFileSync("input.json")), { topic, retry_for } = input;
    const belfry = new Belfry({ nodes, key, discover: false, retryForMs: 1000 * retry_for, timeoutMs: 60000 });
    const outcome = (...call) => belfry.publish(...call)
      .catch(({ status, problem, uncertain }) => ({ ...problem, status, uncertain }));
    const burst = messages => Promise.all(messages.map(({ body, ...fields }) => outcome(topic, body, fields)));
    """
PYTHON = """
    import asyncio, belfry_client
    input = json.load(open("input.json"))
    topic = input["topic"]
    belfry = belfry_client.AsyncBelfry(nodes, key=key, discover=False, retry_for=input["retry_for"], timeout=60)
    async def outcome(topic, body, **fields):
        try:
            return await belfry.publish(topic, body, **fields)
        except BelfryError as error:
            return error.problem | {"status": error.status, "uncertain": error.uncertain}
    async def burst(messages):
        return await asyncio.gather(*(outcome(topic, **message) for message in messages))
    async def main():
        pass
"""


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    app = App.from_sources(tmp_path_factory.mktemp("publishes"))

    def run(language, urls, js, python, key="k", **input):
        (app.folder / "input.json").write_text(json.dumps({"topic": "t", "retry_for": 60} | input))
        main = textwrap.indent(textwrap.dedent(python), " " * 8)
        return app.run(language, urls, JS + js, f"{PYTHON}{main}\n    asyncio.run(main())", key)
    return run


@pytest.fixture
def mock():
    with contextlib.ExitStack() as stack:
        yield lambda script: stack.enter_context(contextlib.closing(Mock(script)))


def burst(run, language, urls, messages, **input):
    return run(language, urls, "show(...await burst(input.messages));", 'show(*await burst(input["messages"]))',
               messages=messages, **input)[0]


def url(node):
    return f"http://127.0.0.1:{node.port}"


def new_topic(user, **settings):
    name = f"t{next(numbers)}"
    ok(user.put(f"/v1/topics/{name}", settings))
    ok(user.put(f"/v1/topics/{name}/groups/g", {}))
    return name


def stored(user, topic):
    """The bodies by id, in the order of delivery."""
    found = {}
    while jobs := ok(user.post(f"/v1/topics/{topic}/groups/g/receive", {"max": 1000}))["messages"]:
        found |= {job["id"]: job["body"] for job in jobs}
        ok(user.post(f"/v1/topics/{topic}/groups/g/ack", {"receipts": [job["receipt"] for job in jobs]}))
    return found


def forward(seen, node):
    headers = {name: seen.headers[name] for name in ("Authorization", "Content-Type", "Idempotency-Key")}
    with contextlib.suppress(OSError), contextlib.closing(node.client()) as client:
        response = client.exchange(seen.method, seen.path, json.dumps(seen.body), headers)
        return Reply(response.status, response.json)


def bodies_of(seen):
    return [message["body"] for message in seen.body["messages"]]


def echo(seen):
    """Accepts the messages, with their bodies as ids."""
    return Reply(201, {"ids": [str(body) for body in bodies_of(seen)]})


def plain(*bodies):
    return [{"body": body} for body in bodies]


@pytest.fixture(scope="module")
def user(node):
    return node.signup("ada")


@both
def test_a_hundred_callers_share_requests_and_each_keeps_its_order(run, mock, node, user, language):
    topic, proxy = new_topic(user), mock(lambda seen: forward(seen, node))
    shown = run(language, [proxy.url], """
        await Promise.all(Array.from({ length: 100 }, async (_, caller) => {
          for (let number = 0; number < 10; number++) {
            const body = [caller, number], published = belfry.publish(topic, body);
            body.push("a change after the call");
            show(await published, [caller, number]);
          }
        }));
        """, """
        async def call(caller):
            for number in range(10):
                body = [caller, number]
                asyncio.get_running_loop().call_soon(body.append, "a change after the call")
                show(await belfry.publish(topic, body), [caller, number])
        await asyncio.gather(*map(call, range(100)))
        """, user.token, topic=topic)
    found = stored(user, topic)
    assert len(shown) == 1000 and found == dict(shown)
    assert all([number for own, number in found.values() if own == caller] == list(range(10)) for caller in range(100))
    assert len(proxy.seen) < 200


@both
def test_each_call_ends_as_it_does_alone(run, node, user, language):
    """The same calls go to one topic concurrently, and to another one by one."""
    topics = [new_topic(user, partitions=4, max_message_bytes=2000, tenant_max_backlog=1) for _ in range(2)]
    for topic in topics:
        ok(user.post(f"/v1/topics/{topic}/messages", {"messages": [
            {"body": "old", "tenant": "full"}, {"body": "old", "dedup_id": "old"}]}))
    kinds = [{"priority": -1}, {"typo": 1}, {"body": "x" * 3000}, {"body": "\ud800"}, {"tenant": "full"},
             {"destinations": ["missing"]}, {"dedup_id": "old"}, {"body": json.loads("[" * 40 + "]" * 40)},
             *[{"body": "same", "dedup_id": "d"}, {"body": "same", "unique_id": "u"},
               {"body": "same", "unique_id": "l", "unique_mode": "latest"}] * 3,
             *({"key": f"k{number % 7}"} for number in range(20)), *({"tenant": f"t{number}"} for number in range(20))]
    messages = [{"body": number} | kind for number, kind in enumerate(random.sample(kinds, len(kinds)))]
    shown = run(language, [url(node)], """
        show(...await burst(input.messages));
        const alone = [];
        for (const { body, ...fields } of input.messages) alone.push(await outcome(input.other, body, fields));
        show(...alone);
        """, """
        show(*await burst(input["messages"]))
        show(*[await outcome(input["other"], **message) for message in input["messages"]])
        """, user.token, topic=topics[0], other=topics[1], messages=messages, retry_for=0)

    def summary(topic, outcomes):
        found = stored(user, topic)
        ends = [(found[one], outcomes.index(one)) if isinstance(one, str) else
                [one.get(name) for name in ("status", "code", "errors", "accepted", "uncertain")] for one in outcomes]
        return ends, sorted(map(str, found.values()))
    assert summary(topics[0], shown[0]) == summary(topics[1], shown[1])
    assert {one["status"] for one in shown[0] if isinstance(one, dict)} >= {400, 409, 422}


@both
def test_each_partition_takes_as_many_as_fit(run, node, user, language):
    topic = new_topic(user, max_messages=7, partitions=4)
    outcomes = burst(run, language, [url(node)], [{"body": number, "key": str(number)} for number in range(80)],
                     key=user.token, topic=topic, retry_for=0)
    found = stored(user, topic)
    assert len(found) == 7 * 4
    assert found == {one: number for number, one in enumerate(outcomes) if isinstance(one, str)}
    assert {(one["code"], one["uncertain"]) for one in outcomes if isinstance(one, dict)} == {("topic_full", False)}


@both
@pytest.mark.parametrize("fields", [{"dedup_id": "d"}, {}], ids=["dedup_id", "dedup_by_body"])
def test_repeats_of_an_identifier_push_no_message_out(run, node, user, language, fields):
    topic = new_topic(user, max_messages=10, overflow="drop_oldest", dedup_by_body=True)
    ok(user.post(f"/v1/topics/{topic}/messages", {"messages": plain(*range(10))}))
    burst(run, language, [url(node)], plain("first") + [{"body": "once"} | fields] * 8, key=user.token, topic=topic)
    assert set(stored(user, topic).values()) == {*range(2, 10), "first", "once"}


@both
def test_a_batch_keeps_to_its_bounds(run, mock, language):
    server = mock(lambda seen: Reply(201, {"ids": [str(body)[:4] for body in bodies_of(seen)]}))
    bodies = [*range(2501), *(f"{number:04}" + "я" * 50_000 for number in range(6)), "huge" * 100_000]
    assert burst(run, language, [server.url], plain(*bodies)) == [str(body)[:4] for body in bodies]
    assert sorted(len(bodies_of(seen)) for seen in server.seen) == [1, 1, 2, 2, 502, 1000, 1000]


def scripted(mock, *replies):
    """A node whose first responses to batches are `replies`."""
    rest = list(replies)
    return mock(lambda seen: rest.pop(0) if rest and len(bodies_of(seen)) > 1 else echo(seen))


def partly(status, code, index):
    return Reply(status, {"code": code, "detail": "", "accepted": [{"index": index, "id": "kept"}]})


def check_repeated_whole(server, attempts):
    batches = [(seen.headers["Idempotency-Key"], bodies_of(seen)) for seen in server.seen if bodies_of(seen) != ["a"]]
    assert batches == [(batches[0][0], list("bcd"))] * attempts


@both
def test_a_batch_is_repeated_whole_with_its_key(run, mock, language):
    full = Reply(409, {"code": "topic_full", "detail": "", "retryable": True})
    server = scripted(mock, problem(429, "rate_limited"), problem(507, "disk_full"), None, full)
    assert burst(run, language, [server.url], plain(*"abcd")) == list("abcd")
    check_repeated_whole(server, 5)


@both
@pytest.mark.parametrize("failure", [None, problem(504, "timeout"), problem(503, "shutting_down")],
                         ids=["lost", "504", "503"])
def test_a_batch_that_may_be_stored_is_not_split_after_a_refusal(run, mock, language, failure):
    server = scripted(mock, failure, partly(422, "limit_reached", 1))
    first, second, third, fourth = burst(run, language, [server.url], plain(*"abcd"))
    assert (first, third) == ("a", "kept") and second == fourth
    assert (second["status"], second["uncertain"]) == (failure.status if failure else 0, True)
    check_repeated_whole(server, 2)


@both
@pytest.mark.parametrize("refusal", [problem(413, "http_error"), problem(503, "upgrading")], ids=["413", "upgrading"])
def test_what_any_attempt_has_accepted_is_not_sent_again(run, mock, language, refusal):
    """The first node refuses the connection, which stores nothing."""
    server = scripted(mock, partly(507, "disk_full", 1), refusal)
    urls = [f"http://127.0.0.1:{free_ports(1)[0]}", server.url]
    assert burst(run, language, urls, plain(*"abcd")) == ["a", "b", "kept", "d"]
    assert sorted("".join(bodies_of(seen)) for seen in server.seen) == ["a", "b", "bcd", "bcd", "d"]


@both
@pytest.mark.parametrize("status, code", [(507, "disk_full"), (503, "no_leader")])
def test_an_accepted_message_is_not_repeated_once_its_key_may_have_expired(run, mock, language, status, code):
    """The client's clock is so fast that each pause takes over two minutes."""
    server = scripted(mock, *[partly(status, code, 1)] * 4)
    (_, second, third, fourth), = run(language, [server.url], """
        const now = performance.now.bind(performance);
        performance.now = () => now() * 20000;
        show(...await burst(input.messages));
        """, """
        import time, types
        belfry_client.publisher.time = types.SimpleNamespace(monotonic=lambda: time.monotonic() * 20000)
        show(*await burst(input["messages"]))
        """, messages=plain(*"abcd"), retry_for=10 ** 9)
    assert third == "kept" and sum("c" in bodies_of(seen) for seen in server.seen) <= 2
    if status == 507:
        assert (second, fourth) == ("b", "d")
    else:
        assert second == fourth and (second["status"], second["uncertain"]) == (503, True)


@both
@pytest.mark.parametrize("count", [0, 2], ids=["no address", "two addresses"])
def test_a_node_that_was_never_connected_leaves_no_doubt(run, mock, language, count):
    """The name of a stopped container has no address, and localhost often has two. The resolver here is a stub."""
    server, ports = scripted(mock, problem(422, "invalid_fields")), free_ports(2)
    assert run(language, [f"http://localhost:{ports[0]}", server.url], """
        const found = input.ports.map(() => ({ address: "127.0.0.1", family: 4 }));
        (await import("node:dns")).default.lookup = (name, { all }, done) => process.nextTick(() => {
          if (found.length === 0) done(Object.assign(new Error(name), { code: "ENOTFOUND", syscall: "getaddrinfo" }));
          else done(null, all ? found : found[0].address, 4);
        });
        show(...await burst(input.messages));
        """, """
        import socket
        def getaddrinfo(name, *_):
            if not input["ports"]:
                raise socket.gaierror(socket.EAI_NONAME, name)
            return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", ("127.0.0.1", port)) for port in input["ports"]]
        socket.getaddrinfo = getaddrinfo
        show(*await burst(input["messages"]))
        """, messages=plain(*"abcd"), ports=ports[:count]) == [list("abcd")]


def test_a_proxy_of_the_client_can_publish(run, mock):
    """Vue wraps a component's data in one. It has none of the client's private members."""
    assert run("js", [mock(echo).url], """
        show(await new Proxy(belfry, {}).publish(topic, "a"), await Object.create(belfry).publish(topic, "b"));
        """, "") == [["a", "b"]]


def test_a_batch_renews_the_session_in_the_context_of_a_caller(run, mock):
    """A session store may need the context variables of a web framework's request."""
    server = scripted(mock, problem(401, "unauthorized"))
    server.fixed["/v1/auth/refresh"] = Reply(body={"access_token": "a", "refresh_token": "r", "expires_in": 900})
    assert run("python", [server.url], "", """
        import contextvars, types
        database = contextvars.ContextVar("database")
        database.set({"token": "r"})
        store = types.SimpleNamespace(load=lambda: database.get()["token"], save=lambda _: None)
        client = belfry_client.AsyncBelfry(nodes, session_store=store)
        await client.access_token()
        show(*await asyncio.gather(*(client.publish(topic, body) for body in "abcd")))
        """) == [list("abcd")]


@both
@pytest.mark.parametrize("reply, end", [(problem(401, "unauthorized"), (401, False)),
                                        (Reply(200, {"ids": ["1"]}), (502, True))], ids=["401", "no ids"])
def test_a_failure_of_the_request_reaches_each_call(run, mock, language, reply, end):
    server = scripted(mock, reply)
    assert [(one["status"], one["uncertain"]) for one in burst(run, language, [server.url], plain(*"abcd"))[1:]] \
        == [end] * 3
    check_repeated_whole(server, 1)


@both
def test_a_call_stays_uncertain_after_a_new_token(run, mock, language):
    replies = [None, problem(401, "unauthorized"), problem(404, "not_found")]
    server = mock(lambda seen: replies.pop(0))
    server.fixed["/v1/auth/login"] = Reply(body={"access_token": "a", "refresh_token": "r", "expires_in": 900})
    assert run(language, [server.url], """
        await new Belfry({ nodes, login: "ada", password: "p" }).publish("t", 1)
          .catch(error => show(error.status, error.uncertain));
        """, """
        try:
            await belfry_client.AsyncBelfry(nodes, login="ada", password="p").publish("t", 1)
        except BelfryError as error:
            show(error.status, error.uncertain)
        """) == [[404, True]]


@both
def test_requests_that_hang_do_not_hold_back_later_calls(run, mock, language):
    def script(seen):
        if bodies_of(seen) == ["last"]:
            released.set()
        released.wait()
        return echo(seen)
    released, server = threading.Event(), mock(script)
    assert run(language, [server.url], """
        const calls = [];
        for (let number = 0; number < 4; number++) {
          calls.push(outcome(topic, number));
          await new Promise(setImmediate);
        }
        show(await outcome(topic, "last"), ...await Promise.all(calls));
        """, """
        calls = []
        for number in range(4):
            calls.append(asyncio.create_task(outcome(topic, number)))
            for _ in range(3):
                await asyncio.sleep(0)
        show(await outcome(topic, "last"), *await asyncio.gather(*calls))
        """) == [["last", *"0123"]]


@both
def test_calls_with_limits_or_through_a_programs_own_code_go_alone(run, mock, language):
    server = mock(echo)
    run(language, [server.url], """
        const three = (client, limits) => Promise.all([1, 2, 3].map(body => client.publish("t", body, {}, limits)));
        for (const limits of [{ deadlineMs: 60000 }, { signal: new AbortController().signal }]) {
          await three(belfry, limits);
        }
        await three(new (class extends Belfry { send(...call) { return super.send(...call); } })({ nodes, key }));
        const spied = new Belfry({ nodes, key }), { publishMessages } = spied.api;
        spied.api.publishMessages = (...call) => publishMessages(...call);
        await three(spied);
        const channels = await import("node:diagnostics_channel"), tracer = () => {};
        for (const name of ["undici:request:create", "http.client.request.created"]) {
          channels.subscribe(name, tracer);
          await three(belfry);
          channels.unsubscribe(name, tracer);
        }
        """, """
        class Own(belfry_client.AsyncBelfry):
            async def send(self, *arguments, **options):
                return await super().send(*arguments, **options)
        def three(client):
            return asyncio.gather(*(client.publish("t", body) for body in (1, 2, 3)))
        with belfry_client.deadline(60):
            await three(belfry)
        await three(Own(nodes, key=key))
        """)
    assert [len(bodies_of(seen)) for seen in server.seen] == [1] * (18 if language == "js" else 6)


def test_each_job_gets_the_trace_of_its_own_call(run, node, user):
    topic = new_topic(user)
    run("js", [url(node)], """
        const trace = new (await import("node:async_hooks")).AsyncLocalStorage(), own = fetch;
        globalThis.fetch = (url, init) => own(url, { ...init, headers: { ...init.headers, ...trace.getStore() } });
        await Promise.all([..."123456"].map(digit => digit.repeat(32)).map(id =>
          trace.run({ traceparent: `00-${id}-00f067aa0ba902b7-00` }, () => belfry.publish(topic, id))));
        """, "", user.token, topic=topic)
    jobs = ok(user.get(f"/v1/topics/{topic}/messages"))["items"]
    assert len(jobs) == 6 and all(job["headers"]["traceparent"].split("-")[1] == job["body"] for job in jobs)


def test_cancelling_a_task_or_closing_the_client_leaves_the_other_calls(run, mock):
    """The task of "b" is cancelled before its batch is sent, that of "c" afterwards, and "a" has a request alone."""
    server = mock(echo)
    assert run("python", [server.url], "", """
        tasks = {body: asyncio.create_task(belfry.publish("t", body)) for body in "abcde"}
        await asyncio.sleep(0)
        tasks["b"].cancel()
        for _ in range(3):
            await asyncio.sleep(0)
        tasks["a"].cancel()
        tasks["c"].cancel()
        await belfry.close()
        await asyncio.wait(tasks.values())
        show(*(task.cancelled() or task.result() for task in tasks.values()))
        """) == [[True, True, True, "d", "e"]]
    assert [bodies_of(seen) for seen in server.seen if bodies_of(seen) != ["a"]] == [list("cde")]


def test_a_batch_ends_with_its_last_call_or_its_event_loop(run, mock):
    server = mock(lambda seen: echo(seen) if seen.path == "/v1/topics/t/messages" and "next" in bodies_of(seen) else
                  problem(503, "overloaded"))
    assert run("python", [server.url], "", """
        async def begin():
            calls = asyncio.ensure_future(burst([{"body": 1}] * 5))
            await asyncio.sleep(0.05)
            return calls
        (await begin()).cancel()
        await asyncio.wait(asyncio.all_tasks() - {asyncio.current_task()})
        await asyncio.to_thread(asyncio.run, begin())
        show(*await burst([{"body": "next"}] * 3))
        """, retry_for=86400) == [["next"] * 3]


@both
def test_nothing_is_lost_or_repeated_through_kills_lost_responses_and_refusals(run, mock, language):
    """Fifty callers publish in turn. One message in a hundred is invalid."""
    with Cluster(3, "--partitions", "2") as cluster:
        user = cluster.signup(0, "ada")
        topic, lock = new_topic(user, partitions=2, dedup_window_ms=3_600_000), threading.Lock()
        counts, chance, victims = collections.Counter(), random.Random(random.random()), {5: 0, 15: 1, 30: 2}

        def relay(seen, node):
            reply = forward(seen, node)
            if len(bodies_of(seen)) == 1 or not reply:
                return reply
            with lock:
                counts["batches"] += 1
                counts["refused"] += reply.status == 422
                if (victim := victims.get(counts["batches"])) is not None:
                    cluster.kill(victim)
                    cluster.start()
                is_lost = victim is not None or chance.random() < 0.1
                counts["lost"] += is_lost
            return None if is_lost else reply
        proxies = [mock(lambda seen, node=node: relay(seen, node)) for node in cluster.nodes]
        calls = [[{"body": [caller, number], "key": str(caller)} | ({"priority": -1} if chance.random() < 0.01 else {})
                  for number in range(40)] for caller in range(50)]
        shown = run(language, [proxy.url for proxy in proxies], """
            await Promise.all(input.calls.map(async messages => {
              for (const { body, ...fields } of messages) show(body, await outcome(topic, body, fields));
            }));
            """, """
            async def call(messages):
                for message in messages:
                    show(message["body"], await outcome(topic, **message))
            await asyncio.gather(*map(call, input["calls"]))
            """, user.token, topic=topic, calls=calls)
        with contextlib.closing(cluster.at(0, user)) as reader:
            wait("all partitions respond", lambda: reader.get(f"/v1/topics/{topic}").status == 200)
            found = stored(reader, topic)
    for (caller, number), outcome in shown:
        is_invalid, copies = "priority" in calls[caller][number], list(found.values()).count([caller, number])
        if isinstance(outcome, str):
            assert (found[outcome], copies, is_invalid) == ([caller, number], 1, False)
        else:
            assert copies == 0 and (outcome["uncertain"] or (is_invalid and outcome["status"] == 422))
            counts["uncertain" if outcome["uncertain"] else "invalid"] += 1
    for caller in range(50):
        own = [number for owner, number in found.values() if owner == caller]
        assert own == sorted(own)
    print(f"{len(found)} of {len(shown)} calls stored: {dict(counts)}")
    assert len(shown) == 2000 and counts["batches"] >= max(victims) and counts["refused"] and counts["invalid"]
