"""Nodes on other machines: ZFS, system containers, sidecars and many cores. tests/hooks/hosts.c has the models."""
import contextlib
import ctypes
import ctypes.util
import os
import re
import resource
import signal
import subprocess
from pathlib import Path

import pytest
from chains import SMALL, remind
from deferred_checks import start_defers
from harness import Node, settings, wait
from harness.bulk import post_all
from harness.cli import belfry, operate, succeeds
from harness.hooks import settle
from state_pages import state_file

MIB = 1 << 20
AS_PROCESS_1 = ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child"]
REAL = pytest.mark.real_time("it depends on the kernel")


@pytest.fixture
def node():
    with contextlib.closing(Node(*SMALL, "--checkpoint-interval-ms", "100")) as new:
        succeeds("secret", new.dir + "/key")
        new.backup = ["--data", new.data, "--key-file", new.dir + "/key"]
        yield new


# ---- a file system with a cache of its own ----

@REAL
@pytest.mark.parametrize("model", ["OWN_FILE_CACHE=1", "OWN_FILE_CACHE=1 OLD_MADVISE=1", "BLIND_MINCORE=1"])
def test_a_first_read_loads_each_page_once(node, model):
    user = node.start().signup("ada")
    reminders = post_all(user, "/v1/reminders", [{"title": "t", "content": "x" * 900}] * 1000)
    node.stop()
    node.prefix = ["env", *model.split()]
    user = node.start().client(user.token)
    wait("reads are guarded", lambda: node.metric("belfry_state_partly_on_disk") == 1)
    settle(node)
    wanted, before = reminders[::32], node.metric("belfry_cold_reads_total")
    assert [user.get("/v1/reminders/" + each["id"]).json["id"] for each in wanted] == [each["id"] for each in wanted]
    assert 0 < node.metric("belfry_cold_reads_total") - before <= 2 * len(wanted)  # each has a leaf of its own


# ---- memory ----

@pytest.mark.needs("root")
def test_the_budget_follows_a_containers_meminfo(node):
    meminfo = Path(node.dir, "meminfo")
    meminfo.write_text("MemTotal:         524288 kB\nMemFree:          400000 kB\n")
    node.prefix = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /proc/meminfo && exec "$@"', str(meminfo)]
    assert node.start().metric("belfry_memory_budget_bytes") == 256 * MIB


@pytest.mark.parametrize("file_mib, defers", [(129, True), (127, False)])
def test_more_memory_does_not_slow_a_start_down(node, file_mib, defers):
    node.start().stop()
    os.truncate(state_file(node.data), file_mib * MIB)
    flags = ("--memory-mib", "4096")
    node.start(*flags).stop()
    assert start_defers(node, *flags) == defers


# ---- process ids that repeat ----

def signal_process_1(node, number):
    """`unshare` passes no signal on."""
    node.expect_exit(0, 1, 128 + number, -number)
    os.kill(int(Path(f"/proc/{node.process.pid}/task/{node.process.pid}/children").read_text()), number)
    node.process.wait(60 * settings.SLOW)


@pytest.fixture
def contained(node):
    node.prefix = AS_PROCESS_1
    node.user = node.start().signup("ada")
    yield node
    if node.is_running():
        signal_process_1(node, signal.SIGTERM)


@pytest.mark.needs("root")
def test_a_sidecar_with_the_nodes_process_id_makes_a_backup(contained):
    succeeds("backup", contained.dir + "/a.backup", *contained.backup, prefix=AS_PROCESS_1)
    remind(contained.user, "the node still has its readers")
    assert len(contained.user.items("/v1/reminders")) == 1


@pytest.mark.needs("root")
@pytest.mark.parametrize("prefix", [[], AS_PROCESS_1], ids=["another id", "the same id"])
def test_a_restart_beside_a_backup_keeps_no_readers_of_the_killed_run(contained, prefix):
    node = contained
    post_all(node.user, "/v1/reminders", [{"title": "t", "content": os.urandom(2000).hex()}] * 100)
    command = [*prefix, settings.BINARY, "backup", "-", *node.backup]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0) as backup:
        start = backup.stdout.read(1)  # the rest does not fit into the pipe
        signal_process_1(node, signal.SIGKILL)
        user = node.start().client(node.user.token)
        remind(user, "newer than every old snapshot")
        wait("the backup's snapshot stays", lambda: node.metric("belfry_state_oldest_snapshot_seconds") > 1, 30, 0.1)
        Path(node.dir, "a.backup").write_bytes(start + backup.communicate(timeout=60 * settings.SLOW)[0])
    assert "whole" in succeeds("verify", node.dir + "/a.backup", "--key-file", node.dir + "/key")
    wait("no old snapshot is left", lambda: node.metric("belfry_state_oldest_snapshot_seconds") == 0, 30, 0.1)


# ---- the reader table ----

