"""JSON Schema (2020-12) compiled to functions: yes or no, fifty times as fast as python3-jsonschema, which thousands of
requests would wait for. Knows the keywords that the node's description uses, and refuses others."""
import re

FORMATS = {
    "date-time": re.compile(r"\d{4}-\d\d-\d\d[Tt ]\d\d:\d\d:\d\d(\.\d+)?([Zz]|[+-]\d\d:\d\d)").fullmatch,
    "date": re.compile(r"\d{4}-\d\d-\d\d").fullmatch,
    "uuid": re.compile(r"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}").fullmatch,
}
TYPES = {"object": (dict,), "array": (list,), "string": (str,), "boolean": (bool,), "null": (type(None),), "integer": (int,), "number": (int, float)}
SILENT = {"deprecated", "description", "writeOnly", "readOnly", "example", "examples", "title", "default"}


def of_type(names, schema):
    names = [names] if isinstance(names, str) else names
    classes = {cls for name in names for cls in TYPES[name]}
    return lambda v: type(v) in classes


def of_properties(properties, schema):
    known = {name: compiled(s) for name, s in properties.items()}
    others = compiled(schema.get("additionalProperties", True))

    def holds(value):
        if type(value) is not dict:
            return True
        for name, member in value.items():
            if not known.get(name, others)(member):
                return False
        return True
    return holds


def of_one(cls, test):
    """A keyword that speaks of one type, and holds for all others."""
    return lambda wanted, schema: lambda value: type(value) is not cls or test(value, wanted)


KEYWORDS = {
    "type": of_type,
    "properties": of_properties,
    "additionalProperties": lambda wanted, schema: of_properties({}, schema) if "properties" not in schema else lambda value: True,
    "items": lambda wanted, schema: (lambda item: lambda value: type(value) is not list or all(map(item, value)))(compiled(wanted)),
    "propertyNames": lambda wanted, schema: (lambda name: lambda value: type(value) is not dict or all(map(name, value)))(compiled(wanted)),
    "anyOf": lambda wanted, schema: (lambda tests: lambda value: any(test(value) for test in tests))([compiled(s) for s in wanted]),
    "required": of_one(dict, lambda value, wanted: all(name in value for name in wanted)),
    "maxProperties": of_one(dict, lambda value, wanted: len(value) <= wanted),
    "enum": lambda wanted, schema: lambda value: value in wanted,
    "const": lambda wanted, schema: lambda value: value == wanted,
    "minimum": of_one(int, lambda value, wanted: value >= wanted),
    "maximum": of_one(int, lambda value, wanted: value <= wanted),
    "minLength": of_one(str, lambda value, wanted: len(value) >= wanted),
    "maxLength": of_one(str, lambda value, wanted: len(value) <= wanted),
    "minItems": of_one(list, lambda value, wanted: len(value) >= wanted),
    "maxItems": of_one(list, lambda value, wanted: len(value) <= wanted),
    "format": of_one(str, lambda value, wanted: wanted not in FORMATS or FORMATS[wanted](value) is not None),
}


def compiled(schema):
    """A function of a value: does the schema allow it?"""
    if isinstance(schema, bool):
        return lambda value: schema
    tests = [KEYWORDS[keyword](wanted, schema) for keyword, wanted in schema.items() if keyword not in SILENT]
    if len(tests) == 1:
        return tests[0]

    def holds(value):
        for test in tests:
            if not test(value):
                return False
        return True
    return holds
