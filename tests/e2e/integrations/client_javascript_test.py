"""What only the JavaScript client has: its choice between node:http and fetch, and what would be lost."""
import pytest

from clients_support import App
from shared_fixtures import node_fixture

pytestmark = [pytest.mark.release, pytest.mark.needs("node")]
node = node_fixture("--partitions", "1", "--workers", "1")
# A server in the program itself, which returns the request's headers. Only fetch sends Sec-Fetch-Mode.
SERVER = """
    import assert from "node:assert/strict";
    import { once } from "node:events";
    import { createServer } from "node:http";
    let respond = (request, response) => response.end(JSON.stringify(request.headers));
    const sockets = [], server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
      respond(request, response.setHeader("Content-Type", "application/json"));
    }).on("connection", socket => sockets.push(socket.unref())).listen(0, "127.0.0.1");
    await once(server, "listening");
    server.unref();
    const belfry = new Belfry({ nodes: `http://127.0.0.1:${server.address().port}`, key: "k\\n", discover: false,
      retryForMs: 0, timeoutMs: 864e5 });
    const usesFetch = async () => "sec-fetch-mode" in await belfry.api.getMe(), isOld = !process.getBuiltinModule;
    """


@pytest.fixture(scope="module")
def app(tmp_path_factory):
    return App.from_sources(tmp_path_factory.mktemp("javascript"))


def test_fetch_is_used_while_a_program_replaces_configures_or_traces_it(app):
    app.run("js", [], SERVER + """
        const own = fetch, slot = Symbol.for("undici.globalDispatcher.1");
        assert.equal(await usesFetch(), isOld);
        for (globalThis.fetch of [(...input) => own(...input), new Proxy(own, {})]) assert(await usesFetch());
        globalThis.fetch = own;
        const usual = globalThis[slot], proxy = { dispatch: (...input) => usual.dispatch(...input) };
        const withTls = new usual.constructor({ connect: { minVersion: "TLSv1.3" } });
        for (globalThis[slot] of [proxy, withTls]) assert(await usesFetch());
        globalThis[slot] = usual;
        assert.equal(await usesFetch(), isOld);
        (await import("node:diagnostics_channel")).subscribe("undici:request:create", () => {});
        assert(await usesFetch());
        """, "")


def test_fetch_may_be_replaced_before_the_client_is_loaded(app):
    (app.folder / "replace.cjs").write_text("globalThis.fetch = async () => Response.json({ id: 7 });")
    assert app.run("js", [], SERVER + "show(await belfry.api.getMe());", "",
                   NODE_OPTIONS="--require ./replace.cjs") == [[{"id": 7}]]


@pytest.mark.parametrize("setup", ["", "globalThis.fetch = fetch.bind();"], ids=["node:http", "fetch"])
def test_both_transports_behave_alike(app, setup):
    app.run("js", [], SERVER + setup + """
        const { gzipSync } = await import("node:zlib"), input = { body: { title: "é" }, headers: { "X-Name": "é" } };
        const sent = await belfry.api.createReminder(input);
        assert.deepEqual([sent.authorization, sent["x-name"], sent["content-length"]], ["Bearer k", "é", "14"]);

        respond = (_, response) => response.writeHead(200, { "Content-Encoding": "gzip", "Link": ["a", "b"] })
          .end(gzipSync("ok"));
        const { headers, body } = { ...await belfry.send("getLivez") };
        assert(headers instanceof Headers && headers.get("link") === "a, b" && body.buffer.byteLength === 2);
        assert.deepEqual(body, Uint8Array.of(111, 107));

        const { brotliCompressSync, deflateSync } = await import("node:zlib");
        for (const [coding, bytes] of [["GZIP", gzipSync("[7]")], ["x-gzip", gzipSync("[7]")], ["identity", "[7]"],
          ["deflate", deflateSync("[7]")], ["br", brotliCompressSync("[7]")],
          ["gzip, gzip", gzipSync(gzipSync("[7]"))]]) {
          respond = (_, response) => response.writeHead(200, { "Content-Encoding": coding }).end(bytes);
          assert.deepEqual(await belfry.api.getMe(), [7]);
        }
        for (const [key, message] of [["k\\u200b", /U.200B/], ["\\ufeffk", /U.FEFF/], ["k\\nk", /U.000A/]]) {
          const nodes = `http://127.0.0.1:${server.address().port}`;
          assert.throws(() => new Belfry({ nodes, key }), { name: "TypeError", message });
        }

        respond = (_, response) => response.writeHead(302, { Location: "/elsewhere" }).end();
        await assert.rejects(belfry.api.getMe(), /a redirect to .elsewhere/);
        respond = (_, response) => response.write("{", () => response.destroy());
        await assert.rejects(belfry.api.getMe(), { code: "unreachable", uncertain: true });

        const controller = new AbortController();
        respond = () => controller.abort(new RangeError());
        await assert.rejects(belfry.api.getMe({}, { signal: controller.signal }), RangeError);
        await assert.rejects(belfry.api.getMe({}, { timeoutMs: 20 }), /timed out after 20 ms/);
        """, "")