@contextlib.contextmanager
def other_process_of_lmdb(data, slots=256):
    """Opens the state as an earlier release does. Yields a function that takes all free slots, and counts them."""
    read_only, no_tls, readers_full = 0x20000, 0x200000, -30790
    lmdb, env, txns = ctypes.CDLL(ctypes.util.find_library("lmdb") or "liblmdb.so.0"), ctypes.c_void_p(), []

    def take_all():
        while (result := lmdb.mdb_txn_begin(env, None, read_only, ctypes.byref(txn := ctypes.c_void_p()))) == 0:
            lmdb.mdb_txn_reset(txn)
            txns.append(txn)
        assert result == readers_full
        return len(txns)

    assert lmdb.mdb_env_create(ctypes.byref(env)) == lmdb.mdb_env_set_maxreaders(env, slots) == 0
    assert lmdb.mdb_env_set_mapsize(env, ctypes.c_size_t(1 << 30)) == 0
    assert lmdb.mdb_env_open(env, f"{data}/state".encode(), read_only | no_tls, 0o600) == 0
    try:
        yield take_all
    finally:
        for txn in txns:
            lmdb.mdb_txn_abort(txn)
        lmdb.mdb_env_close(env)


@REAL
def test_a_full_reader_table_only_postpones_checkpoints(node):
    user = node.start().signup("ada")

    def checkpoints_after_writes():
        remind(user, "a")
        return node.metric("belfry_checkpoints_total")

    with other_process_of_lmdb(node.data) as take_all:
        taken = take_all()

        def is_stalled():
            take_all()  # also the slots that a checkpoint has given back
            count = checkpoints_after_writes()
            return node.metric("belfry_state_oldest_snapshot_seconds") > 1 and count
        stalled = wait("checkpoints stall", is_stalled, 30, 0.05)
        assert taken > 2 * 64 + 2 * 257 + 256  # the most workers and partitions, and all others
        assert node.is_ready()
        assert "overloaded" in belfry("backup", node.dir + "/a.backup", *node.backup, status=1).stderr
    wait("checkpoints resume", lambda: checkpoints_after_writes() > stalled, 30, 0.1)


@REAL
def test_a_table_that_an_earlier_release_keeps_small_is_reported(node):
    node.start().stop()
    os.unlink(node.data + "/state/lock.mdb")
    with other_process_of_lmdb(node.data):
        assert "the reader table is too small" in node.start("--workers", "48").log_text()
        node.stop()
    offset = node.launch("--workers", "48")
    assert "reader table" not in node.wait_until_ready(offset, 30).log_text(offset)


@REAL
def test_an_error_of_lmdb_is_named(node):
    node.start().stop()
    lock = Path(node.data, "state/lock.mdb")
    lock.unlink()
    lock.symlink_to("lock.mdb")
    assert "symbolic links" in belfry("backup", node.dir + "/a.backup", *node.backup, status=1).stderr
    with pytest.raises(AssertionError, match="cannot be opened: Too many levels of symbolic links"):
        node.start()


# ---- file descriptors ----

def limit_files(count):
    return lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (count, count))


@REAL
def test_the_default_workers_leave_files_for_clients():
    def workers(files, *flags):
        text = succeeds("serve", "--print-config", *flags, prefix=["env", "-u", "BELFRY_WORKERS", "CORES=64"],
                        preexec_fn=limit_files(files))
        return int(re.search(r"^#?workers = (\d+)", text, re.M)[1])
    assert (workers(1024), workers(4096), workers(1024, "--workers", "63")) == (25, 63, 63)


@REAL
def test_status_names_workers_that_take_all_files(node):
    assert "file descriptors" not in operate(node.start("--workers", "16"), "status")
    files = len(os.listdir(f"/proc/{node.process.pid}/fd"))
    node.stop()
    node.before_exec = limit_files(files + 40)  # half of a low limit is kept from clients
    node.start("--workers", "16")
    assert "raise ulimit -n (systemd: LimitNOFILE), or lower --workers" in operate(node, "status")


@REAL
def test_a_checkpoint_without_a_file_descriptor_is_postponed(node):
    user = node.start().signup("ada")
    remind(user, "opens the connection")
    limits = resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE)
    resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (3, limits[1]))

    def is_stalled():
        remind(user, "on a connection that is open")
        return float(re.search(r"^belfry_state_oldest_snapshot_seconds (\S+)", user.get("/metrics").text, re.M)[1]) > 1
    try:
        wait("checkpoints stall", is_stalled, 30, 0.1)
    finally:
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, limits)
    stalled = node.metric("belfry_checkpoints_total")
    remind(user, "b")
    wait("checkpoints resume", lambda: node.metric("belfry_checkpoints_total") > stalled, 30, 0.1)
    assert node.is_ready()


# ---- gVisor ----

@REAL
def test_the_runner_of_user_scripts_survives_without_madv_remove(node):
    node.prefix = ["env", "OLD_MADVISE=1"]
    ada, bob = node.start().signup("ada"), node.signup("bob")
    assert bob.put("/v1/users/me/scripts/incoming", {"source": "reply('away')"}).status == 200
    runners = node.runners()
    messages = "/v1/channels/%s/messages" % ada.post("/v1/direct", {"usernames": ["bob"]}).json["id"]
    assert ada.post(messages, {"text": "hello"}).status == 201
    wait("the script replies", lambda: ada.get(messages).json["items"][0]["text"] == "away")
    settle(node)
    assert runners and set(runners) <= set(node.runners())
