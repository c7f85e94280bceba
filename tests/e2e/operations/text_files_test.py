"""Config files, passwords and programs as editors and shells save them, and where the warnings about them appear."""
import contextlib
import json
import os
import signal
import subprocess

import pytest

from harness import Node, settings, wait
from harness.cli import belfry

TIMEOUT = 60 * settings.SLOW


def run(*words, typed=b"", **variables):
    done = belfry(*words, input=typed, text=False, env={**os.environ, **variables})
    return done.returncode, done.stdout.decode(), done.stderr.decode()


def private(path, content):
    path.write_bytes(content)
    path.chmod(0o600)
    return path


def logged_warnings(node):
    lines = node.log_text().split("\n")[:-1]
    return [json.loads(line)["detail"] for line in lines if '"msg":"configuration warning"' in line]


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    folder = tmp_path_factory.mktemp("files")
    config = private(folder / "conf", "signup = closed\rsignup = open\r".encode("utf-8-sig"))
    secret = private(folder / "secret", b"\xef\xbb\xbf\r\n" + b"5a" * 32 + b" \r\n\r\n")
    password = private(folder / "password", b"secret \n")
    with contextlib.closing(Node("--partitions", "2", "--config", str(config), "--secret-file", str(secret),
                                 "--smtp-user", "ada", "--smtp-password-file", str(password))) as node:
        node.prefix = ["env", "BELFRY_LOGLEVEL=debug"]
        node.start()
        node.config, node.ada = config, node.signup("ada")
        yield node


def test_warnings_are_logged_at_the_start_and_at_a_reload(running):
    for part in ("conf:2: signup: also set in line 1", "did you mean BELFRY_LOG_LEVEL?", "ends with white space"):
        wait(part, lambda: any(part in warning for warning in logged_warnings(running)))
    running.config.write_bytes(b"\xef\xbb\xbfsignup = invite\r\nsignup = closed\r\nsignup = closed # for now\r\n")
    running.send_signal(signal.SIGHUP)
    wait("the new warning", lambda: any("conf:3: signup: also set in line 2" in w for w in logged_warnings(running)))
    wait("the change", lambda: "changed: signup" in running.log_text())


def test_printed_settings_are_apart_from_warnings(tmp_path):
    config = private(tmp_path / "conf", b'oidc-name = C# Club\nsignup = closed\nsignup = open\nldap-base = "dc=org"\n')
    status, printed, errors = run("serve", "--config", config, "--print-config", BELFRY_SINGUP="closed")
    assert status == 0
    assert {"oidc-name = C# Club", "signup = open", "ldap-base = dc=org"} <= set(printed.splitlines())
    assert f"belfry: warning: {config}:3: signup: also set in line 2" in errors
    assert "belfry: warning: BELFRY_SINGUP is not a setting and is ignored; did you mean BELFRY_SIGNUP?" in errors


@pytest.mark.parametrize("content, status, message", [
    (None, 1, "cannot be used: there is no such file\n"),
    ("secret".encode("utf-16-le"), 1, "convert that with iconv -f utf-16 -t utf-8\n"),
    (b'"secret"\n', 0, "the password is in quotation marks")], ids=["missing", "utf-16", "quoted"])
def test_check_config_explains_a_password_file(tmp_path, content, status, message):
    path = tmp_path / "password"
    if content:
        private(path, content)
    done = run("serve", "--check-config", "--data", tmp_path / "data", "--listen", "127.0.0.1:0",
               "--peer-listen", "127.0.0.1:0", "--smtp-user", "ada", "--smtp-password-file", path)
    assert done[0] == status and message in done[2] and "belfry secret" not in done[2]


def test_check_config_explains_a_config_file_in_utf16(tmp_path):
    config = private(tmp_path / "conf", "signup = closed\r\n".encode("utf-16"))
    status, _, errors = run("serve", "--check-config", "--config", config)
    assert status != 0 and "iconv -f utf-16 -t utf-8" in errors


