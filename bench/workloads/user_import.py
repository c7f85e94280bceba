"""The CPU and the syncs for each user of `belfry import users`, and its memory, at two sizes of the file."""
import os
import subprocess
import time
from pathlib import Path

from core import Failed
from core.belfry import Belfry
from core.flags import AddFlag, positive
from core.trial import Figures, Row, Trial

HASH = "pbkdf2_sha256$1000000$" + "s" * 22 + "$" + "A" * 43 + "="
SAMPLE_S = 0.05
SYNCS = "belfry_log_syncs_total"


def add_flags(add: AddFlag) -> None:
    add("--imported-users", type=positive, default=100_000, metavar="N",
        help="of the larger file; the smaller has a tenth (%(default)s)")


def write_users(path: Path, count: int) -> None:
    with path.open("w") as file:
        file.write("id,username,email,email_verified,password_hash,first_name,last_name,claims.role\n")
        file.writelines(f"{n},user{n},user{n}@example.org,true,{HASH},Grace,Hopper,editor\n" for n in range(count))


def import_users(server: Belfry, count: int) -> tuple[float, float, float, float]:
    """Returns seconds, CPU seconds, syncs and MiB: the command's peak RSS plus the node's peak anonymous memory."""
    node = server.nodes[0]
    path, report = Path(node.dir, "users.csv"), Path(node.dir, "report")
    write_users(path, count)
    syncs = node.metric(SYNCS)
    with server.metered() as usage, report.open("w") as output:
        began, node_mib = time.monotonic(), server.memory_mib()
        with subprocess.Popen([server.binary, "import", "users", path, "--data", node.data], stdout=output,
                              stderr=output) as command:
            while not (ended := os.wait4(command.pid, os.WNOHANG))[0]:
                node_mib = max(node_mib, server.memory_mib())
                time.sleep(SAMPLE_S)
        seconds = time.monotonic() - began
    _, status, own = ended
    if status != 0 or f"created {count}," not in report.read_text():
        raise Failed("the import has failed: " + report.read_text()[-500:])
    cpu_seconds = usage.cpu_seconds + own.ru_utime + own.ru_stime
    return seconds, cpu_seconds, node.metric(SYNCS) - syncs, node_mib + own.ru_maxrss / 1024


def user_import(trial: Trial) -> Figures:
    costs = []
    for count in max(trial.options.imported_users // 10, 1), trial.options.imported_users:
        with trial.started(trial.belfry(1)) as server:
            seconds, cpu_seconds, syncs, mib = import_users(server, count)
        costs.append(1e6 * cpu_seconds / count)
        yield f"import of {count:,} users: users/s", count / seconds
        yield f"import of {count:,} users: CPU per user, µs", costs[-1]
        yield f"import of {count:,} users: syncs per user", syncs / count
        yield f"import of {count:,} users: memory of command and node, MiB", mib
    yield "CPU per imported user, larger file over smaller", costs[1] / costs[0]


ROWS = [Row("user_import", user_import, rounds=3)]
