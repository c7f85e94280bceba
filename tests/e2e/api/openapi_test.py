"""/openapi.json is true: lies in it are found, @redocly/cli has nothing against it, and a generated TypeScript client
compiles a call of every operation and reads what a node has."""
import copy
import json
import os
import shutil
import subprocess
import tempfile

import pytest

import openapi
from belfry import NodeTest

HERE = os.path.dirname(os.path.abspath(__file__))
METHODS = ("get", "put", "post", "delete", "patch")


def operations(document):
    return [(method, path, item[method]) for path, item in document["paths"].items() for method in METHODS if method in item]


class Lies(NodeTest):
    """Each exchange is true; then something is changed in the description, and it must be found."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.ann = cls.node.signup("ann")
        cls.document = cls.ann.get("/openapi.json").json

    def exchange(self, method, path, body=None):
        answer = self.ann.request(method, path, body)
        sent = None if body is None else json.dumps(body).encode()
        return method, path, {"Content-Type": "application/json"}, sent, answer.status, answer.headers, answer.body

    def finds(self, exchange, plant, *words):
        openapi.Description(self.document).check(*exchange)
        planted = copy.deepcopy(self.document)
        plant(planted)
        self.assertNotEqual(planted, self.document)
        with self.assertRaises(openapi.Lie) as lie:
            openapi.Description(planted).check(*exchange)
        for word in words:
            self.assertIn(word, str(lie.exception))

    def test_of_an_answer(self):
        made = self.exchange("POST", "/v1/reminders", {"title": "t", "due_at": None})
        where = "POST /v1/reminders, answered with 201"

        def reminder(document):
            return document["components"]["schemas"]["Reminder"]

        def answers(document):
            return document["paths"]["/v1/reminders"]["post"]["responses"]
        self.finds(made, lambda d: reminder(d)["properties"].update(title={"type": "integer"}), where, "/title", "integer")
        self.finds(made, lambda d: reminder(d)["properties"].pop("public"), where, "public")
        self.finds(made, lambda d: reminder(d)["required"].append("fired_at"), where, "fired_at")
        self.finds(made, lambda d: reminder(d)["properties"].update(id={"type": "string", "format": "date-time"}), where, "/id")
        self.finds(made, lambda d: answers(d).update({"200": answers(d).pop("201")}), where, "200")
        self.finds(made, lambda d: answers(d)["201"].update(content={"text/html": {}}), where, "text/html")
        self.finds(made, lambda d: answers(d)["201"].pop("content"), where, "a body")
        self.finds(made, lambda d: answers(d)["201"]["headers"].update({"X-New": {"required": True}}), where, "X-New")
        self.finds(made, lambda d: d["paths"].pop("/v1/reminders"), "no such operation")

    def test_a_compiled_schema_rejects_the_same(self):
        for schema, text in (({"type": "integer"}, "1.0"), ({"format": "uuid"}, '"x"'), ({"propertyNames": {"minLength": 1}}, '{"":1}'),
                             ({"properties": {}, "additionalProperties": False}, '{"a":1}'), ({"prefixItems": [{"type": "string"}]}, "[1]")):
            validator = openapi.Schema(json.dumps(schema))
            for _ in range(validator.COMPILE_AFTER + 1):
                self.assertIsNotNone(validator.error(openapi.parse(text)), schema)
            self.assertEqual(validator.compiled is None, "prefixItems" in schema)

    def test_of_a_list_and_a_refusal(self):
        page = self.exchange("GET", "/v1/reminders?limit=1")
        self.finds(page, lambda d: d["components"]["schemas"].update(ReminderPage=d["components"]["schemas"]["Reminder"]), "GET /v1/reminders", "required")
        refused = self.exchange("POST", "/v1/reminders", {"titel": "t"})
        self.finds(refused, lambda d: d["components"]["schemas"]["Problem"]["properties"].update(code={"const": "x"}), "answered with 422", "/code")

    def test_of_a_request_that_was_taken(self):
        made = self.exchange("POST", "/v1/reminders", {"title": "t", "due_at": None})
        schema = self.document["paths"]["/v1/reminders"]["post"]["requestBody"]["content"]["application/json"]["schema"]

        def asked(document):
            return document["components"]["schemas"][schema["$ref"].rpartition("/")[2]]
        self.finds(made, lambda d: asked(d)["properties"]["due_at"].update(type="string"), "/due_at", "which was taken")
        self.finds(made, lambda d: asked(d)["required"].append("content"), "content")
        self.finds(made, lambda d: d["paths"]["/v1/reminders"]["post"].pop("requestBody"), "a body was taken")
        page = self.exchange("GET", "/v1/reminders?limit=7")
        limit = self.document["paths"]["/v1/reminders"]["get"]["parameters"][0]
        self.assertEqual(limit["name"], "limit")
        self.finds(page, lambda d: d["paths"]["/v1/reminders"]["get"]["parameters"][0]["schema"].update(maximum=6), "limit")
        self.finds(page, lambda d: d["paths"]["/v1/reminders"]["get"]["parameters"].pop(0), "limit", "not described")


# ---- generated clients ----

def sample(schema, document):
    """A value that a schema allows, with everything that may be there."""
    if "$ref" in schema:
        return sample(document["components"]["schemas"][schema["$ref"].rpartition("/")[2]], document)
    if "anyOf" in schema and "type" not in schema:
        return sample(schema["anyOf"][0], document)
    if "enum" in schema:
        return schema["enum"][0]
    kind = schema.get("type", "string")
    kind = kind if isinstance(kind, str) else kind[0]
    if kind == "object":
        return {name: sample(value, document) for name, value in schema.get("properties", {}).items()}
    if kind == "array":
        return [sample(schema["items"], document)]
    return {"integer": schema.get("minimum", 0), "boolean": True}.get(kind, "text")


def call(method, path, operation, document):
    """One call in TypeScript with all that can be said to the operation."""
    given, options = {}, []
    for parameter in operation["parameters"]:
        parameter = document["components"]["parameters"][parameter["$ref"].rpartition("/")[2]] if "$ref" in parameter else parameter
        given.setdefault(parameter["in"], {})[parameter["name"]] = sample(parameter["schema"], document)
    if given:
        options.append("params: " + json.dumps(given))
    for media, content in operation.get("requestBody", {}).get("content", {}).items():
        options.append("body: " + (json.dumps(sample(content["schema"], document)) if "schema" in content else '"bytes" as never'))
        break
    answers = [a for status, a in operation["responses"].items() if status[0] == "2" and "content" in a]
    if answers and "application/json" not in answers[0]["content"]:
        options.append('parseAs: "text"')
    return "  await client.%s(%s, { %s });" % (method.upper(), json.dumps(path), ", ".join(options))


@pytest.mark.needs("node", "npm")
class Clients(NodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.modules = subprocess.run([HERE + "/../../../tools/deps", "--npm"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
        cls.dir = tempfile.mkdtemp(prefix="belfry-openapi-")
        os.symlink(cls.modules, cls.dir + "/node_modules")
        cls.document = cls.node.client().get("/openapi.json").json
        cls.write("openapi.json", json.dumps(cls.document))

    @classmethod
    def tearDownClass(cls):
        shutil.rmtree(cls.dir)
        super().tearDownClass()

    @classmethod
    def write(cls, name, text):
        with open(os.path.join(cls.dir, name), "w") as f:
            f.write(text)

    def run_js(self, script, *args):
        done = subprocess.run(["node", script, *args], cwd=self.dir, capture_output=True, text=True, timeout=600, env={**os.environ, "REDOCLY_TELEMETRY": "off"})
        self.assertEqual(done.returncode, 0, done.stdout[-5000:] + done.stderr[-5000:])
        return done.stdout

    def test_redocly_finds_no_error(self):
        """Its rules of what OpenAPI demands; the recommended ones beside them are about taste."""
        rules = {name: "error" for name in (
            "struct", "spec-strict-refs", "path-parameters-defined", "operation-operationId-unique", "operation-parameters-unique",
            "path-not-include-query", "no-identical-paths", "no-ambiguous-paths", "no-invalid-schema-examples", "no-invalid-media-type-examples",
            "no-unresolved-refs", "no-undefined-server-variable", "no-schema-type-mismatch", "operation-operationId", "operation-operationId-url-safe",
            "operation-summary", "security-defined", "no-required-schema-properties-undefined", "no-enum-type-mismatch", "path-declaration-must-exist")}
        rules["no-ambiguous-paths"] = "off"  # /users/me beside /users/{username}: the literal one wins
        self.write("redocly.yaml", json.dumps({"rules": rules}))
        self.run_js("node_modules/@redocly/cli/bin/cli.js", "lint", "openapi.json", "--config", "redocly.yaml")

    def test_typescript_calls_every_operation_and_reads_dead_letters(self):
        owner = self.node.signup("owner")
        self.expect(owner.put("/v1/topics/work", {"max_attempts": 1}), 201)
        self.expect(owner.post("/v1/topics/work/messages", {"messages": [{"body": "no good", "headers": {"a": "b"}}]}), 201)
        taken = self.expect(owner.post("/v1/topics/work/groups/g/receive", {"wait_ms": 10000}), 200).json["messages"]
        self.expect(owner.post("/v1/topics/work/groups/g/nack", {"receipts": [m["receipt"] for m in taken]}), 200)
        calls = [call(*operation, self.document) for operation in operations(self.document)]
        self.assertGreater(len(calls), 40)
        self.write("package.json", '{"type": "module"}')
        self.write("client.ts", TYPESCRIPT % "\n".join(calls))
        self.run_js("node_modules/openapi-typescript/bin/cli.js", "openapi.json", "-o", "belfry.d.ts")
        self.write("tsconfig.json", json.dumps({"files": ["client.ts"], "compilerOptions": {
            "strict": True, "target": "es2022", "module": "nodenext", "lib": ["es2022", "dom"], "types": [], "skipLibCheck": True}}))
        self.run_js("node_modules/typescript/lib/tsc.js", "-p", ".")
        read = json.loads(self.run_js("client.js", "http://127.0.0.1:%d" % self.node.port, owner.token))
        self.assertEqual(read, [["no good", 1, "attempts", 4]])


TYPESCRIPT = """
import createClient from "openapi-fetch";
import type { components, paths } from "./belfry.js";

