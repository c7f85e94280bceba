"""The console's chat modules, as a node serves them, in Node.js against that node."""
import contextlib
import os
import subprocess
from pathlib import Path

import pytest

from console_modules import download
from harness import Node
from harness.hooks import advance
from harness.settings import ROOT

pytestmark = [pytest.mark.release, pytest.mark.needs("node", "npm")]

SEED = int(os.environ.get("SEED", "1"))


@pytest.fixture(scope="module")
def node(binary_with_hooks):
    with contextlib.closing(Node("--partitions", "3", "--limits", "off")) as started:
        yield started.start()


@pytest.fixture(scope="module")
def command(node, tmp_path_factory):
    folder = download(node, tmp_path_factory.mktemp("console"), "account_events.js", "markdown.js")
    packages = subprocess.check_output([ROOT / "tools/deps", "--npm"], text=True).strip()
    return lambda script, scenario="", seed=SEED: ["node", Path(__file__).with_name(script), folder,
                                                   f"http://127.0.0.1:{node.port}", packages, str(seed), scenario]


def test_each_list_loads_once_and_100_messages_cost_one_request(command):
    subprocess.run(command("chat_counts.mjs", "floor"), check=True)


@pytest.mark.parametrize("seed", range(SEED, SEED + int(os.environ.get("RUNS", "2"))))
def test_counts_equal_the_servers_after_edits_deletions_mutes_and_reconnects(command, seed):
    subprocess.run(command("chat_counts.mjs", "random", seed), check=True)


def test_code_blocks_and_links(command):
    subprocess.run(command("chat_markdown.mjs"), check=True)


def test_counts_return_when_a_mute_expires(node, command):
    with subprocess.Popen(command("chat_counts.mjs", "expiry"), stdout=subprocess.PIPE, text=True) as page:
        assert page.stdout.readline() == "advance\n"
        advance(node, minutes=6)
    assert page.returncode == 0
