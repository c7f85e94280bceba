"""Other people's generators make working clients of the unedited /openapi.json, with the commands of the guide."""
import os
import re
import shutil
from pathlib import Path

import pytest

from harness.client import ok
from harness.settings import ROOT
from recipes import run
from shared_fixtures import node_fixture

pytestmark = [pytest.mark.soak, pytest.mark.needs("node", "npm", "conda")]
HERE = Path(__file__).parent
PROJECT = """<Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><OutputType>Exe</OutputType>
<TargetFramework>net8.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><NuGetAudit>false</NuGetAudit>
<RunAnalyzers>false</RunAnalyzers></PropertyGroup></Project>"""

node = node_fixture("--partitions", "2")


@pytest.fixture
def shell(node, tmp_path):
    modules, dotnet = run(ROOT / "tools/deps", "--generators", timeout=600).split()
    (tmp_path / "openapi.json").write_bytes(node.client().get("/openapi.json").body)
    environment = {"PATH": f"{modules}/.bin:{dotnet}:{os.environ['PATH']}", "HOME": tmp_path, "DOTNET_ROOT": dotnet,
                   "DOTNET_CLI_TELEMETRY_OPTOUT": "1", "DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE": "true",
                   "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1", "BELFRY_URL": f"http://127.0.0.1:{node.port}"}
    return lambda command: run("sh", "-c", command, cwd=tmp_path, env=environment, timeout=400)


def guides_command(program):
    return re.search(f"`({program} .*)`", (ROOT / "docs/guides/clients.md").read_text())[1]


def check_work(node, name, output):
    user, job = node.login(name), output.strip()
    assert [reminder["title"] for reminder in user.items("/v1/reminders")] == ["Buy milk"]
    assert ok(user.get(f"/v1/topics/{name}/groups/workers/jobs/{job}"))["result"] == {"doubled": 42}


def test_spectral_reports_no_error(shell, tmp_path):
    (tmp_path / ".spectral.yaml").write_text('extends: ["spectral:oas"]\n')
    assert "No results with a severity of 'error'" in shell("spectral lint --display-only-failures openapi.json")


def test_csharp(node, shell, tmp_path):
    shell(guides_command("nswag"))
    shutil.copy(HERE / "generated_client.cs", tmp_path)
    (tmp_path / "app.csproj").write_text(PROJECT)
    shell("dotnet build --source . --disable-build-servers --output out")
    check_work(node, "csharp", shell("dotnet out/app.dll"))


def test_typescript(node, shell, tmp_path):
    shell(guides_command("orval"))
    shutil.copy(HERE / "generated_client.ts", tmp_path)
    shell("tsc --strict --target es2022 --module commonjs generated_client.ts")
    check_work(node, "typescript", shell("node generated_client.js"))