declare const process: { argv: string[] };
const client = createClient<paths>({ baseUrl: process.argv[2], headers: { Authorization: "Bearer " + process.argv[3] } });

export async function everything() {
%s
}

/* What is always there is no maybe, null clears, and what was read may be written. */
export async function comfort(session: components["schemas"]["Session"], reminder: components["schemas"]["Reminder"]) {
  const texts: string[] = [session.access_token, session.refresh_token, session.user.id, reminder.created_at];
  const path = { id: reminder.id };
  await client.PATCH("/v1/reminders/{id}", { params: { path, header: { "If-Match": "*" } }, body: { due_at: null } });
  await client.PUT("/v1/reminders/{id}", { params: { path }, body: reminder });
  const taken = await client.POST("/v1/topics/{topic}/groups/{group}/receive", { params: { path: { topic: "t", group: "g" } } });
  return taken.data?.messages.map((m) => m.receipt).concat(texts);
}

const { data, error } = await client.GET("/v1/topics/{topic}/groups/{group}/dead-letters", {
  params: { path: { topic: "work", group: "g" }, query: { limit: 10 } },
});
if (error) throw new Error(error.code);
const letters: components["schemas"]["DeadLetter"][] = data.items;
console.log(JSON.stringify(letters.map((l) => [l.body, l.attempts, l.reason, l.id.length > 0 ? 4 : 0])));
"""