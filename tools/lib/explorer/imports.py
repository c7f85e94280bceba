"""Builds product imports, whose records name each other by the product's ids and not by belfry's."""
from typing import Any

from explorer.generator import PLAIN, Generator
from explorer.operations import Request, Schema

REFERENCES = ("id", "owner", "other", "place", "parent", "members")
CONTENTS = ("username", "name", "title", "text")


class ImportGenerator(Generator):
    """Takes few ids, and sends parents first, so that most references are valid."""

    def request(self, fixed: dict[str, Any]) -> Request:
        self.product = self._choose(self.operation.parameters["product"]["enum"])
        return super().request({"product": self.product, **fixed})

    def _includes(self, name: str) -> bool:
        return self.rng.random() < 0.9 if name in REFERENCES + CONTENTS else super()._includes(name)

    def _named(self, name: str, schema: Schema) -> Any:
        if name in REFERENCES:
            return str(self.rng.randint(1, 3)).zfill(24 if self.product == "tasks" else 1)
        return super()._named(name, schema)

    def _array(self, name: str, schema: Schema) -> list[Any]:
        if name in REFERENCES or self.style is PLAIN or self._is_extreme():
            return super()._array(name, schema)
        types = schema["items"]["properties"]["type"]["enum"]
        self.style = self.style.shared_by(len(types))
        records = [self._object(schema["items"], {"type": type_name}) for type_name in [types[0], *types]]
        return [record | {"username": self.product + record["id"]} for record in records]