def test_connections_are_reused_but_not_after_the_process_was_suspended(app):
    app.run("js", [], SERVER + """
        if (isOld) process.exit();
        for (let calls = 0; calls < 20; calls++) await belfry.api.getMe();
        assert(sockets.length < 10);
        await Promise.all([1, 2, 3].map(() => belfry.api.getMe()));
        await new Promise(setImmediate);
        const woken = Date.now() + 100_000;
        Date.now = () => woken;
        for (const socket of sockets) socket.destroy();
        await belfry.api.getMe();
        """, "")


def test_nothing_is_stored_as_an_empty_object(app, node):
    app.run("js", [f"http://127.0.0.1:{node.port}"], """
        import assert from "node:assert/strict";
        const map = new Map([["a", "b"]]), refused = { name: "TypeError" };
        for (const exactBodies of [false, true]) {
          const belfry = new Belfry({ nodes, key, exactBodies }), { api } = belfry, topic = `t${exactBodies}`;
          await api.putTopic({ topic, body: {} });
          for (const body of [map, new Set([1]), new Blob(["a"]), new DataView(new ArrayBuffer(1)), new Error("e"),
            Promise.resolve(1), new URLSearchParams("a=b"), exactBodies ? /a/ : new ArrayBuffer(1), NaN, -Infinity,
            new Date(NaN), new Set(), () => 1, Object.assign(new Error("e"), { code: 1 }), new Float64Array(1),
            new Number(NaN), new (class { #cents = 1; get cents() { return this.#cents; } })(), [undefined], Array(1),
            [{ toJSON() {} }]]) {
            for (const sent of [body, { to: [body] }]) await assert.rejects(belfry.publish(topic, sent), refused);
            await assert.rejects(api.putSchedule({ topic, name: "s", body: { message: { body } } }), refused);
          }
          await assert.rejects(belfry.publish(topic, 1, { headers: new Headers(map) }), refused);
          await assert.rejects(api.createReminder({ body: { title: "t", tags: new Set(["a"]) } }), /tags \\(Set\\)/);
          for (const body of [map, { a: 1 }]) await assert.rejects(api.publishRawMessage({ topic, body }), refused);
          await assert.rejects(api.publishRawMessage({ topic, body: new Uint8Array(3e6) }), { status: 413 });

          const id = await belfry.publish(topic, {}, { headers: new Map() }), errors = [];
          const worker = belfry.worker(topic, "g", job => (job.reportProgress([map]), worker.stop(), { map }),
            { onError: error => errors.push(error.name) });
          await worker.run();
          const { ended_at, ...ended } = await api.getJob({ topic, group: "g", id });
          assert.ok(Date.parse(ended_at) > 0);
          assert.deepEqual(ended, { id, state: "done", result_lost: "not_json" });
          assert.deepEqual(errors, ["TypeError", "TypeError"]);

          await assert.rejects(api.createReminder({ body: { title: "t", tags: ["a", undefined] } }), /item 1 of/);
          const withGap = await belfry.publish(topic, {});
          const gatherer = belfry.worker(topic, "g", () => (gatherer.stop(), Promise.all([1, undefined])));
          await gatherer.run();
          assert.deepEqual((await api.getJob({ topic, group: "g", id: withGap })).result, [1, null]);
        }
        for (const body of [new (class Ping {})(), Object.create(null), { at: [new Date()] }, Buffer.from("a"),
          { id: undefined, large: 1e19 }, Object.assign(new Map(map), { toJSON: () => ({}) }), Object(1)]) {
          const belfry = new Belfry({ nodes, key }), id = await belfry.publish("tfalse", body);
          const stored = await belfry.api.getMessage({ topic: "tfalse", id });
          assert.equal(JSON.stringify(stored.body), JSON.stringify(body));
        }
        """, "", key=node.signup("ada").token)


def test_an_unknown_option_is_refused_by_its_name(app):
    app.run("js", [], SERVER + """
        const { Fork } = await import("belfry-client"), typo = { typo: 1 }, { nodes: urls } = belfry;
        for (const call of [() => new Belfry({ nodes: urls, ...typo }), () => belfry.worker("t", "g", () => {}, typo),
          () => belfry.worker("t", "g", () => {}).stop(typo), () => new Fork([], typo), () => belfry.events(typo),
          () => belfry.messages(typo).next(), () => belfry.reply({}, "text", typo), () => belfry.api.getMe({}, typo),
          () => belfry.waitForJob("t", "g", "1-1", typo), () => belfry.publish("t", 1, {}, typo),
          () => belfry.accessToken(typo), () => belfry.refresh(typo), () => belfry.signOut(typo),
          () => belfry.api.redriveDeadLetters({ topic: "t", group: "g", ...typo }),
          () => belfry.all.listTopics(typo).next()]) {
          await assert.rejects(async () => call(), { name: "TypeError", message: /has no option typo, only \\w/ });
        }
        assert.equal(sockets.length, 0);
        """, "")
