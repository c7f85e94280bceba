"""This build stores the same bytes as each release did, unless a new format or command version says otherwise."""
import contextlib
import os
import re
import struct
from pathlib import Path

import pytest

from belfry import Node
from harness.cli import operate
from releases import READERS, all_fixtures
from replay import Replay
from scenario import features

FIXTURES = all_fixtures()
ADVICE = """
Stored bytes differ from those of release {release} (format {format}, command version {version}). Keep its fixture.
If the change is a mistake, undo it. Otherwise raise the command version (actors/versions.c), give new operations and
fields a `since`, let reducers write anything new only when ctx->known allows it, and add a fixture of this build. A
change of the files' framing raises FORMAT (node/core/format.h) and needs a migration. See tests/fixtures/README.md.
"""

# A reminder's hidden field got another name when responses began to show it. Only its tag is stored.
RENAMED = " 12:owner:id 13:assignee_id:", " 12:owner_id:id 13:assignee_id:"

# Tables without a row in the fixture. The history lines of its layout.txt pin their bytes all the same.
NEVER_AT_REST = {
    "pending_names": "a name is confirmed or freed within the request, or by an alarm five seconds later",
    "deleting_accounts": "the mark goes with the last step of the deletion",
    "forgotten": "an alarm turns the request into a mail at once",
    "outbox": "the leader delivers its rows at once",
    "script_events": "the script runs within a second",
    "channels_erased": "an alarm erases the channel's messages at once",
    "spaces_erased": "an alarm erases the community's rows at once",
    "messages_to_erase": "an alarm erases the message's reactions at once",
    "search_due": "an alarm looks at the channel within a second",
    "push_outbox": "the leader sends a notification, or tries again, within seconds",
    "push_queues": "a queue goes with its last notification",
    "push_broadcasts": "the leader goes through the subscribers within a second",
}
# Commands that the fixture's log lacks. Its layout.txt pins their numbers and fields all the same.
NEVER_LOGGED = {
    "files do_expire": "it comes a day after an upload, and deletes rows as do_delete does",
    "auth reseal_factor": "it comes with a new cluster secret, and writes the row that put_factor writes",
}
for feature in features():
    NEVER_AT_REST |= getattr(feature, "NEVER_AT_REST", {})
    NEVER_LOGGED |= getattr(feature, "NEVER_LOGGED", {})


@pytest.fixture(scope="module")
def replays(tmp_path_factory):
    """Maps each release to its unpacked fixture, and to the replay of its log by this build."""
    found = {}
    for fixture in FIXTURES:
        folder = tmp_path_factory.mktemp(fixture.release)
        fixture.unpack(folder)
        found[fixture.release] = folder, Replay(folder / "data", fixture.version)
    return found


@pytest.fixture(scope="module")
def newest(replays):
    return replays[FIXTURES[-1].release][1]


def numbers(replay):
    """Format and command version of this build."""
    line, = replay.lines["binary"]
    return tuple(map(int, line.split()))


def require_none(problems, fixture):
    if problems:
        pytest.fail("\n".join(problems) + "\n" + ADVICE.format(**vars(fixture)), pytrace=False)


each_release = pytest.mark.parametrize("fixture", FIXTURES, ids=lambda fixture: fixture.release)


# ---- rows and log entries ----

@each_release
@pytest.mark.generated
def test_the_log_replays_to_the_same_rows(fixture, replays):
    replay = replays[fixture.release][1]
    assert replay.rows("stored")
    require_none(replay.differences(), fixture)


@each_release
@pytest.mark.generated
def test_the_layout_is_the_released_one(fixture, replays):
    replay = replays[fixture.release][1]
    released, current = ({line.partition(" # ")[0].replace(*RENAMED): line for line in lines[1:]}
                         for lines in (fixture.layout, replay.layout()))
    # New errors are appended. A new `fields` line alone is a new reader, since a changed table loses its old line.
    # Tables, events, parcels and enum values have no `since`, so they may appear in any later command version.
    may_appear = {"error", "fields", "member", "constant"}
    if numbers(replay)[1] > fixture.version:
        may_appear |= {"table", "event", "parcel", "choice"}
    gone = [released[line] for line in released if line not in current]
    new = [current[line] for line in current if line not in released]
    if gone or any(line.split()[0] not in may_appear for line in new):
        require_none(["released: " + line for line in gone] + ["now:      " + line for line in new], fixture)


# ---- the newest fixture leaves nothing out ----

