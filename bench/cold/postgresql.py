"""One PostgreSQL server with the same records. A quarter of its memory is shared buffers, as its manual advises."""
import contextlib
import re
import signal
import subprocess
from collections.abc import Callable
from pathlib import Path

from cold import seed
from cold.hot_user import Connection
from cold.systems import CONSUMERS, WRITERS, ColdSystem
from core import programs
from core.requests import VALUE_BYTES, random_text
from core.trial import Trial
from peers.postgresql import Postgresql

# By default, the sample of its first ANALYZE exceeds a small memory limit.
SMALL_AUTOVACUUM = ["default_statistics_target=5", "autovacuum_work_mem=2MB", "autovacuum_max_workers=1"]
TABLES = """DROP TABLE dated, reminders;
    CREATE TABLE reminders (id uuid PRIMARY KEY DEFAULT uuidv7(), owner int, title text, content text, due timestamptz);
    CREATE INDEX ON reminders (owner, due);
    CREATE INDEX ON reminders (due);
    CREATE TABLE messages (channel int, id uuid DEFAULT uuidv7(), text text, PRIMARY KEY (channel, id));
    CREATE TABLE jobs (topic int, id bigint, leased_by int, body text, PRIMARY KEY (topic, id))"""
DUE = "timestamptz '2099-01-01' + random(0, 8759) * interval '1 hour'"
HOT_READ = "SELECT count(title) FROM (SELECT title FROM reminders WHERE owner = 0 LIMIT 1);"
HOT_WRITE = "INSERT INTO reminders (owner, title) VALUES (0, 'hot') RETURNING 1;"
CONSUME = f"""WITH leased AS (UPDATE jobs SET leased_by = :client_id WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM jobs WHERE topic = 0 AND leased_by IS NULL ORDER BY id LIMIT {seed.BATCH}
        FOR UPDATE SKIP LOCKED)) RETURNING id, body)
    SELECT array_agg(id) AS ids, string_agg(body, '') AS bodies FROM leased \\gset
    DELETE FROM jobs WHERE topic = 0 AND id = ANY (:ids);"""


def stop(server: Postgresql) -> None:
    server.processes[0].send_signal(signal.SIGINT)
    server.processes[0].wait()


def seeded(size: seed.Size) -> Path:
    def write(folder: Path) -> None:
        with contextlib.closing(Postgresql(1)) as server:
            server.settings = [*server.settings, "max_wal_size=128MB"]
            server.open()
            server.sql(f"""{TABLES};
                INSERT INTO reminders (owner, title, content, due)
                    SELECT random(1, {size.accounts}), 'Call the dentist',
                    CASE WHEN random() < 0.8 THEN '{random_text(seed.CONTENT_BYTES)}' END, {DUE}
                    FROM generate_series(1, {size.reminders});
                INSERT INTO messages (channel, text) SELECT random(1, {size.channels}),
                    '{random_text(seed.MESSAGE_BYTES)}' FROM generate_series(1, {size.messages});
                INSERT INTO jobs SELECT n / {seed.BATCH} % {len(seed.TOPICS)}, n, NULL, '{random_text(seed.JOB_BYTES)}'
                    FROM generate_series(0, {len(seed.TOPICS) * size.jobs_per_topic - 1}) n""")
            server.sql("VACUUM (FREEZE, ANALYZE)")
            stop(server)
            seed.copy(server.dir / "0", folder / "0")
    return seed.cached(f"postgresql-{Postgresql.version()}-{size.mb}", write)


class ColdPostgresql(ColdSystem):
    def __init__(self, trial: Trial, stack: contextlib.ExitStack) -> None:
        source = seeded(seed.Size(trial.options.state_mb))
        self.server = Postgresql(1)
        super().__init__(trial, stack, self.server)
        self.server.settings = [*self.server.settings, f"shared_buffers={self.memory_mib // 4}MB", "io_workers=8",
                                "random_page_cost=1.1", "jit=off", *SMALL_AUTOVACUUM]
        self.data = self.disks[0].path / "data"
        seed.copy(source / "0", self.data)
        (self.server.dir / "0").symlink_to(self.data)
        self.start()

    def state_bytes(self) -> int:
        return sum(path.stat().st_size for path in self.data.glob("base/*/*"))

    def stop(self) -> None:
        stop(self.server)

    def start(self) -> None:
        self.server.launch(0)
        self.server.settle()

    def connect_hot_user(self, number: int) -> Connection:
        psql = subprocess.Popen([self.server.path("psql"), *self.server.address(), "-XAtq", "-vON_ERROR_STOP=1"],
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

        def request(is_write: bool) -> None:
            print(HOT_WRITE if is_write else HOT_READ, file=psql.stdin, flush=True)
            assert psql.stdout and psql.stdout.readline() == "1\n", "a statement failed"
        request(True)  # waits for the connection
        return request

    def pgbench(self, script: str, clients: int, length: str) -> int:
        """`length` is the option for a time, or for a number for each client. Returns the number of transactions."""
        output = programs.run(self.server.path("pgbench"), *self.server.address(), "-n", "-M", "prepared", "-f", "-",
                              f"-c{clients}", length, "postgres", stdin=script)
        return int(re.findall(r"^number of transactions actually processed: (\d+)", output, re.M)[0])

    def drain(self, batches: int) -> None:
        self.pgbench(CONSUME, CONSUMERS, f"-t{batches}")

    def delete_topic(self) -> None:
        self.server.sql("DELETE FROM jobs WHERE topic = 0")

    def back_up(self) -> None:
        self.run_limited([self.server.path("pg_basebackup"), *self.server.address(), "-D-", "-Ft", "-Xfetch", "-cfast"])

    def prepare_writes(self) -> Callable[[int], int]:
        """Each connection is a process, so it gets only as many as its memory allows, as behind a pooler."""
        clients = min(WRITERS, self.memory_mib // 8)
        self.server.sql("ALTER TABLE reminders ADD key uuid; "
                        "CREATE UNIQUE INDEX ON reminders (key) WHERE key IS NOT NULL")
        script = f"""INSERT INTO reminders (owner, title, content, due, key) VALUES (random(1, {self.size.accounts}),
            'Call the dentist', '{random_text(VALUE_BYTES)}', {DUE}, uuidv7());"""
        return lambda seconds: self.pgbench(script, clients, f"-T{seconds}")
