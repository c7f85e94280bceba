"""How the build gets libraries: those of C by pkg-config, in a small project, and the console's from its manifest."""
import json
import os
import shutil
import subprocess

import pytest
from harness.settings import ROOT

pytestmark = [pytest.mark.release, pytest.mark.needs("cmake")]
PROJECT = f"""
    cmake_minimum_required(VERSION 3.22)
    project(libraries C)
    include("{ROOT}/tools/lib/cmake/libraries.cmake")
    belfry_library(RAFT raft.h raft=${{WANTED}})
    add_executable(program main.c)
    target_link_libraries(program ${{LIB_RAFT}})"""
# This libraft, unlike the system's, has answer(), for which it needs a library that only Libs.private names.
PREFIX = r"""
    mkdir -p include/sub lib/pkgconfig
    echo 'int answer(void);' >include/sub/raft.h
    echo 'int inner(void) { return 42; }' | cc -xc - -c -fPIC -o inner.o
    echo 'int inner(void); int answer(void) { return inner(); }' | cc -xc - -c -fPIC -o raft.o
    ar rc lib/libinner.a inner.o; ar rc lib/libraft.a raft.o; cc -shared raft.o inner.o -o lib/libraft.so
    printf '%s\n' "prefix=$PWD" 'Name: raft' 'Description:' 'Version: 7.0' 'Cflags: -I${prefix}/include/sub' \
        'Libs: -L${prefix}/lib -lraft' 'Libs.private: -linner' >lib/pkgconfig/raft.pc"""


def shell(folder, command, **environment):
    done = subprocess.run(["sh", "-ec", command], cwd=folder, env=os.environ | environment, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return done.returncode, " ".join(done.stdout.split())


def test_a_library_under_a_prefix_is_linked_in_the_form_that_is_wanted_or_there(tmp_path):
    (tmp_path / "CMakeLists.txt").write_text(PROJECT)
    (tmp_path / "main.c").write_text("#include <raft.h>\nint main(void) { return answer() - 42; }\n")
    assert shell(tmp_path, PREFIX) == (0, "")
    configure = f"cmake -B build -G Ninja -DCMAKE_PREFIX_PATH={tmp_path} -DWANTED="

    def is_shared(static):
        status, output = shell(tmp_path, f"{configure}7.0 -DBELFRY_STATIC={static}; cmake --build build; "
                                         "build/program; ldd build/program")
        assert status == 0, output
        shared = f"=> {tmp_path}/lib/libraft.so" in output
        assert (tmp_path / "build/contained.txt").read_text() == ("" if shared else f"{tmp_path}/lib/libraft.a\n")
        return shared

    status, output = shell(tmp_path, configure + "8.0")
    assert status != 0 and "pkg-config does not find raft=8.0" in output and "CMAKE_PREFIX_PATH" in output
    assert not is_shared("ON") and is_shared("OFF")
    (tmp_path / "lib/libraft.so").rename(tmp_path / "aside")
    assert not is_shared("OFF")
    (tmp_path / "aside").rename(tmp_path / "lib/libraft.so")
    (tmp_path / "lib/libraft.a").unlink()
    assert is_shared("ON"), "the system's archive is of another version"


def bundle_with_npm(folder, script):
    """Runs the bundler with this script in place of npm, and a download folder whose archive of htm is corrupt."""
    (folder / "npm").write_text(f"#!/bin/sh\n{script}\n")
    (folder / "npm").chmod(0o755)
    (folder / "downloads").mkdir()
    (folder / "downloads/htm-3.1.1.tgz").write_text("half a download")
    shutil.copy(ROOT / "node/console/bundle", folder)
    htm = json.loads((ROOT / "node/console/libraries.json").read_text())["htm"]
    (folder / "libraries.json").write_text(json.dumps({"htm": htm | {"version": "3.1.1"}}))
    status, output = shell(folder, "./bundle --downloads downloads out", PATH=f"{folder}:{os.environ['PATH']}")
    assert status == 1 and not (folder / "out").exists(), output
    return output


def test_an_archive_with_another_digest_is_not_bundled(tmp_path):
    assert "htm-3.1.1.tgz from npm does not have the SHA-256" in bundle_with_npm(tmp_path, "echo other >htm-3.1.1.tgz")


def test_a_failed_download_names_the_ways_out(tmp_path):
    output = bundle_with_npm(tmp_path, "exit 1")
    assert "npm pack htm@3.1.1" in output and f"{tmp_path}/downloads" in output and "-DBELFRY_CONSOLE=OFF" in output


def test_a_build_without_the_console_embeds_no_file(tmp_path):
    subprocess.run([ROOT / "node/console/embed", tmp_path / "files.c"], check=True)
    assert "console_files[] = {\n    {0}};" in (tmp_path / "files.c").read_text()
