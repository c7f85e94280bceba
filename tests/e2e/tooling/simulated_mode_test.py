"""What simulated_mode.py promises, tried on planted suites."""
import os
import re
import shutil
import subprocess

import pytest

from belfry import BINARY
from harness.settings import ROOT

pytestmark = [pytest.mark.release, pytest.mark.needs("simulation"),
              pytest.mark.real_time("it starts simulations of its own")]

ALONE = '''
import os, subprocess, time
import pytest
from harness.cli import succeeds

ran = []

@pytest.mark.parametrize("n", [1, 2])
def test_own_process(n):
    ran.append(n)
    time.sleep(3600)
    assert ran == [n]

def test_another_directory(tmp_path):
    succeeds("secret", "key", cwd=tmp_path)
    assert (tmp_path / "key").exists()

def test_program():
    subprocess.run(["true"])

def test_popen():
    subprocess.Popen(["true"])

def test_limit(node):
    node.stop()
    node.before_exec = os.getpid
    node.start()

@pytest.mark.parametrize("name", ["a b"])
def test_fails_alone(node, name):
    assert not node.metric("process_open_fds")

@pytest.mark.real_time("planted")
def test_marked():
    pass

@pytest.mark.needs("nginx")
def test_needs_a_program():
    pass
'''
SHARED = '''
import unittest
from belfry import Node

class Shared(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node().start()
        cls.addClassCleanup(cls.node.close)

    def test_first(self):
        self.node.signup("ada")

    def test_second_fails_beside_it(self):
        self.node.signup("ada")

    def test_third_fails_without_it(self):
        self.node.login("ada")
'''
HANGING = '''
import ctypes
import pytest

@pytest.fixture(scope="module", autouse=True)
def shared():
    pass

def test_before():
    pass

def test_hang():
    ctypes.CDLL(None).pause()

def test_after():
    pass
'''


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    """Runs a command line where the planted suites can be collected, and returns its output."""
    folder = tmp_path_factory.mktemp("simulated")
    for name, text in {"alone": ALONE, "shared": SHARED, "hanging": HANGING}.items():
        (folder / f"{name}_test.py").write_text(text)
    for name in ("conftest.py", "pytest.ini"):
        shutil.copy(ROOT / "tests/e2e" / name, folder)
    (folder / "tools").symlink_to(ROOT / "tools")
    env = {"PATH": os.defpath, "PYTHONPATH": f"{ROOT}/tests/e2e/support:{ROOT}/tests/fixtures:{ROOT}/tools/lib",
           "BELFRY": os.path.abspath(BINARY), "BELFRY_FAILURE_LOGS": str(folder / "logs"),
           "PYTEST_ADDOPTS": "-p no:cacheprovider -rA -v"}
    return lambda line: subprocess.run(line, shell=True, cwd=folder, env=env, capture_output=True, text=True).stdout


@pytest.fixture(scope="module")
def output(run):
    """The replays run without this seed, this variable and these open descriptors."""
    return run('BELFRY_LOG_SEGMENT_MIB=4 tools/simulate --binary "$BELFRY" --seed 7 --pytest alone_test.py '
               'shared_test.py 3</dev/null 7</dev/null')


def outcomes(output):
    return dict(re.findall(r"^\w+_test.py::\S*test_(.*?) (PASSED|FAILED|SKIPPED)", output, re.M))


def section(output, test, name):
    failures = output.partition("= FAILURES =")[2]
    return re.search(rf"test_{test}\b.*? _+\n.*?^-+ {name} -+\n([^\n]*)", failures, re.M | re.S)[1]


def test_a_test_is_simulated_unless_it_needs_real_time(output):
    assert outcomes(output) == {
        **dict.fromkeys(["own_process[1]", "own_process[2]", "another_directory"], "PASSED"),
        **dict.fromkeys(["first", "third_fails_without_it"], "PASSED"),
        **dict.fromkeys(["program", "popen", "limit", "fails_alone[a b]", "second_fails_beside_it"], "FAILED")}, output


@pytest.mark.parametrize("what", ["the program true", "subprocess.Popen(['true'])", "before_exec"])
def test_what_cannot_be_simulated_is_named(output, what):
    assert f"{what} cannot be simulated; such a test needs the marker real_time" in output


@pytest.mark.parametrize("test", ["fails_alone", "second_fails_beside_it"])
def test_the_printed_command_replays_a_failure(run, output, test):
    assert section(run(section(output, test, "replay")), test, "digest") == section(output, test, "digest")


def test_a_part_of_a_shared_suite_is_replayed_as_that_part(run):
    first = run('tools/simulate --binary "$BELFRY" --pytest shared_test.py::Shared::test_third_fails_without_it')
    assert outcomes(run(section(first, "third_fails_without_it", "replay"))) == {"third_fails_without_it": "FAILED"}


def test_a_suite_that_hangs_fails_once(run):
    """The signal that asks for the stacks ends this hang, but too late."""
    output = run('SIMULATION_LIMIT_S=10 tools/simulate --binary "$BELFRY" --pytest hanging_test.py')
    assert outcomes(output) == {"before": "PASSED", "hang": "FAILED", "after": "SKIPPED"}, output
    assert "no result after 10 s: no thread runs" in output and "has ended in test_hang" in output