def login_words(node, tmp_path):
    return "login", "ada", "--url", f"http://127.0.0.1:{node.port}", "--token-file", str(tmp_path / "token")


@pytest.mark.parametrize("typed", [
    b"correct horse\r\n", b"correct horse", b"\xef\xbb\xbf\ncorrect horse\r"],
    ids=["crlf", "no-line-end", "bom"])
def test_login_reads_the_password(running, tmp_path, typed):
    status, printed, errors = run(*login_words(running, tmp_path), typed=typed)
    assert (status, errors) == (0, "") and "signed in" in printed


def test_login_explains_a_password_that_fails(running, tmp_path):
    status, _, errors = run(*login_words(running, tmp_path), typed=b"correct horse \r\n")
    assert status == 4 and "ends with white space" in errors
    status, _, errors = run(*login_words(running, tmp_path), typed=b"\r\n")
    assert status == 2 and "none was given" in errors
    status, _, errors = run(*login_words(running, tmp_path), typed="correct horse\r\n".encode("utf-16"))
    assert status == 2 and "iconv -f utf-16 -t utf-8" in errors


@pytest.mark.real_time("it runs a command in the background")
@pytest.mark.parametrize("channel", [os.pipe, lambda: os.openpty()[::-1]], ids=["pipe", "terminal"])
def test_login_does_not_wait_for_the_end_of_its_input(running, tmp_path, channel):
    theirs, ours = channel()
    with subprocess.Popen([settings.BINARY, *login_words(running, tmp_path)], stdin=theirs,
                          stderr=subprocess.PIPE) as process:
        try:
            if os.isatty(theirs):
                assert process.stderr.read(10) == b"password: "
            os.write(ours, b"correct horse\n")
            assert process.wait(TIMEOUT) == 0
        finally:
            process.kill()
            os.close(theirs)
            os.close(ours)


def test_a_token_file_survives_an_editor(running, tmp_path):
    words = login_words(running, tmp_path)
    assert run(*words, typed=b"correct horse\n")[0] == 0
    token = tmp_path / "token"
    token.write_bytes(token.read_text().replace("\n", "\r\n").encode("utf-8-sig"))
    status, printed, _ = run("api", "GET", "/v1/users/me", *words[2:])
    assert status == 0 and json.loads(printed)["username"] == "ada"


def test_a_program_may_begin_with_a_byte_order_mark(running):
    program = {"source": "\ufefflog('one')\r\nlog('two')\rlog(message.text)"}
    assert running.ada.put("/v1/users/me/scripts/incoming", program).status == 200
    tried = running.ada.post("/v1/users/me/scripts/incoming/try", {**program, "text": "three"})
    assert tried.status == 200 and tried.json["log"].split() == ["one", "two", "three"]


def test_publish_stores_what_was_given_or_nothing(running):
    assert running.ada.put("/v1/topics/typed", {}).status == 201
    latin = os.fsdecode(b"caf\xe9")

    def publish(*words, typed=b""):
        status, _, errors = run("topics", "publish", "typed", *words, "--data", running.data, typed=typed)
        return status, errors

    for words, name in ([latin], "MESSAGE"), (["a", "--tenant", latin], "--tenant"), (["a", "b=c", latin], "VALUE]..."):
        status, errors = publish(*words)
        assert status == 2 and f"{name} is not UTF-8 at its byte 4" in errors
    for typed, cause in (b"caf\xe9", "not UTF-8"), ("a".encode("utf-16-le"), "NUL"), (b"x" * (2 ** 20 + 1), "larger"):
        status, errors = publish("-", typed=typed)
        assert status == 1 and cause in errors
    assert publish("-", typed='{"a":"é"}\n'.encode()) == publish("café") == (0, "")
    stored = running.ada.get("/v1/topics/typed/messages").json["items"]
    assert sorted(message["body"] for message in stored) == ["café", '{"a":"é"}\n']


def test_a_path_may_be_any_bytes(tmp_path):
    path = tmp_path / os.fsdecode(b"caf\xe9")
    assert belfry("secret", path, text=False).returncode == 0 and path.exists()
