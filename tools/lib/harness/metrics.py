"""Reads the text format of Prometheus, as /metrics serves it."""
import re


class Metrics:
    """One scrape. A series matches if it has the name and at least the given labels."""

    def __init__(self, text: str) -> None:
        self.text = text

    def samples(self, name: str, **labels: object) -> list[tuple[dict[str, str], float]]:
        """Returns the labels and the value of each matching series."""
        # With a literal prefix instead of ^, the search skips through the text.
        lines = re.findall(rf"\n{re.escape(name)}(?:\{{(.*)\}})? (\S+)$", "\n" + self.text, re.M)
        found = [(dict(re.findall(r'(\w+)="(.*?)"', own)), float(value)) for own, value in lines]
        return [(own, value) for own, value in found if all(own.get(key) == str(labels[key]) for key in labels)]

    def value(self, name: str, **labels: object) -> float:
        """Fails unless exactly one series matches."""
        found = self.samples(name, **labels)
        if len(found) != 1:
            raise AssertionError(f"{len(found)} series of {name} have the labels {labels}")
        return found[0][1]

    def total(self, name: str, **labels: object) -> float:
        """Returns the sum of the matching series, which is 0 if there is none."""
        return sum(value for _, value in self.samples(name, **labels))