@pytest.mark.generated
def test_the_newest_fixture_has_the_numbers_of_this_build(newest):
    assert numbers(newest) == (FIXTURES[-1].format, FIXTURES[-1].version), \
        "a new format or command version needs a fixture: see tests/fixtures/README.md"


@pytest.mark.generated
def test_every_table_has_a_row(newest):
    filled = {newest.table_of(key) for key in newest.rows("stored")}
    assert set(newest.tables.values()) - filled == set(NEVER_AT_REST), \
        "tests/fixtures/scenario.py must write a row of each table"
    pinned = {line.partition(" # ")[2] for line in FIXTURES[-1].layout if line.startswith("history ")}
    assert set(NEVER_AT_REST) <= pinned


@pytest.mark.generated
def test_every_command_is_in_the_log(newest):
    missing = {line.partition(" # ")[2] for line in newest.lines["command"]
               if line.split()[0] not in newest.lines["applied"]}
    assert missing == set(NEVER_LOGGED), "tests/fixtures/scenario.py must send each command"


@pytest.mark.generated
def test_every_partition_has_notes_of_its_terms(newest):
    """They follow eight numbers of the metadata. The replay computes them too, and so pins their bytes."""
    rows = [bytes.fromhex(value)[8:] for key, value in newest.rows("stored").items()
            if bytes.fromhex(key)[2:] == b"\0partition"]
    assert len(rows) > 1
    for row in rows:
        _, first_term, _, count, _, _, checksum = struct.unpack_from("<QIHHQII", row, 1 + 8 * 8)
        assert (row[0], first_term) == (8 + 2 + 2 * count, 0) and checksum != 0


# ---- files ----

def read_key(path):
    return bytes.fromhex(path.read_text().strip())


def read_with(reader, *arguments):
    try:
        return reader(*arguments)
    except AssertionError as error:
        problem = f"{reader.__module__}.py refuses what this build wrote: {error}"
    return require_none([problem], FIXTURES[-1])


@pytest.mark.real_time("ctypes runs ldconfig to find libsodium")
@each_release
def test_the_reader_of_the_format_reads_the_release(fixture, replays):
    folder, reader = replays[fixture.release][0], READERS[fixture.format]
    directory = reader.read_directory(folder / "data")
    backup = reader.read_backup((folder / "backup").read_bytes(), read_key(folder / "backup.key"))
    assert directory.record_types == set(range(reader.SEGMENT, reader.SEAL + 1))
    assert (backup.cluster, backup.node) == (directory.cluster, directory.node)
    assert backup.files == {path.name: path.read_bytes() for path in (folder / "data/files").iterdir()}


@pytest.mark.real_time("ctypes runs ldconfig to find libsodium")
def test_files_are_written_in_the_released_format(newest):
    """A new directory, and its backup."""
    reader = READERS[numbers(newest)[0]]
    with contextlib.closing(Node("--partitions", "2")) as node:
        data, work = Path(node.data), Path(node.dir)
        FIXTURES[-1].unpack(work / "fixture")
        secret, key = work / "fixture/cluster.key", work / "fixture/backup.key"
        node.start("--secret-file", str(secret))
        file = node.signup("ada").post("/v1/files?name=a.txt", b"some bytes", raw=True).json["id"]
        node.stop()
        positions = re.findall(r"applied (\d+),.* log to (\d+)", operate(node, "verify"))
        if any(applied != logged for applied, logged in positions):  # the backup would have more than the state file
            node.start("--secret-file", str(secret)).stop()
        operate(node, "backup", str(work / "backup"), "--key-file", str(key))

        directory = read_with(reader.read_directory, data)
        assert {reader.HARD_STATE, reader.ENTRY, reader.CLEAN} <= directory.record_types
        assert (data / "files" / file).read_bytes() == b"some bytes"

        backup = read_with(reader.read_backup, (work / "backup").read_bytes(), read_key(key))
        assert (backup.cluster, backup.node) == (directory.cluster, directory.node)
        assert abs(backup.created_ms / 1000 - os.stat(work / "backup").st_mtime) < 3600
        assert backup.secrets[0] == read_key(secret)
        assert backup.files == {file: b"some bytes"}
        stored = Replay(data, numbers(newest)[1]).rows("stored")
        assert backup.rows == {bytes.fromhex(key): bytes.fromhex(value)[8:] for key, value in stored.items()}
        metadata = [backup.rows[bytes([0, partition, 0]) + b"partition"] for partition in range(3)]
        assert directory.checkpoint == [int.from_bytes(row[1:9], "little") for row in metadata]  # the applied indexes
