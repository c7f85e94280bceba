"""Plants violations of the layers in a small project, and checks that the build refuses them."""
import subprocess

import pytest
from harness.settings import ROOT

pytestmark = [pytest.mark.release, pytest.mark.needs("cmake")]
FILES = {
    "CMakeLists.txt": f"""
        cmake_minimum_required(VERSION 3.22)
        project(layers C)
        include_directories(.)
        include("{ROOT}/tools/lib/cmake/modules.cmake")
        belfry_add_modules(node)
        belfry_program(program node/modules/top/top.c)""",
    "node/low/CMakeLists.txt": "belfry_module()",
    "node/low/low.h": "int low(void);",
    "node/low/low.c": "int low(void) { return 0; }",
    "node/middle/CMakeLists.txt": 'belfry_module(USES node/low LAYERS "rows/" "middle.h reducers/")',
    "node/middle/rows/row.c": "int row(void) { return 0; }",
    "node/middle/reducers/reduce.c": "int row(void);\nint reduce(void) { return row(); }",
    "node/middle/middle.h": "int middle(void);",
    "node/middle/middle.c": "int middle(void) { return 0; }",
    "node/modules/top/CMakeLists.txt": "belfry_module(USES node/middle)",
    "node/modules/top/top.c": '#include "node/low/low.h"\nint main(void) { return low(); }',
}


def write(folder, name, text):
    (folder / name).parent.mkdir(parents=True, exist_ok=True)
    (folder / name).write_text(text + "\n")


def build(folder):
    done = subprocess.run("cmake -B build -G Ninja && cmake --build build --target program", shell=True, cwd=folder,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return done.returncode, " ".join(done.stdout.split())


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp("layers")
    for name, text in FILES.items():
        write(folder, name, text)
    status, output = build(folder)
    assert status == 0, output
    return folder


UNDECLARED = ", but node/middle is not among the USES of node/low/CMakeLists.txt"


@pytest.mark.parametrize("name, text, error", [
    ("node/low/low.h", '#include "node/middle/middle.h"\nint low(void);',
     "node/low/low.h includes node/middle/middle.h" + UNDECLARED),
    ("node/low/unused.h", '#include "../middle/middle.h"',
     "node/low/unused.h includes node/middle/middle.h" + UNDECLARED),
    ("node/low/low.c", "int middle(void);\nint low(void) { return middle(); }",
     "low.c in node/low needs the symbol middle" + UNDECLARED),
    ("node/low/CMakeLists.txt", "belfry_module(USES node/modules/top)",
     "A circle between modules: node/low -> node/modules/top -> node/middle -> node/low."),
    ("node/low/CMakeLists.txt", "belfry_module(USES node/gone)", "node/low uses node/gone, which is not the folder"),
    ("node/modules/new/new.c", "int new;", "node/modules/new needs a CMakeLists.txt"),
    ("node/middle/rows/row.c", '#include "node/middle/middle.h"\nint row;', "middle.h is higher in the LAYERS"),
    ("node/middle/reducers/reduce.c", "int middle(void);\nint reduce(void) { return middle(); }",
     "needs the symbol middle, but node/middle/middle.c is higher in the LAYERS"),
    ("node/middle/rows/middle.c", "int twin;", "need different names"),
], ids=["include", "relative include", "symbol", "circle", "unknown module", "new folder", "inner include",
        "inner symbol", "same name"])
def test_a_violation_fails_the_build(project, name, text, error):
    write(project, name, text)
    status, output = build(project)
    if name in FILES:
        write(project, name, FILES[name])
    else:
        (project / name).unlink()
    assert status != 0 and error in output, output
