"""The tools that check a cluster, against three nodes with TLS and the settings of docs/operations/production.md."""
import contextlib
import json
import os
import re
import signal
import subprocess
from pathlib import Path

import pytest

from accounts import PASSWORD
from certificates import Certificates
from harness import Client, Cluster, Endpoint, free_ports, settings, wait
from harness.cli import belfry, operate
from harness.client import ok
from harness.metrics import Metrics
from recipes import adapted, running

pytestmark = [pytest.mark.release, pytest.mark.real_time("it runs openssl, and uses TLS")]

NO_PROXY = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
SHORT_BENCH = ("--seconds", 1, "--connections", 3, "--rate", 30)


def checklist(own):
    """The page's settings, with the addresses and paths that an operator would change."""
    block = re.search(r"```ini\n(.*?)```", (settings.ROOT / "docs/operations/production.md").read_text(), re.S)[1]
    page = dict(line.split(" = ") for line in block.splitlines())
    assert {name for name, value in page.items() if re.search("[/:]", value)} <= own.keys()
    return "".join(f"{name} = {value}\n" for name, value in (page | own).items())


def urls(endpoints):
    return ",".join(f"https://127.0.0.1:{endpoint.port}" for endpoint in endpoints)


def run(*command, **options):
    return subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=120 * settings.SLOW,
                          env=NO_PROXY, **options)


class Production(Cluster):
    def __init__(self, certificates):
        super().__init__(3, "--partitions", "2", "--workers", "1", start=False)
        self.ca, self.admins = certificates.path("ca.pem"), [Endpoint("127.0.0.1", port) for port in free_ports(3)]
        certificates.signed("node")
        os.mkdir(certificates.path("backups"))
        key = Path(certificates.path("backup.key"))
        key.touch(0o600)
        key.write_text(os.urandom(32).hex())
        for node, admin in zip(self.nodes, self.admins):
            Path(node.dir, "belfry.conf").write_text(checklist({
                "admin-listen": f"127.0.0.1:{admin.port}", "public-url": urls(self.nodes[:1]),
                "backup-dir": certificates.path("backups"), "backup-key-file": key,
                "tls-cert-file": certificates.path("node.pem"), "tls-key-file": certificates.path("node.key")}))
            node.flags += ["--config", f"{node.dir}/belfry.conf"]

    def api(self, method, path, *body):
        return json.loads(operate(self.nodes[0], "api", method, "/v1" + path, *map(json.dumps, body)) or "null")

    def invitation(self, uses):
        return self.api("POST", "/auth/invitations", {"max_uses": uses})["code"]

    def accounts(self, prefix):
        return [user for user in self.api("GET", "/users?limit=100")["items"] if user["username"].startswith(prefix)]

    def bench(self, workload, nodes, *options, status=0):
        return belfry("bench", workload, "--url", urls(nodes), "--ca-file", self.ca, "--invitation",
                      self.invitation(16), *options, status=status, env=NO_PROXY)

    def drill(self, *options, status):
        return belfry("drill", "--existing", "--yes", "--data", ",".join(node.data for node in self.nodes), "--ca-file",
                      self.ca, "--fault", "stop", "--rounds", 1, "--every", 1, "--away", 0.2, "--warm-up", 0.2,
                      "--connections", 2, "--client-timeout", 10 * settings.SLOW, "--json", *options, status=status)


@pytest.fixture(scope="module")
def site():
    certificates = Certificates()
    with certificates.dir, pytest.MonkeyPatch.context() as patch, Production(certificates) as site:
        patch.delenv("BELFRY_TOPIC_CREATORS")
        for endpoint in (*site.nodes, *site.admins):
            patch.setitem(settings.TLS, (endpoint.host, endpoint.port), certificates.client())
        site.start()
        wait("all features are on", lambda: not any(admin.metric("belfry_upgrade_pending") for admin in site.admins))
        yield site


@pytest.fixture(scope="module")
def root(site):
    """An administrator, whose topic has jobs that nobody takes."""
    client = Client(site.admins[0].port)
    ok(client.post("/v1/auth/signup", {"username": "root", "password": PASSWORD, "invitation": site.invitation(1)}))
    operate(site.nodes[0], "admin", "root")
    client.token = ok(client.post("/v1/auth/login", {"login": "root", "password": PASSWORD}))["access_token"]
    ok(client.put("/v1/topics/layoffs", {"max_attempts": 1}))
    for group in ("payroll", "legal"):
        ok(client.put(f"/v1/topics/layoffs/groups/{group}", {}))
    ok(client.post("/v1/topics/layoffs/messages", {"messages": [{"body": n} for n in range(3)]}))
    return client


def test_the_drill_says_what_it_lacks(site):
    assert "uses TLS: pass the nodes' https:// addresses as --nodes" in site.drill(status=2).stderr
    assert "With admin-listen" in site.drill("--nodes", urls(site.nodes), status=2).stderr
    assert "--invitation" in site.drill("--nodes", urls(site.admins), status=2).stderr


def test_the_drill_strikes_a_leader_and_loads_all_partitions(site):
    report = json.loads(site.drill("--nodes", urls(site.admins), "--invitation", site.invitation(60), status=0).stdout)
    assert report["rounds"][0]["led"] > 0 and report["acknowledged"] > 0
    assert {user["id"][15:18] for user in site.accounts("drill-")} == {"001", "002"}


