"""Holds every answer, and every request that was taken, against the /openapi.json of the binary under test: what the
description does not say is a lie, and fails the test. belfry.Client does so after each request; a listener that carries a
facade, and bare sockets, are not described.

It needs python3-jsonschema and python3-fastjsonschema (tools/deps --test).
"""
import decimal
import functools
import json
import os
import re
import urllib.parse

import jsonschema

FORMATS = {
    "date-time": re.compile(r"\d{4}-\d\d-\d\d[Tt ]\d\d:\d\d:\d\d(\.\d+)?([Zz]|[+-]\d\d:\d\d)").fullmatch,
    "date": re.compile(r"\d{4}-\d\d-\d\d").fullmatch,
    "uuid": re.compile(r"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}").fullmatch,
    "int64": lambda value: True,
    "password": lambda value: True,
    "binary": lambda value: True,
}
AFTER_DRAFT_7 = set(jsonschema.Draft202012Validator.VALIDATORS) - set(jsonschema.Draft7Validator.VALIDATORS)
parse = functools.partial(json.loads, parse_float=decimal.Decimal)  # both validators would accept the float 1.0 as an integer
SUCCESSORS = {"rights": "permissions", "why": "reason", "half_us": "p50_us", "most_us": "p99_us"}
runs_a_release = False  # set for each test
CHECKER = jsonschema.FormatChecker(formats=())
for format_name, matches in FORMATS.items():
    CHECKER.checks(format_name)(lambda value, matches=matches: not isinstance(value, str) or bool(matches(value)))


FOR_PEOPLE = re.compile(r"/|/start|/favicon.ico|/sw.js|/console/.*")  # pages that are no part of the API


class Lie(AssertionError):
    """The node does what its description does not say."""


@functools.lru_cache(maxsize=None)
class Schema:
    """One instance for each schema text. jsonschema validates the first values and explains every rejection. It is slow,
    so a schema in frequent use is compiled with fastjsonschema, unless it needs more than draft 7."""
    COMPILE_AFTER = 20

    def __init__(self, text):
        self.library = jsonschema.Draft202012Validator(json.loads(text), format_checker=CHECKER)
        self.can_compile = not any('"%s":' % keyword in text for keyword in AFTER_DRAFT_7)
        self.compiled, self.seen = None, 0

    def error(self, value):
        """None, or what is wrong."""
        self.seen += 1
        if self.can_compile and self.seen > self.COMPILE_AFTER:
            import fastjsonschema  # late: tools/tls may run on a python3 that lacks it
            self.compiled = self.compiled or fastjsonschema.compile(self.library.schema, formats=FORMATS, use_default=False)
            try:
                self.compiled(value)
                return None
            except fastjsonschema.JsonSchemaValueException:
                pass
        return jsonschema.exceptions.best_match(self.library.iter_errors(value))


