"""tools/test, tools/deps and tools/up on a user's machine. The soak parts fresh-12 and fresh-13 run them whole."""
import contextlib
import os
import re
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

import pytest

from harness import Node, ports, preload, processes, settings, wait
from harness.settings import ROOT

pytestmark = [pytest.mark.release, pytest.mark.disk]  # /dev/shm may forbid code, and one test hides it
SOURCES = "source tools/lib/testing/environment.sh; source tools/lib/testing/steps.sh\n"
SUITES = "source tools/lib/testing/tiers.sh; source tools/lib/testing/suites.sh\n"


def bash(script, *prefix, cwd=ROOT, **variables):
    done = subprocess.run([*prefix, "bash", "-euo", "pipefail", "-c", script], cwd=cwd, capture_output=True, text=True,
                          env=os.environ | {"PATH": "/usr/bin:/bin"} | variables, timeout=60 * settings.SLOW)
    return done.returncode, done.stdout + done.stderr


@pytest.fixture
def archive():
    """A tree without history, in a path with a space."""
    with tempfile.TemporaryDirectory(prefix="my belfry") as folder:
        shutil.copytree(ROOT / "tools/lib/testing", Path(folder, "tools/lib/testing"))
        for name in ("test", "check", "up", "down", "pid", "rules", "release-binary"):
            Path(folder, "tools", name).symlink_to(ROOT / "tools" / name)
        yield Path(folder)


def test_the_users_settings_and_programs_do_not_reach_a_test():
    status, output = bash(SOURCES + "umask 077; clear_environment\n"
                          "portable sh -c 'env; umask; ! command -v cmake'; finish",
                          BELFRY_SIGNUP="mine", http_proxy="mine", PYTEST_ADDOPTS="mine", TZ="mine", HOME="mine")
    assert status == 0 and "=mine" not in output and "TZ=UTC\n" in output and "\n0022\n" in output, output


def test_the_summary_counts_the_tests_of_all_steps():
    status, output = bash(SOURCES + """trap 'rm -r "$LOGS"' EXIT
        step ctest echo '100% tests passed, 0 tests failed out of 7' &
        step pytest sh -c 'echo "=== 2 failed, 30 passed, 4 warnings, 1 error in 61.20s (0:01:01) ==="; false'
        finish""")
    assert status == 1 and output.endswith("steps: 1 passed, 1 failed\ntests: 37 passed, 3 failed\n"), output


@pytest.mark.needs("root")
def test_the_full_tier_names_all_that_it_lacks_before_it_installs(archive):
    status, output = bash("""mount -t tmpfs -o size=64m tmpfs /dev/shm; mount --bind /dev/null /etc/os-release
                             setpriv --bounding-set -sys_admin tools/check --full""", "unshare", "--mount", cwd=archive)
    assert status == 1 and "tools/deps" not in output
    for lack in ("Debian 12", "full history", "/dev/shm", "namespaces"):
        assert lack in output


@pytest.mark.parametrize("words, error", [
    ("qeue", "there is no suite 'qeue'"), ("'*'", "there is no suite '*'"), ("--stress", "--stress needs a suite"),
    ("--full queue", "--full takes no suite"), ("queue -k", "-k needs a pattern")])
def test_a_wrong_choice_of_suites_is_named(words, error):
    status, output = bash("tools/test " + words)
    assert status == 2 and error in output


def test_suites_are_found_by_name_or_path_and_get_the_sessions_of_their_tests():
    status, output = bash(SOURCES + SUITES + """
        for name in gate::test_outcomes tests/e2e/cluster/departure_test.py storage/state_test.c
        do add_suite $name; done
        plan_sessions release; echo "plan: ${SESSIONS[*]} ${UNIT_PROGRAMS[*]}"; finish""")
    assert status == 0 and "plan: portable simulated storage_state_test\n" in output, output


@pytest.mark.parametrize("words, sessions", [("release", "portable"), ("asan", "simulated"),
                                             ("release stress", "portable simulated")])
def test_a_suite_of_the_default_tier_is_simulated_under_asan_and_for_stress(words, sessions):
    status, output = bash(SOURCES + SUITES + f"""add_suite profiles
        plan_sessions {words}; echo "<${{SESSIONS[*]}}>"; finish""")
    assert status == 0 and f"<{sessions}>" in output, output


@pytest.mark.parametrize("failing, summary", [(0, "20 passed, 0 failed"), (3, "2 passed, 1 failed")])
@pytest.mark.needs("time")
def test_stress_repeats_until_the_first_failure(failing, summary):
    status, output = bash(SOURCES + SUITES + f"""trap 'rm -rf "$LOGS"' EXIT
        unit_tests() {{ echo >>"$LOGS/runs"; [ "$(wc -l <"$LOGS/runs")" -ne {failing} ]; }}
        add_suite storage_state_test; stress_suites release; finish""")
    assert status == bool(failing) and output.endswith(f"steps: {summary}\n"), output


