"""In a small project, a kind reaches a higher one through the list of kinds, and the build refuses a direct call."""
import subprocess

import pytest
from harness.settings import ROOT

pytestmark = [pytest.mark.release, pytest.mark.needs("cmake")]
FILES = {
    "CMakeLists.txt": f"""
        cmake_minimum_required(VERSION 3.22)
        project(kinds C)
        include_directories(.)
        include("{ROOT}/tools/lib/cmake/modules.cmake")
        belfry_add_modules(actors)
        belfry_program(program main.c)""",
    "main.c": "int low(void);\nint main(void) { return low(); }",
    "actors/CMakeLists.txt": "belfry_module()",
    "actors/kind.c": "extern int (*kinds[])(void);\nint hook(void) { return kinds[0](); }",
    "actors/services/shared.h": "int hook(void), high(void);",
    "actors/low/CMakeLists.txt": "belfry_module(USES actors)",
    "actors/low/rows/low.c": '#include "actors/services/shared.h"\nint low(void) { return hook(); }',
    "actors/high/CMakeLists.txt": "belfry_module(USES actors/low)",
    "actors/high/high.c": "int high(void) { return 7; }",
    "actors/registry/CMakeLists.txt": "belfry_module(USES actors/high)",
    "actors/registry/kinds.c": "int high(void);\nint (*kinds[])(void) = {high};",
}


def build(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text + "\n")
    return subprocess.run("cmake -B build -G Ninja && cmake --build build --target program", shell=True, cwd=folder,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def test_only_a_hook_reaches_a_higher_kind(tmp_path):
    done = build(tmp_path, FILES)
    assert done.returncode == 0, done.stdout
    assert subprocess.run([tmp_path / "build/program"]).returncode == 7

    low = "actors/low/rows/low.c"
    done = build(tmp_path, {low: FILES[low].replace("hook()", "high()")})
    assert done.returncode != 0
    assert "needs the symbol high, but actors/high is not among the USES of actors/low/" in done.stdout
