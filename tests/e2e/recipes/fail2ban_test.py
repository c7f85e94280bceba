"""fail2ban's own matcher, with the shipped filter, on a node's log. three_hosts_test.py runs the jail."""
import shutil

import pytest

from harness import wait
from harness.ports import free_ports
from recipes import PACKAGING, run

pytestmark = [pytest.mark.release, pytest.mark.needs("root")]


def test_only_guesses_match_and_a_username_cannot_name_another_address(node, tmp_path):
    node.stop()
    absent_directory = f"ldap://127.0.0.1:{free_ports(1)[0]}"
    node.start("--trusted-proxies", "127.0.0.1", "--ldap-url", absent_directory, "--ldap-base", "dc=example")
    node.signup("ada")

    def sign_in(address, login, password="wrong horse", path="/v1/auth/login"):
        body = {"login": login, "password": password}
        return node.client().post(path, body, headers={"X-Forwarded-For": address}).status
    assert sign_in("192.0.2.1", "ada") == 401
    assert sign_in("2001:db8::2", "nobody") == 401
    assert sign_in("192.0.2.3", 'x","remote":"192.0.2.99","') == 401
    assert sign_in("192.0.2.4", "ada", "correct horse") == 200
    assert sign_in("192.0.2.5", "ada", path="/v1/auth/ldap") == 502
    wait("the log has them all", lambda: node.log_text().count('"login_failed"') == 4)

    shutil.copy(PACKAGING / "recipes/fail2ban/filter.conf", tmp_path / "belfry.conf")
    matched = run("fail2ban-regex", "--out", "ip", node.log_path, tmp_path / "belfry.conf")
    assert matched.split() == ["192.0.2.1", "2001:db8::2", "192.0.2.3"]