def test_failed_tests_are_repeated_on_their_builds_until_they_pass(archive):
    status, output = bash(SOURCES + r"""source tools/lib/testing/failures.sh; trap 'rm -r "$LOGS"' EXIT
        fail() { printf '%b\n' "$@"; false; }
        step "unit tests" fail '\t 12 - storage_state_test (Failed)'
        step "e2e asan" fail 'FAILED tests/e2e/api/ws_test.py::Stops::test_one['{'a b',c}']@ws - assert 1 == 2'
        record_failures release asan; repeat_failures echo again:
        : >"$LOGS/failed"; record_failures asan; repeat_failures echo then:; repeat_failures false""", cwd=archive)
    assert status == 1 and output.splitlines()[-3:] == [
        "again: storage_state_test", "again: ws::Stops::test_one --asan", "then: storage_state_test"]


def test_the_runner_adopts_orphans_and_returns_the_status():
    status, output = bash("""tools/lib/testing/reap sh -c 'orphan=$(sleep 60 >/dev/null & echo $!)
        echo $PPID; until ps -o ppid= $orphan | grep -w $PPID; do sleep 0.1; done; kill $orphan
        while [ -e /proc/$orphan ]; do sleep 0.1; done; exit 7'""")
    runner, parent = output.split()
    assert (status, parent) == (7, runner)


def test_down_does_not_wait_for_a_zombie(archive):
    with contextlib.closing(Node("--partitions", "1")) as node:
        node.start().expect_exit(0)
        (archive / ".run").mkdir()
        (archive / ".run/node1").symlink_to(node.data)
        assert bash("tools/down --wipe", cwd=archive) == (0, f"stopped pid {node.process.pid}\n")
        assert not (archive / ".run").exists()
        wait("nobody has collected it", lambda: processes.stat_fields(node.process.pid)[0] == "Z")


def test_a_finding_of_a_linter_ends_the_run_before_any_build(archive):
    (archive / "tools/rules").unlink()
    for name, program in {"deps": "true", "rules": "true", "lint": "false"}.items():
        (archive / "tools" / name).symlink_to("/bin/" + program)
    (archive / "tools/lib/testing/check-machine").write_text("#!/bin/sh\n")
    status, output = bash("tools/test --full", cwd=archive)
    shutil.rmtree(re.search(r"^logs: (/tmp/belfry-test-\w+)$", output, re.M)[1])
    assert status == 1 and "failed: lint\n" in output and "build" not in output, output


def test_rules_says_that_it_needs_a_clone(archive):
    status, output = bash("tools/rules", cwd=archive)
    assert status == 1 and "git clone" in output and "Traceback" not in output


@pytest.mark.needs("root")
def test_deps_asks_nothing_under_sudo_and_leaves_no_service_enabled(tmp_path):
    stubs = {"id": "echo 1000", "sudo": 'exec env -i PATH="$PATH" "$@"',
             "dpkg-query": '[ "$4" != jq ] && echo install ok installed 0.22.1-1',
             "apt-get": """[ "$1" = install ] || exit 0
                [ "$DEBIAN_FRONTEND" = noninteractive ] && [ -e /usr/sbin/policy-rc.d ] || exit 1
                ln -s /none /etc/systemd/system/a.wants/new.service; ln -s /none /etc/rc2.d/S01new"""}
    for name, script in stubs.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o755)
    status, output = bash("""folders=(/etc/systemd/system /etc/rc2.d /usr/sbin)
        for folder in "${folders[@]}"; do mount -t tmpfs tmpfs $folder; done
        mkdir /etc/systemd/system/a.wants; touch /etc/systemd/system/a.wants/old.service /etc/rc2.d/S01old
        tools/deps >/dev/null; find "${folders[@]}" ! -type d -printf '%f '""", "unshare", "--mount",
                          PATH=f"{tmp_path}:/usr/bin")
    assert (status, set(output.split())) == (0, {"old.service", "S01old", "K01new"})


@pytest.mark.parametrize("offset", [0, 1000])
def test_up_names_its_own_variable_for_a_port_in_use(archive, offset):
    (archive / "build").mkdir()
    (archive / "build/belfry").symlink_to(os.path.abspath(settings.BINARY))
    for stub in ("deps", "cmake"):
        (archive / "tools" / stub).symlink_to("/bin/true")
    port = ports.free_range(1, 1000)
    with socket.create_server(("127.0.0.1", port + offset)):
        status, output = bash('PATH=tools:$PATH tools/up 1', cwd=archive, BELFRY_PORT=str(port))
    assert status == 1 and f":{port + offset}" in output and "BELFRY_PORT=" in output, output
    assert "-listen" not in output


def test_a_library_is_preloaded_from_a_path_with_a_space_or_the_test_fails(archive):
    copy = Path(shutil.copy(preload.library("wall_shim"), archive))
    assert str(copy) in bash("cat /proc/self/maps", LD_PRELOAD=preload.checked(copy))[1]
    (archive / "broken.so").write_text("no library")
    for name in ("broken.so", "missing.so"):
        with pytest.raises(FileNotFoundError, match="cannot preload"):
            preload.checked(archive / name)
