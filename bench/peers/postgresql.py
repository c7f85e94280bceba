"""PostgreSQL with quorum commit. pgbench sends all requests to the primary, as prepared statements."""
import os
import re
import signal
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from core import Failed, loads, programs
from core.peers import Peer
from core.requests import VALUE, Request
from core.servers import Store

NOBODY, OWNERS = 65534, 32
CONNECT_S = 1  # pgbench's duration includes the time to connect, and its rate does not
SETTINGS = ["listen_addresses=127.0.0.1", "unix_socket_directories=", "shared_buffers=1GB", "max_wal_size=4GB"]
TABLES = """CREATE TABLE reminders (id uuid PRIMARY KEY DEFAULT uuidv7(), owner int NOT NULL, title text NOT NULL);
            CREATE INDEX ON reminders (owner, id);
            CREATE TABLE dated (LIKE reminders INCLUDING ALL, due_at timestamptz, key uuid, UNIQUE (owner, key));
            CREATE INDEX ON dated (due_at)"""


class Postgresql(Peer, Store):
    name, program, package = "PostgreSQL", "postgres", "postgresql"
    settings = SETTINGS  # of two values, the later one counts

    @classmethod
    def setup(cls) -> list[str]:
        return ["prepared statements", "synced on the primary and, of three servers, `ANY 1` standby", "no failover"]

    def unprivileged(self, program: str) -> list[str]:
        """PostgreSQL refuses to run as root. Another user cannot read root's cache, and so gets an installation."""
        if os.geteuid() != 0:
            return [self.path(program)]
        if not (self.dir / "programs").exists():
            programs.run("micromamba", "create", "-yq", "-p", f"{self.dir}/programs", "--override-channels",
                         "-c", "conda-forge", f"{self.package}={self.version()}")
            os.chown(self.dir, NOBODY, NOBODY)
        return ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups", "env", "-C", str(self.dir),
                f"{self.dir}/programs/bin/{program}"]

    def address(self, i: int = 0) -> list[str]:
        return ["-h", "127.0.0.1", "-p", str(self.ports[i]), "-U", "postgres"]

    def sql(self, statements: str, i: int = 0) -> str:
        return programs.run(self.path("psql"), *self.address(i), "-XAtqc", statements).strip()

    def command(self, i: int) -> list[str]:
        quorum = ["synchronous_standby_names=ANY 1 (*)"] if self.count > 1 else []
        return [*self.unprivileged("postgres"), "-D", f"{self.dir}/{i}", "-p", str(self.ports[i]),
                *("--" + setting for setting in self.settings + quorum)]

    def is_ready(self, i: int) -> bool:
        return subprocess.run([self.path("pg_isready"), "-q", *self.address(i)]).returncode == 0

    def open(self) -> None:
        programs.run(*self.unprivileged("initdb"), "-U", "postgres", "-A", "trust", "--no-locale", f"{self.dir}/0")
        self.launch(0)
        self.wait_until(lambda: self.is_ready(0))
        for i in range(1, self.count):
            programs.run(*self.unprivileged("pg_basebackup"), *self.address(), "-R", "-c", "fast", "-C", "-S", f"n{i}",
                         "-D", f"{self.dir}/{i}")
            self.launch(i)
        standbys = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"
        self.wait_until(lambda: int(self.sql(standbys)) == self.count - 1)
        self.sql(TABLES)

    def kill(self, i: int) -> None:
        self.processes[i].send_signal(signal.SIGQUIT)  # SIGKILL would leave its shared memory behind
        self.processes[i].wait()

    def wrap(self, write: Callable[[int], None]) -> None:
        """Leaves 256 MiB of recycled log segments."""
        self.sql("SELECT count(pg_logical_emit_message(true, '', repeat('x', 65536))) FROM generate_series(1, 4096)")
        self.sql("CHECKPOINT")

    def checkpoint(self) -> None:
        """A standby takes its own only once it has replayed the record of the primary's."""
        self.sql("CHECKPOINT")
        position = self.sql("SELECT pg_current_wal_lsn()")
        replayed = f"SELECT bool_and(replay_lsn >= '{position}') FROM pg_stat_replication"
        self.wait_until(lambda: self.sql(replayed) != "f")
        for i in range(1, self.count):
            self.sql("CHECKPOINT", i)

    def writes(self) -> list[Request]:
        return [Request("SQL", "", body=f"INSERT INTO reminders (owner, title) VALUES (:owner, '{VALUE}')".encode())]

    def dated_writes(self, accounts: int) -> list[Request]:
        """pgbench cannot make a UUID, so the server does."""
        return [Request("SQL", "", body=f"""INSERT INTO dated (owner, title, due_at, key)
            VALUES (random(1, {accounts}), '{VALUE}', timestamptz '2099-01-01' + random(0, 525599) * interval '1 min',
                    uuidv7()) ON CONFLICT (owner, key) DO NOTHING""".encode())]

    def reads(self) -> list[Request]:
        key = self.sql(self.writes()[0].filled().body.decode().replace(":owner", "1") + " RETURNING id")
        return [Request("SQL", "", body=f"SELECT * FROM reminders WHERE id = '{key}'".encode())]

    def stored_writes(self) -> int:
        return int(self.sql("SELECT (SELECT count(*) FROM reminders) + (SELECT count(*) FROM dated)"))

    def pgbench(self, request: Request, seconds: int, clients: int, rate: int) -> loads.Result:
        with tempfile.TemporaryDirectory(dir=self.dir) as folder:
            script = Path(folder, "script")
            script.write_bytes(b"\\set owner random(1, %d)\n%s;\n" % (OWNERS, request.filled().body))
            output = programs.run(self.path("pgbench"), *self.address(), "-n", "-M", "prepared", "-f", str(script),
                                  f"-c{clients}", f"-T{seconds + CONNECT_S}", "--log", f"--log-prefix={folder}/log",
                                  *([f"--rate={rate}"] if rate else []), "postgres")
            latencies = [int(line.split()[2]) / 1000
                         for log in Path(folder).glob("log.*") for line in log.read_text().splitlines()]
        per_second = re.search(r"^tps = ([\d.]+) \(without initial connection time\)", output, re.M)
        if not per_second or not latencies:
            raise Failed("pgbench has finished no transaction:\n" + output)
        return loads.Result(len(latencies), len(latencies) / float(per_second[1]), loads.percentile(latencies, 0.5),
                            loads.percentile(latencies, 0.99), latencies_ms=latencies if rate else ())
