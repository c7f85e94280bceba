"""The manual's commands to upgrade and to roll back ask no question, and leave a belfry.conf that the release takes.

No service runs here; installation_life_test.py has a cluster under systemd."""
import pytest

from debian_trees import run
from installation import blocks, page
from nspawn import make_package
from release_packages import package_of_release
from releases import LAST_RELEASE

pytestmark = [pytest.mark.release, pytest.mark.disk, pytest.mark.needs("root", "history")]

DELETED = ["defaults = 0.8", "  sqs-exact=false # ours", "count-communities = true\r", "scoped-metrics = true",
           "end-sessions-with-identity = true", "reauthenticate-email-change = true"]
KEPT = ["private = true", "# defaults = 0.7", "oidc-name = defaults = 0.8"]
MACHINE = """
TREES[base]=$("$ROOT/tools/lib/testing/debian-tree")
tree base root
cp "{old}" root/belfry_old.deb
cp "{new}" root/belfry_new.deb
inside() {{ "${{AS_ROOT[@]}}" sh -ec "$1" >&2; }}
edit() {{ echo 'signup = closed' >>root/etc/belfry/belfry.conf; cp root/etc/belfry/belfry.conf edited; }}
check() {{ cmp edited root/etc/belfry/belfry.conf; echo $(ls root/etc/belfry) $(chroot root dpkg --audit); }}
upgrade() {{ inside '{upgrade}'; check; }}
roll_back() {{ inside '{roll_back}'; check; }}
conf=root/etc/belfry/belfry.conf
install_old() {{ inside 'dpkg -i belfry_old.deb'; cat lines >>$conf; chmod 640 $conf; cp $conf edited; }}
install_new() {{ "${{AS_ROOT[@]}}" sh -ec '{upgrade}' >said; }}
in_force() {{ "${{AS_ROOT[@]}}" belfry serve --config /etc/belfry/belfry.conf --print-config >$1; }}
"""


@pytest.fixture(scope="module")
def machine(tmp_path_factory):
    folder = tmp_path_factory.mktemp("packages")
    new = make_package(folder / "package")
    upgrade, roll_back = (script.splitlines()[0] for heading in ("Upgrade", "Roll back")
                          for _, script in blocks(page("upgrading.md"), heading) if "apt-get" in script)
    return MACHINE.format(old=package_of_release(LAST_RELEASE, new, folder / "old"), new=new, upgrade=upgrade,
                          roll_back=roll_back)


def test_the_last_releases_edited_file_survives(machine, tmp_path):
    script = "inside 'dpkg -i belfry_old.deb'; edit; upgrade; roll_back; upgrade"
    assert run(tmp_path, machine + script) == "belfry.conf\n" * 3


def with_lines(tmp_path, machine, script, *lines):
    (tmp_path / "lines").write_text("".join(line + "\n" for line in lines))
    return run(tmp_path, machine + "install_old\n" + script)


def test_deleted_settings_are_comments_until_a_rollback(machine, tmp_path):
    script = """for round in 1 2; do
            install_new; cp said said-$round; in_force new; cmp edited $conf.0.8; stat -c %a $conf $conf.0.8
            inside 'dpkg -i belfry_new.deb'; cmp edited $conf.0.8; cp $conf converted
            roll_back; in_force old
        done"""
    changed = [*DELETED, "durable-interval-ms = 77 # ours"]
    assert with_lines(tmp_path, machine, script, *changed, *KEPT) == "640\n640\nbelfry.conf\n" * 2
    said, new, old, converted = ((tmp_path / name).read_text() for name in ("said-2", "new", "old", "converted"))
    assert all(line.strip() in said for line in changed) and not any(line in said for line in KEPT)
    assert converted.splitlines()[-len(KEPT):] == KEPT
    assert "\ncheckpoint-interval-ms = 77\n" in new
    assert {"defaults = 0.8", "sqs-exact = false", "durable-interval-ms = 77"} <= set(old.splitlines())


def test_a_rollback_restores_them_in_a_rewritten_file_and_keeps_its_changes(machine, tmp_path):
    script = """install_new; printf 'signup = closed' >$conf
        inside 'dpkg -i belfry_old.deb'; in_force old"""
    with_lines(tmp_path, machine, script, "defaults = 0.8", "private = true")
    old = set((tmp_path / "old").read_text().splitlines())
    assert {"defaults = 0.8", "signup = closed"} <= old and "private = true" not in old


def test_either_release_may_follow_a_removal_and_a_linked_file_stays_linked(machine, tmp_path):
    script = """mv $conf root/etc/belfry/linked; ln -s linked $conf; install_new
        inside 'dpkg --remove belfry'; check; install_new; in_force new; test -L $conf
        inside 'dpkg --purge belfry'; ls root/etc/belfry"""
    assert with_lines(tmp_path, machine, script, "defaults = 0.8") == "belfry.conf linked\nlinked\n"


def test_a_new_machine_gets_the_example_and_can_roll_back(machine, tmp_path):
    script = "inside 'dpkg -i belfry_new.deb'; cmp root/{etc,usr/share}/belfry/belfry.conf; edit; upgrade; roll_back"
    assert [line.split()[0] for line in run(tmp_path, machine + script).splitlines()] == ["belfry.conf"] * 2


def test_only_a_purge_deletes_the_file_and_never_a_key(machine, tmp_path):
    script = """inside 'dpkg -i belfry_new.deb'; edit; touch root/etc/belfry/cluster.key
        inside 'dpkg --remove belfry'; check; inside 'dpkg --purge belfry'; ls root/etc/belfry"""
    assert run(tmp_path, machine + script) == "belfry.conf cluster.key\ncluster.key\n"
