"""Cross-builds for arm64 into build-arm64/, unoptimised, and runs the result under QEMU's user-mode emulation."""
import shlex

import pytest

from debian_trees import PROLOGUE, run, tour, tour_output

pytestmark = [pytest.mark.release, pytest.mark.soak, pytest.mark.heavy, pytest.mark.timeout(7200)]

# QEMU keeps a record of each page that is mapped, so the programs get 20 GiB of addresses, and the smallest map.
SETUP = r"""
tree arm64 root
mkdir root/src
mount --bind "$ROOT" root/src
"""
# Programs start each other, so the kernel must know QEMU. Since Linux 6.7 a user namespace has its own table for that.
USER_NAMESPACE = r"""
unshare --user sleep infinity &
until [ "$(readlink /proc/$!/ns/user)" != "$(readlink /proc/self/ns/user)" ]; do sleep 0.02; done
for map in uid_map gid_map; do echo 0 0 65536 >/proc/$!/$map; done
nsenter --user --target $! unshare --mount bash -euxo pipefail -c """
EMULATED = r"""
mount -t binfmt_misc binfmt_misc root/mnt
printf '%s' ':arm64:M:16:\x02\x00\xb7\x00:\xfe\xff\xff\xff:/usr/bin/qemu-aarch64:' >root/mnt/register
ARM=(chroot root env -i HOME=/root PATH=/usr/bin QEMU_RESERVED_VA=20G)
"""
LEFT_OUT = "node_modules_scripts_scripts"  # it needs a seccomp filter, which QEMU does not pass on
MORE_RUNS = "actors_spaces_spaces|storage_segment_pool"  # they fail unless their random runs reach every case


def emulate(folder, script, targets):
    build = f"""
        "${{AS_ROOT[@]}}" env -C /src cmake --preset arm64 -DBELFRY_CONSOLE=OFF >&2
        "${{AS_ROOT[@]}}" cmake --build /src/build-arm64 -j "$(nproc)" --target {targets} -- -s"""
    return run(folder, SETUP + build + USER_NAMESPACE + shlex.quote(PROLOGUE + EMULATED + script), "arm64")


@pytest.mark.parametrize("runs, selection", [(0.05, f"-E '^({LEFT_OUT}|{MORE_RUNS})_test$'"),
                                             (0.4, f"-R '^({MORE_RUNS})_test$'")], ids=["most", "longer"])
def test_unit_tests(tmp_path, runs, selection):
    output = emulate(tmp_path, f"""
        "${{ARM[@]}}" SEED=1 RUNS={runs} ctest --test-dir /src/build-arm64 -j "$(nproc)" --timeout 1200 \\
            --output-on-failure --no-tests=error {selection}""", "all")
    assert "100% tests passed" in output


def test_checksums_and_links_use_the_processors_instructions(tmp_path):
    output = emulate(tmp_path, r"""
        "${ARM[@]}" qemu-aarch64 /src/build-arm64/cluster_link_gcm_test
        "${ARM[@]}" RUNS=0.05 qemu-aarch64 -d in_asm -D /translated.txt /src/build-arm64/node_base_base_test
        grep '^IN: crc32c' root/translated.txt | sort -u""", "cluster_link_gcm_test node_base_base_test")
    assert "offers 3: AES-GCM\n" in output and "IN: crc32c_arm\n" in output


def test_an_install_serves_the_tour(tmp_path):
    output = emulate(tmp_path, r"""
        "${AS_ROOT[@]}" cmake --install /src/build-arm64 --prefix /opt/belfry >/dev/null
        BELFRY=("${ARM[@]}" "${ENVIRONMENT[@]}" env -C /root /opt/belfry/bin/belfry)
        """ + tour(then="grep -h 'little address space' root/root/belfry-local/node2.*"), "belfry")
    assert tour_output() in output and "new data is refused from 3584 MiB of state on" in output