@pytest.mark.parametrize("workload", ["read", "write", "chat"])
def test_bench_runs_and_removes_its_accounts(site, workload):
    assert ", 0 errors" in site.bench(workload, site.nodes, *SHORT_BENCH).stdout
    wait("the accounts are gone", lambda: not site.accounts("bench-"))


def test_the_queue_benchmark_names_the_setting_that_it_needs(site):
    assert "topic-creators = all" in site.bench("queue", site.nodes, *SHORT_BENCH, status=1).stderr
    config = Path(site.nodes[0].dir, "belfry.conf")
    config.write_text((original := config.read_text()) + "topic-creators = all\n")
    try:
        site.nodes[0].send_signal(signal.SIGHUP)
        wait("it runs after the reload",
             lambda: site.bench("queue", site.nodes, *SHORT_BENCH, status=None).returncode == 0)
    finally:
        config.write_text(original)
        site.nodes[0].send_signal(signal.SIGHUP)
    wait("the accounts are gone", lambda: not site.accounts("bench-"))


@pytest.mark.needs("ab")
def test_ab_removes_its_account_or_fails(site):
    script = site.bench("write", site.nodes[:1], "--ab", "--connections", 2).stdout.replace(" -n 20000 ", " -n 20 ")
    done = run("sh", input=script.replace('"password":"', '"password":"wrong'))
    assert done.returncode == 1 and "FAILED: could not remove the account" in done.stdout
    done = run("sh", input=script)
    assert done.returncode == 0 and re.search(r"^Complete requests: +20$", done.stdout, re.M), done.stdout + done.stderr
    wait("the account is gone", lambda: not site.accounts("bench-"))


@pytest.mark.soak
def test_jmeter_runs_and_removes_its_accounts(site):
    command = (settings.ROOT / "bench/jmeter/run", "--users", 3, "--duration", 1, "127.0.0.1", site.nodes[0].port)
    for options, advice in (((), "--tls"), (("--tls",), "--invitation")):
        done = run(*command, *options)
        assert done.returncode == 1 and advice in done.stdout, done.stdout + done.stderr
    done = run(*command, "--tls", "--invitation", site.invitation(3))
    assert done.returncode == 0 and re.search(r"^leave +3 +0 ", done.stdout, re.M), done.stdout + done.stderr
    wait("the accounts are gone", lambda: not site.accounts("j"))


def test_a_scrape_without_a_token_has_the_series_of_all_alerts_but_no_names(site, root):
    def scrape(token=None):
        return Metrics("".join(Client(admin.port, token).get("/metrics").text for admin in site.admins))

    def alerting(metrics):
        return {name for name in re.findall(r"belfry_\w+", adapted("monitoring/belfry.rules.yml", {}))
                if metrics.samples(name)}
    wait("the groups are summed", lambda: scrape().total("belfry_queue_depth", topic="*", group="*") == 6)
    # BelfryDeadLetters falls back to belfry_partition_dead_lettered.
    wait("only one counter is hidden",
         lambda: alerting(scrape(root.token)) - alerting(scrape()) == {"belfry_queue_dead_total"}, interval=0.2)
    assert not re.search("layoffs|payroll", scrape().text)


@pytest.mark.soak
@pytest.mark.parametrize("has_key", [False, True])
def test_prometheus_reports_old_jobs_and_dead_letters(site, root, tmp_path, has_key):
    port, = free_ports(1)
    changes = {f"h{n}:8080": f"127.0.0.1:{admin.port}" for n, admin in enumerate(site.admins, 1)} | {
        '"localhost:9093"': "", "10s": "2s", "# scheme": "scheme", "# tls_config": "tls_config",
        "/etc/prometheus/belfry-ca.pem": site.ca}
    if has_key:
        (tmp_path / "key").write_text(ok(root.post("/v1/api-keys", {"name": "p", "scopes": ["topics:observe"]}))["key"])
        changes |= {"# authorization": "authorization", "/etc/prometheus/belfry-key": tmp_path / "key"}
    (tmp_path / "prometheus.yml").write_text(adapted("monitoring/prometheus.yml", changes))
    (tmp_path / "belfry.rules.yml").write_text(
        adapted("monitoring/belfry.rules.yml", {"oldest_age_seconds) > 600": "oldest_age_seconds) > 1"}))

    def alerts():
        with contextlib.suppress(OSError, ValueError):
            found = Client(port).exchange("GET", "/api/v1/alerts", None, {}).json["data"]["alerts"]
            return {(alert["labels"]["alertname"], alert["labels"].get("topic")) for alert in found}
        return set()
    with running(tmp_path / "log", "prometheus", f"--config.file={tmp_path}/prometheus.yml",
                 f"--storage.tsdb.path={tmp_path}/series", f"--web.listen-address=127.0.0.1:{port}"):
        wait("old jobs alert", lambda: ("BelfryQueueOld", "layoffs" if has_key else "*") in alerts(), 60, 0.5)
        message, = ok(root.post("/v1/topics/layoffs/groups/legal/receive", {"max": 1}))["messages"]
        ok(root.post("/v1/topics/layoffs/groups/legal/nack", {"receipts": [message["receipt"]]}))
        wait("a dead letter alerts", lambda: ("BelfryDeadLetters", "layoffs" if has_key else None) in alerts(), 60, 0.5)
