"""Plans and runs the linters' commands. Their rules are in the dotfiles at the repository's root."""
import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import subprocess

from linting import LintError, files, passed

NAMES = ("clang-format", "clang-tidy", "flake8", "mypy", "eslint", "shellcheck")
CACHE = "build-lint"
BATCH_FILES = 100


@dataclasses.dataclass
class Job:
    linter: str
    command: list[str]
    paths: list[str]
    env: dict[str, str] = dataclasses.field(default_factory=dict)
    stamps: list[pathlib.Path] = dataclasses.field(default_factory=list)  # one for each path, once it has passed


def require_installed() -> None:
    """Fails if a linter is missing, even one that has no file to check."""
    programs = ["node" if name == "eslint" else name for name in NAMES]
    missing = [program for program in programs if shutil.which(program) is None]
    if missing:
        raise LintError(f"not installed: {', '.join(missing)}; run tools/deps --test")


def batch_jobs(command: list[str], paths: list[str]) -> list[Job]:
    """For a linter that judges each file alone. The files that have passed share one job, which does not run."""
    stamps = {path: passed.stamp(command[0], path) for path in paths}
    changed = [path for path in paths if not stamps[path].exists()]
    batches = [changed[start:start + BATCH_FILES] for start in range(0, len(changed), BATCH_FILES)]
    return [Job(command[0], [*command, *batch], batch, stamps=[stamps[path] for path in batch])
            for batch in [sorted(set(paths) - set(changed)), *batches]]


def clang_jobs(all_c: list[str], new_c: list[str]) -> list[Job]:
    """A header is a translation unit of its own. No build is needed: .clang-tidy has the compiler's flags."""
    return [*batch_jobs(["clang-format", "--dry-run", "--Werror"], all_c),
            *(Job("clang-tidy", ["clang-tidy", "--quiet", path, "--"], [path],
                  stamps=[passed.stamp("clang-tidy", path)]) for path in new_c)]


def module_names(path: str) -> list[str]:
    """Returns the names under which a Python file can be imported: alone, and as part of its directory."""
    file = pathlib.PurePath(path)
    names = [(file.stem,), (file.parent.name, file.stem)]
    return [".".join(name) for name in names if all(part.isidentifier() for part in name)]


def mypy_config(exempt: set[str]) -> str:
    """Writes .mypy.ini with a section that makes the exempt modules untyped (Any). Returns the copy's path."""
    modules = sorted({name for path in exempt if path.endswith(".py") for name in module_names(path)})
    section = f"\n[mypy-{','.join(modules)}]\nfollow_imports = skip\n" if modules else ""
    config = pathlib.Path(CACHE, "mypy.ini")
    config.parent.mkdir(exist_ok=True)
    config.write_text(pathlib.Path(".mypy.ini").read_text() + section)
    return str(config)


def mypy_command(config: str, number: int) -> list[str]:
    """Checkouts share mypy's cache, so that a new clone finds it warm. mypy does not lock it."""
    cache = passed.cache_folder() / f"mypy-{number}"
    with contextlib.suppress(OSError):
        cache.mkdir(parents=True, exist_ok=True)
    if not os.access(cache, os.W_OK):
        return ["mypy", "--config-file", config, f"--cache-dir={os.devnull}"]
    return ["flock", str(cache), "mypy", "--config-file", config, f"--cache-dir={cache}"]


def mypy_jobs(sources: list[str], exempt: set[str]) -> list[Job]:
    """One run cannot have two top-level modules of the same name, so each further one goes to a further run."""
    runs: list[dict[str, str]] = [{}]
    for path in sources:
        file = pathlib.Path(path)
        module = path if file.with_name("__init__.py").exists() else file.stem
        if all(module in run for run in runs):
            runs.append({})
        next(run for run in runs if module not in run)[module] = path
    config = mypy_config(exempt) if sources else ""
    return [Job("mypy", [*mypy_command(config, number), *run.values()], list(run.values()))
            for number, run in enumerate(runs) if run]


def eslint_job(paths: list[str]) -> Job:
    done = subprocess.run(["tools/deps", "--npm"], stdout=subprocess.PIPE, text=True)
    modules = done.stdout.strip()
    eslint = modules + "/eslint/bin/eslint.js"
    if done.returncode != 0 or not os.path.isfile(eslint):
        raise LintError("not installed: eslint; run tools/deps --test")
    # ESLint finds a script without an extension only if its configuration names it.
    return Job("eslint", ["node", eslint, "--config", ".eslint.config.cjs", "--max-warnings=0", *paths], paths,
               {"NODE_PATH": modules, "LINT_FILES": "\n".join(paths)})


def docs_job(selected: list[str]) -> Job:
    """No Markdown file is exempt."""
    pages = [path for path in selected if path.endswith(".md")]
    return Job("lint-docs", ["tools/lint-docs", *pages], pages)


def plan(selected: list[str], exempt: set[str]) -> list[Job]:
    languages = {path: files.language(path) for path in selected}

    def new(language: str) -> list[str]:
        return [path for path in selected if languages[path] == language and path not in exempt]

    jobs = [*mypy_jobs([path for path in new("python") if not files.is_python_test(path)], exempt),
            *clang_jobs([path for path in selected if languages[path] == "c"], new("c")),
            *batch_jobs(["flake8", "--jobs=1"], new("python")),
            eslint_job(new("javascript")),
            docs_job(selected),
            Job("shellcheck", ["shellcheck", "--external-sources", "--format=gcc", *new("shell")], new("shell"))]
    return [job for job in jobs if job.paths]


def run(job: Job) -> str:
    """Returns the linter's findings, or an empty string if it passed."""
    if job.stamps and all(stamp.exists() for stamp in job.stamps):
        return ""
    done = subprocess.run(job.command, env=os.environ | job.env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace")
    if done.returncode == 0:
        for stamp in job.stamps:
            with contextlib.suppress(OSError):  # without a writable cache, each run checks all
                stamp.parent.mkdir(parents=True, exist_ok=True)
                stamp.touch()
        return ""
    output = re.sub(r"(?m)^\d+ warnings? generated\.\n", "", done.stdout)  # clang counts suppressed ones, too
    return output.strip() or f"{job.linter} exited with status {done.returncode}"
