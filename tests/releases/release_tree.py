"""A checkout of the last release, and pytest sessions on edited copies of it."""
import os
import shlex
import shutil
import subprocess
import time
from dataclasses import dataclass, field
from pathlib import Path
from xml.etree import ElementTree

from differences import Difference, suite_files
from releases import COMMITS, LAST_RELEASE, ROOT, Fixture

HERE = Path(__file__).resolve().parent
# The release's other suites assert more than its manual promises.
SUITES = ["workers", "clients", "doc_commands", "client_calls"]
EARLIER_RELEASES = "release_0_"  # in the names of the tests that run one
# The seed and sizes of the releases' own gates.
ENVIRONMENT = {"SEED": "1", "CUTS": "15", "BELFRY_LOG_SEGMENT_MIB": "4", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
# Unless the caller sets them. A busy test machine must cause neither timeouts nor refusals for overload.
DEFAULTS = {"BELFRY_SLOW": "2", "BELFRY_QUEUE_TARGET_MS": "10000", "_BELFRY_JOIN_IS_COMPLETE": "1"}
TEST_TIMEOUT_S, IMPATIENT_TIMEOUT_S = 600, 120


@dataclass
class Result:
    """Tests are named SUITE::Class::test, or SUITE::test."""
    seconds: float
    passed: set[str] = field(default_factory=set)
    failed: dict[str, str] = field(default_factory=dict)  # the start of each message
    held: int = 0  # nodes that logged that they were held at the release's command version

    def read_junit(self, report: Path) -> None:
        """A skip counts as a failure."""
        root = ElementTree.parse(report)
        self.held = sum(int(count.attrib["value"]) for count in root.iterfind(".//property[@name='held']"))
        for case in root.iter("testcase"):
            module, _, classes = (case.attrib["classname"] + ".").partition("_test.")
            test = f"{module.rpartition('.')[2]}::{classes.replace('.', '::')}{case.attrib['name']}"
            problems = [child.get("message", "") for child in case if child.tag in ("failure", "error", "skipped")]
            if problems:
                self.failed[test] = " ".join(problems[0].split())[:300]
            else:
                self.passed.add(test)


def replace(target: Path, source: Path) -> None:
    if source.is_dir():
        shutil.rmtree(target, ignore_errors=True)
        shutil.copytree(source, target)
    else:
        target.unlink(missing_ok=True)
        shutil.copy(source, target)


class ReleaseTree:
    def __init__(self, binary: Path, work: Path) -> None:
        self.work, self.checkout = work, work / "trees/checkout"
        # A clone, not an archive: some tests read the history.
        subprocess.run(["git", "clone", "--quiet", "--shared", "--no-checkout", ROOT, self.checkout], check=True)
        subprocess.run(["git", "-C", self.checkout, "checkout", "--quiet", "--detach", COMMITS[LAST_RELEASE]],
                       check=True)

        # Tests have no network, so they get the third-party programs that today's tools/deps has installed.
        (self.checkout / "tools/deps").write_text(f'#!/bin/sh\nexec {shlex.quote(str(ROOT))}/tools/deps "$@"\n')
        node_modules = Path(subprocess.check_output([ROOT / "tools/deps", "--npm"], text=True).strip())
        self.environment = {**DEFAULTS, **os.environ, **ENVIRONMENT, "BELFRY": str(binary),
                            "BELFRY_FAILURE_LOGS": str(work / "nodes"), "BEANSTALKD_CLIENTS": str(node_modules.parent)}
        self.files = suite_files(self.checkout)
        self.plugins = ["pytest_timeout", "no:cacheprovider"]

    def hold_upgrade(self) -> None:
        """From now on all nodes are belfry_hooks, which holds new clusters (tests/hooks/held_upgrade.c)."""
        built, folder = Path(self.environment["BELFRY"]), self.checkout.with_name("held-binaries")
        folder.mkdir()
        shutil.copy(f"{built}_hooks", folder / built.name)
        for pattern in (built.name + "_*", "*.so", "drill-files", "cmake_install.cmake"):
            for helper in built.parent.glob(pattern):
                (folder / helper.name).symlink_to(helper)
        shutil.copy(HERE / "held_plugin.py", self.checkout)
        self.plugins.append("held_plugin")
        self.environment |= {"BELFRY": str(folder / built.name), "HELD_RELEASE": LAST_RELEASE,
                             "HELD_VERSION": str(Fixture(ROOT / "tests/fixtures" / LAST_RELEASE).version)}

    def pytest_id(self, selector: str) -> str:
        suite, separator, rest = selector.partition("::")
        return f"{self.files.get(suite, suite)}{separator}{rest}"

    def copy(self, name: str, differences: list[Difference], todays: list[str]) -> Path:
        """Returns a copy with these edits, and with today's version of the paths in `todays`."""
        tree = self.checkout.with_name(name)
        subprocess.run(["cp", "--archive", "--link", self.checkout, tree], check=True)
        for difference in differences:
            difference.apply(tree)
        for path in todays:
            replace(tree / path, ROOT / path)
        return tree

    def pytest(self, selectors: list[str], *options: str) -> list[str]:
        return [str(ROOT / "tools/lib/testing/isolate"), "-m", "pytest", "--tb=short", "--rootdir=tests/e2e", *options,
                *(word for plugin in self.plugins for word in ("-p", plugin)), "-m", "not soak and not speed",
                "-k", f"not {EARLIER_RELEASES}", *(f"tests/e2e/{self.pytest_id(selector)}" for selector in selectors)]

    def run(self, name: str, selectors: list[str], differences: list[Difference], todays: list[str],
            patient: bool = True) -> Result:
        """Without `patient`, timeouts are not stretched: for tests that are expected to wait in vain."""
        tree, report, began = self.copy(name, differences, todays), self.work / f"{name}.xml", time.monotonic()
        command = self.pytest(selectors, f"--timeout={TEST_TIMEOUT_S if patient else IMPATIENT_TIMEOUT_S}",
                              f"--junitxml={report}")
        with open(self.work / f"{name}.txt", "wb") as output:
            status = subprocess.run(command, cwd=tree, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                    env=self.environment | ({} if patient else {"BELFRY_SLOW": "1"})).returncode
        result = Result(time.monotonic() - began)
        if report.exists():
            result.read_junit(report)
        if status != 0 and not result.failed:
            result.failed[name] = f"pytest exited with status {status}"
        return result