class Description:
    def __init__(self, document):
        self.document = document
        self.paths = []  # (segments, template, path item), the most literal first, as the node routes
        for template, item in document["paths"].items():
            self.paths.append((template.split("/"), template, item))
        self.paths.sort(key=lambda path: sum(s.startswith("{") for s in path[0]))

    @functools.lru_cache(maxsize=1024)
    def candidates(self, count, *first):
        """The paths of so many segments that can begin with these."""
        return [path for path in self.paths if len(path[0]) == count and all(w == s or w.startswith("{") for w, s in zip(path[0], first))]

    def find(self, path):
        """(template, path item, values of the template's parameters); the item is None for what is not there."""
        segments = path.split("/")
        for wanted, template, item in self.candidates(len(segments), *segments[:3]):
            if all(w == s or (w.startswith("{") and s) for w, s in zip(wanted, segments)):
                return template, item, {w[1:-1]: urllib.parse.unquote(s) for w, s in zip(wanted, segments) if w.startswith("{")}
        return None, None, {}

    def resolve(self, node, closed):
        """A schema without references; closed: what an answer has beside the properties is undescribed."""
        if isinstance(node, list):
            return [self.resolve(item, closed) for item in node]
        if not isinstance(node, dict):
            return node
        if "$ref" in node:
            return self.resolve(self.at(node["$ref"]), closed)
        out = {key: self.resolve(value, closed) for key, value in node.items()}
        if closed and "properties" in out and isinstance(out.get("type"), (str, list)):
            out.setdefault("additionalProperties", False)
        return out

    def at(self, reference):
        node = self.document
        for key in reference[2:].split("/"):
            node = node[key]
        return node

    @functools.lru_cache(maxsize=None)
    def operation(self, template, method):
        """An operation with its references resolved, and a validator for each schema."""
        operation = self.at_path(template).get(method)
        if operation is None:
            return None
        answers, content = {}, {}
        for status, answer in operation["responses"].items():
            answer = self.at(answer["$ref"]) if "$ref" in answer else answer
            headers = [name for name, header in answer.get("headers", {}).items() if self.resolve(header, False).get("required")]
            answers[status] = headers, {media: self.validator(c, True) for media, c in answer.get("content", {}).items()}
        body = operation.get("requestBody", {})
        for media, c in body.get("content", {}).items():
            content[media] = self.validator(c, False)
        parameters = [self.resolve(p, False) for p in operation.get("parameters", [])]
        for parameter in parameters:
            parameter["validator"] = self.validator(parameter, False)
        general = self.at("#/components/responses/Problem").get("x-error-codes")
        # Earlier releases list no codes, and the kinds of test builds have no description.
        codes = general and "description" in operation and {*general, *operation["x-error-codes"]}
        return {"codes": codes, "answers": answers, "body": content, "body_required": body.get("required", False), "parameters": parameters}

    def at_path(self, template):
        return self.document["paths"][template]

    def validator(self, holder, closed):
        schema = self.resolve(holder.get("schema", {}), closed)
        return Schema(json.dumps(schema)) if schema else None

    # ---- what is checked ----

    def check(self, method, target, request, body, status, headers, answer):
        """request, headers: of the request and of the answer; body: bytes that were sent, or None."""
        path, _, query = target.partition("?")
        template, item, values = self.find(path)
        if method == "OPTIONS":
            return
        what = "%s %s" % (method, template or path)
        verb = "get" if method == "HEAD" else method.lower()
        operation = item and self.operation(template, verb)
        if not operation:
            if status < 400 and not FOR_PEOPLE.fullmatch(path):
                raise Lie("%s: answered with %d, but /openapi.json has no such operation" % (what, status))
            return
        self.check_answer(what, operation, status, headers, None if method == "HEAD" else answer)
        if status < 300:
            self.check_body(what, operation, request, body)
            self.check_parameters(what, operation, values, query, request)

    def check_answer(self, what, operation, status, headers, answer):
        described = operation["answers"].get(str(status)) or (status >= 400 and operation["answers"].get("default"))
        what = "%s, answered with %d" % (what, status)
        if not described:
            raise Lie("%s: described are %s" % (what, ", ".join(operation["answers"])))
        required, content = described
        for name in required:
            if headers.get(name) is None:
                raise Lie("%s: the header %s is required, and not there" % (what, name))
        media = media_type(headers)
        if not content or answer is None:
            if answer:
                raise Lie("%s: a body of %s, where none is described" % (what, media))
            return
        if media not in content and "*/*" not in content:
            raise Lie("%s: Content-Type is %s, described: %s" % (what, media, ", ".join(content)))
        self.check_value(what, "the answer", content.get(media), parse(answer, object_hook=without_deleted) if media.endswith(("/json", "+json")) else answer.decode("utf-8", "replace"))
        if media == "application/problem+json" and operation["codes"] and (code := parse(answer)["code"]) not in operation["codes"]:
            raise Lie("%s: the error %s is not listed in node/api/descriptions/" % (what, code))

    def check_body(self, what, operation, request, body):
        if not body or body == b"{}" and not operation["body"]:
            if operation["body_required"] and not operation["body"].get("*/*", True) is None:
                raise Lie("%s: taken without a body, which is described as required" % what)
            return
        if not operation["body"]:
            raise Lie("%s: a body was taken, and none is described" % what)
        media = media_type(request)
        if media not in operation["body"] and "*/*" not in operation["body"]:
            raise Lie("%s: a body of %s was taken, described: %s" % (what, media, ", ".join(operation["body"])))
        if media.endswith("json") and media in operation["body"]:
            self.check_value(what, "the request, which was taken,", operation["body"][media], parse(body))

    def check_parameters(self, what, operation, values, query, request):
        given = {"path": values, "query": dict(urllib.parse.parse_qsl(query, keep_blank_values=True)), "header": request}
        described = {(p["in"], p["name"]) for p in operation["parameters"]}
        for place in ("path", "query"):
            for name in given[place]:
                if (place, name) not in described:
                    raise Lie("%s: the %s parameter %s was taken, and is not described" % (what, place, name))
        for parameter in operation["parameters"]:
            value = given[parameter["in"]].get(parameter["name"])
            if value is not None:
                self.check_value(what, "the parameter %s, which was taken," % parameter["name"], parameter["validator"], typed(value, parameter["schema"]))
            elif parameter.get("required"):
                raise Lie("%s: taken without %s, which is described as required" % (what, parameter["name"]))

    @staticmethod
    def check_value(what, of, validator, value):
        error = validator and validator.error(value)
        if error is None:
            return
        raise Lie("%s: /%s of %s is %s\n  expected: %s" % (
            what, "/".join(map(str, error.absolute_path)), of, error.message[:500], json.dumps({error.validator: error.validator_value})[:500]))


def without_deleted(members):
    """Leaves out the deprecated twins that a node of the last release still sends, in a test that runs one."""
    if not runs_a_release:
        return members
    return {name: value for name, value in members.items() if SUCCESSORS.get(name) not in members}


def media_type(headers):
    for name in ("Content-Type", "content-type"):
        if headers.get(name):
            return headers.get(name).partition(";")[0].strip().lower()
    return ""


def typed(text, schema):
    """A parameter's value as its schema sees it."""
    if schema.get("type") == "integer" and re.fullmatch(r"-?\d+", text):
        return int(text)
    return {"true": True, "false": False}.get(text, text) if schema.get("type") == "boolean" else text


# ---- whose description ----

@functools.lru_cache(maxsize=None)
def of_binary(binary):
    """The description that this build gives of itself. It is kept beside the binary, so that one suite in many asks."""
    kept, built = binary + ".openapi.json", os.stat(binary).st_mtime_ns
    try:
        if os.stat(kept).st_mtime_ns == built:
            with open(kept) as f:
                return Description(json.load(f))
    except (OSError, ValueError):
        pass
    text = ask(binary)
    try:
        with open("%s.%d" % (kept, os.getpid()), "w") as f:
            f.write(text)
        os.utime(f.name, ns=(built, built))
        os.replace(f.name, kept)
    except OSError:
        pass  # nothing can be written there: the next suite asks again
    return Description(json.loads(text))


def ask(binary):
    import http.client

    from belfry import SLOW
    from harness.node import Node  # never a gateway
    node = Node()
    try:
        node.binary = binary
        node.start()
        connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=30 * SLOW)
        connection.request("GET", "/openapi.json")
        return connection.getresponse().read().decode()
    finally:
        node.close()


def check(binary, *exchange):
    of_binary(binary).check(*exchange)
