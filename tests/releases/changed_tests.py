"""Finds the tests of a release that the next release does not repeat.

Most tests of a release are copies of the next one's, so to run all releases whole is mostly to run the same test again.
Invariant: a test is omitted only if the next release runs it too, with the same parameters, the same syntax tree and
the same helpers in its suite, each after the edits of differences.toml. By induction, some later release runs it.
The files of support/ are not compared, so a change of the API still needs the whole runs."""
import ast
import re
from collections.abc import Iterator
from pathlib import Path

from differences import suite_files

# The same test checks other things in each release, if it runs that release's clients or the commands of its manual.
USES_OWN_PROGRAMS = re.compile(r"clients_support|driven_worker|documented_steps|tools/(clients|up)\b"
                               r"|[\"'/]docs[\"'/]|\"docs/|README\.md[\"']")


def is_test(node: ast.stmt) -> bool:
    return isinstance(node, ast.FunctionDef) and node.name.startswith("test")


def definitions(body: list[ast.stmt], scope: str = "") -> Iterator[tuple[str, str]]:
    """Yields each test with its name, and each other statement with the name ""."""
    for node in body:
        if isinstance(node, ast.ClassDef):
            yield "", scope + node.name + "".join(map(ast.dump, node.bases + node.decorator_list))
            yield from definitions(node.body, f"{scope}{node.name}::")
        elif isinstance(node, ast.Import | ast.ImportFrom):
            yield from (("", f"{getattr(node, 'module', '')} {ast.dump(name)}") for name in node.names)
        elif not (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)):  # a docstring
            yield getattr(node, "name", "") if is_test(node) else "", scope + ast.dump(node)


def changed_names(source: str, next_source: str) -> set[str] | None:
    """Returns the names of the test functions that differ, or None if the whole suite must run."""
    changed = {name for name, _ in set(definitions(ast.parse(source).body)) -
               set(definitions(ast.parse(next_source).body))}
    return None if "" in changed or USES_OWN_PROGRAMS.search(source) else changed


def changed_tests(tree: Path, tests: set[str], next_tree: Path, next_tests: set[str]) -> dict[str, list[str]]:
    """Maps each suite that has such tests to its selectors. Tests are named SUITE::Class::test[parameters]."""
    files, next_files = suite_files(tree), suite_files(next_tree)
    selectors: dict[str, list[str]] = {}
    for suite in sorted({test.partition("::")[0] for test in tests}):
        source = (tree / "tests/e2e" / files[suite]).read_text()
        next_source = (next_tree / "tests/e2e" / next_files[suite]).read_text() if suite in next_files else ""
        names = changed_names(source, next_source)
        if names is None:
            selectors[suite] = [suite]
            continue
        functions = {test: test.partition("[")[0] for test in tests if test.startswith(suite + "::")}
        # The tests of a class share a node, and some need what earlier ones have left. So the whole class runs.
        if chosen := {"::".join(function.split("::")[:2]) for test, function in functions.items()
                      if test not in next_tests or function.rpartition("::")[2] in names}:
            selectors[suite] = sorted(chosen)
    return selectors
