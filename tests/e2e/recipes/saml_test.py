"""A browser signs in at SimpleSAMLphp, and LemonLDAP::NG with tools/packaging/recipes/saml/ is the broker."""
import contextlib
import json
import os
import tempfile
from pathlib import Path

import pytest

from harness import Client, Node, wait
from harness.browser import Browser
from harness.ports import free_ports
from recipes import PACKAGING, run, running

pytestmark = [pytest.mark.release, pytest.mark.soak]

CLI_CONFIG = Path("/etc/lemonldap-ng/lemonldap-ng.ini")
STATE = "/var/lib/lemonldap-ng"


def fetch(port, path):
    def body():
        with contextlib.suppress(OSError):
            response = Client(port).exchange("GET", path, None, {"Host": f"localhost:{port}"})
            assert response.status == 200, response.text
            return response.text
    return wait(f"the server of {path} responds", body, 60, 0.2)


def write_php(path, variable, value):
    path.write_text(f"<?php ${variable} = json_decode(<<<'END'\n{json.dumps(value)}\nEND, true);\n")


def new_key(folder):
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=idp", "-keyout", folder / "idp.key",
        "-out", folder / "idp.pem")


def identity_provider(folder, port):
    (folder / "metadata").mkdir(parents=True)
    new_key(folder)
    write_php(folder / "config.php", "config", {
        "baseurlpath": f"http://localhost:{port}/", "certdir": f"{folder}/", "tempdir": f"{folder}/temp",
        "metadatadir": f"{folder}/metadata/", "secretsalt": "salt", "auth.adminpassword": "unused",
        "admin.checkforupdates": False, "enable.saml20-idp": True, "module.enable": {"exampleauth": True},
        "logging.handler": "stderr", "session.cookie.secure": False, "session.phpsession.savepath": str(folder),
        "timezone": "UTC", "technicalcontact_email": "na@example.org",
        "metadata.sources": [{"type": "flatfile"}, {"type": "xml", "file": f"{folder}/broker.xml"}]})
    write_php(folder / "authsources.php", "config", {"users": {
        "0": "exampleauth:UserPass", "ada:saml horse": {"uid": ["ada"], "givenName": ["Ada"], "sn": ["Lovelace"]}}})
    write_php(folder / "metadata/saml20-idp-hosted.php", "metadata", {"urn:test:idp": {
        "host": "__DEFAULT__", "privatekey": "idp.key", "certificate": "idp.pem", "auth": "users"}})
    (folder / "broker.xml").write_text('<EntitiesDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata"/>')
    return running(folder / "idp.log", "php", "-d", "display_errors=0", "-S", f"127.0.0.1:{port}",
                   "-t", "/usr/share/simplesamlphp/www", env={**os.environ, "SIMPLESAMLPHP_CONFIG_DIR": str(folder)})


def copy_of_brokers_state(folder):
    """Debian's initial configuration, in the test's folder. Returns the environment that selects it."""
    for name in ("conf", "cache", "notifications", "sessions/lock", "psessions/lock"):
        (folder / name).mkdir(parents=True)
    initial = json.loads(Path(STATE, "conf/lmConf-1.json").read_text().replace(STATE, str(folder)))
    (folder / "conf/lmConf-1.json").write_text(json.dumps({**initial, "reloadUrls": {}}))
    (folder / "llng.ini").write_text(CLI_CONFIG.read_text().replace(STATE, str(folder)))
    run("chown", "-R", "www-data:", folder)
    return {**os.environ, "LLNG_DEFAULTCONFFILE": f"{folder}/llng.ini", "TMPDIR": str(folder),
            "LLNG_DEFAULTLOGGER": "Lemonldap::NG::Common::Logger::Std"}


def sign_in(url):
    """Returns a new browser's page after the identity provider's form."""
    browser = Browser(full=True)
    page = browser.page(url)
    page.wait("[...document.querySelectorAll('button, a')].some(one => one.textContent.includes('Single sign-on')"
              " && (one.click(), true))")
    page.type("#username", "ada")
    page.type("#password", "saml horse")
    page.press("Enter")
    return browser, page


def test_a_saml_user_gets_one_account_and_a_foreign_signature_gets_none():
    idp, broker, port = free_ports(3)
    url = f"http://localhost:{port}/"
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="belfry-")))
        folder.chmod(0o755)
        stack.enter_context(identity_provider(folder / "idp", idp))
        (folder / "idp.xml").write_text(fetch(idp, "/saml2/idp/metadata.php"))
        environment = copy_of_brokers_state(folder / "broker")
        settings = run(PACKAGING / "recipes/saml/configure-broker", f"http://localhost:{broker}/", url,
                       folder / "idp.xml", folder / "keys", env=environment)
        (folder / "belfry.conf").write_text(settings.replace("/etc/belfry", f"{folder}/keys"))
        stack.enter_context(running(
            folder / "broker.log", "plackup", "--listen", f"127.0.0.1:{broker}", "-e",
            'enable "Static", path => qr{^/static/}, root => "/usr/share/lemonldap-ng/portal/htdocs"',
            "/usr/share/lemonldap-ng/portal/htdocs/index.psgi", env=environment))
        (folder / "idp/broker.xml").write_text(fetch(broker, "/saml/metadata"))
        node = stack.enter_context(contextlib.closing(Node("--config", f"{folder}/belfry.conf")))
        node.listen = f"127.0.0.1:{port}"
        node.start()

        accounts = []
        for _ in range(2):
            browser, page = sign_in(url)
            with contextlib.closing(browser):
                page.wait(f"location.origin + '/' == '{url}' && !!document.querySelector('nav')")
                accounts.append(page.js("fetch('/v1/users/me').then(response => response.json())"))
        assert accounts[0]["id"] == accounts[1]["id"]
        assert [accounts[0][name] for name in ("username", "first_name", "last_name")] == ["ada", "Ada", "Lovelace"]

        new_key(folder / "idp")
        browser, page = sign_in(url)
        with contextlib.closing(browser):
            page.wait(f"location.port == {broker} && !!document.querySelector('.message-negative')")
        assert node.metric("belfry_records", kind="sessions") == 2
