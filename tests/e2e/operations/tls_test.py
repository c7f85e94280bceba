"""TLS on the listeners of clients: versions, certificates that are renewed, clients that must show one, and those that speak none."""
import signal
import socket
import ssl
import threading
import time
import unittest

import pytest

from belfry import SLOW, Node, raw, wait_until
from certificates import Certificates, TlsTest
from harness import free_ports
from harness.cli import belfry

pytestmark = pytest.mark.real_time("the protocol must meet real sockets and parallel threads")
GET = b"GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n"
LAST = GET[:-2] + b"Connection: close\r\n\r\n"  # raw() waits for its answer, and no longer


def read_to_end(s, pause=0.0):
    out = bytearray()
    while got := s.recv(30000):
        out += got
        time.sleep(pause)
    return bytes(out)


class Speaks(TlsTest):
    plain, redirects = free_ports(2)
    flags = ("--hsts-max-age-s", "3600", "--trusted-proxies", "127.0.0.1", "--listen", "127.0.0.1:%d,tls=off" % plain,
             "--listen", "127.0.0.1:%d,tls=off,redirect" % redirects, "--public-url", "https://localhost/")

    def test_versions(self):
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            with self.connect(self.certificates.client(minimum_version=version, maximum_version=version)) as s:
                s.sendall(GET % b"/livez")
                self.assertIn(b"200 OK", s.recv(1000))
        old = self.certificates.client(minimum_version=ssl.TLSVersion.TLSv1_1, maximum_version=ssl.TLSVersion.TLSv1_1)
        old.set_ciphers("DEFAULT:@SECLEVEL=0")
        self.assertRaises(ssl.SSLError, self.connect, old)
        weak = self.certificates.client(maximum_version=ssl.TLSVersion.TLSv1_2)
        weak.set_ciphers("AES128-SHA")
        self.assertRaises(ssl.SSLError, self.connect, weak)

    def test_messages_of_all_sizes_and_many_at_once(self):
        connection = self.https()
        user = b'{"username":"ada","email":"ada@example.org","password":"correct horse"}'
        status, _, body = self.ask(connection, "POST", "/v1/auth/signup", user)
        self.assertEqual(status, 201, body)
        token = "Bearer " + body.split(b'"access_token":"')[1].split(b'"')[0].decode()
        for size in (1, 20000, 60000):
            text = b'{"title":"a","content":"%s"}' % (b"x" * size)
            status, _, body = self.ask(connection, "POST", "/v1/reminders", text, Authorization=token)
            self.assertEqual(status, 201, body[:300])
            self.assertIn(b"x" * size, body)
        with self.connect() as s:
            s.sendall(GET % b"/openapi.json" * 30 + b"GET /livez HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
            out = read_to_end(s, 0.0005)  # more than the sockets hold; it ends as TLS says, else recv raises
        _, _, whole = self.ask(connection, "GET", "/openapi.json")
        self.assertEqual(out.count(whole), 30)
        self.assertTrue(out.endswith(b"ok\n"))

    def test_a_stream(self):
        connection = self.https()
        user = b'{"username":"eve","email":"eve@example.org","password":"correct horse"}'
        token = "Bearer " + self.ask(connection, "POST", "/v1/auth/signup", user)[2].split(b'"access_token":"')[1].split(b'"')[0].decode()
        with self.connect() as s:
            s.sendall((GET % b"/v1/events")[:-2] + b"Authorization: %s\r\n\r\n" % token.encode())
            heard = s.recv(1000)
            self.assertIn(b"text/event-stream", heard)
            made = self.ask(connection, "POST", "/v1/reminders", b'{"title":"heard"}', Authorization=token)[1]["Location"]
            self.ask(connection, "DELETE", made, Authorization=token)
            until = time.monotonic() + 10 * SLOW
            while b"reminder.deleted" not in heard:
                self.assertLess(time.monotonic(), until)
                heard += s.recv(1000)

    def test_whoever_ends_says_so(self):
        s = self.connect()
        s.sendall(GET % b"/livez")
        self.assertIn(b"200 OK", s.recv(1000))
        s.unwrap().close()  # waits until the node has said so, too

    def test_those_who_do_not_speak_it(self):
        self.assertIn(b"This port speaks TLS", raw(self.node.port, GET % b"/livez")[0])
        self.assertEqual(raw(self.node.port, b"\x16garbage" * 100)[1], True)
        self.assertIn(b"ok\n", raw(self.plain, LAST % b"/livez")[0])
        answer = raw(self.redirects, LAST % b"/v1/reminders?limit=2")[0]
        self.assertIn(b"308 Permanent Redirect", answer)
        self.assertIn(b"\r\nLocation: https://localhost/v1/reminders?limit=2\r\n", answer)

    def test_browsers_are_told_to_come_back_this_way(self):
        self.assertEqual(self.ask(self.https(), "GET", "/livez")[1]["Strict-Transport-Security"], "max-age=3600")
        self.assertNotIn(b"Strict-Transport-Security", raw(self.plain, LAST % b"/livez")[0])
        self.assertIn(b"https://localhost/v1", self.ask(self.https(), "GET", "/", Accept="text/plain")[2])

    def test_a_proxy_names_its_client_before_tls_begins(self):
        with self.connect(before=b"PROXY TCP4 192.0.2.7 192.0.2.8 5000 443\r\n") as s:
            s.sendall(GET % b"/livez")
            self.assertIn(b"200 OK", s.recv(1000))
        wait_until("the log names the client", lambda: '"remote":"192.0.2.7"' in self.node.log_text())


class Renewed(TlsTest):
    def serial(self):
        with self.connect() as s:
            return s.getpeercert()["serialNumber"]

    def renew(self, text=None):
        self.certificates.signed("next")
        for end in (".key", ".pem"):
            with open(self.certificates.path("next" + end)) as f:
                new = text or f.read()
            with open(self.certificates.path("node" + end), "w") as f:
                f.write(new)
        self.node.process.send_signal(signal.SIGHUP)

    def test_under_load(self):
        before, answers, goes_on = self.serial(), [], [True]

        def load():
            kept = self.https()
            while goes_on[0]:
                answers.append(self.ask(kept, "GET", "/livez")[0])
                answers.append(self.ask(self.https(), "GET", "/livez")[0])
        thread = threading.Thread(target=load)
        thread.start()
        try:
            self.renew()
            shown = []
            wait_until("the new one is shown", lambda: shown.append(self.serial()) or shown[-1] != before)
            new = shown[-1]  # another worker may not have it yet
            self.renew("nonsense")
            wait_until("the log says so", lambda: "cannot load the certificate: keeping the previous one" in self.node.log_text())
            self.assertEqual(self.serial(), new)
        finally:
            goes_on[0] = False
            thread.join()
        self.assertEqual(set(answers), {200})


class Known(unittest.TestCase):
    """Clients must show a certificate."""

    def test_who_gets_in(self):
        certificates, strangers = Certificates(), Certificates()
        for name in ("node", "friend"):
            certificates.signed(name)
        strangers.signed("stranger")
        node = Node(*["--tls-cert-file", certificates.path("node.pem"), "--tls-key-file", certificates.path("node.key"),
                      "--tls-client-ca-file", certificates.path("ca.pem")]).start()
        self.addCleanup(node.close)

        def heard(context):
            with socket.create_connection(("127.0.0.1", node.port), timeout=20 * SLOW) as s:
                with context.wrap_socket(s, server_hostname="localhost") as tls:
                    tls.sendall(GET % b"/livez")
                    return tls.recv(1000)
        self.assertIn(b"200 OK", heard(certificates.client("friend")))
        self.assertRaises(OSError, heard, certificates.client())
        strange = certificates.client()
        strange.load_cert_chain(strangers.path("stranger.pem"), strangers.path("stranger.key"))
        self.assertRaises(OSError, heard, strange)


class Settings(unittest.TestCase):
    def refused(self, *flags):
        done = belfry("serve", "--check-config", "--peer-listen", "127.0.0.1:0", "--listen", "127.0.0.1:0", *flags)
        self.assertNotEqual(done.returncode, 0)
        return done.stdout + done.stderr

    def test_what_a_start_would_refuse(self):
        certificates = Certificates()
        certificates.signed("one")
        certificates.signed("other")
        one, key, other = (certificates.path(name) for name in ("one.pem", "one.key", "other.key"))
        self.assertIn("needs --tls-cert-file", self.refused("--tls-key-file", key))
        self.assertIn("needs --tls-cert-file", self.refused("--tls-client-ca-file", one))
        self.assertIn("one.pem' has no usable private key", self.refused("--tls-cert-file", one))
        self.assertIn("other.key' has no private key that matches the certificate", self.refused("--tls-cert-file", one, "--tls-key-file", other))
        self.assertIn("one.key' has no usable certificate", self.refused("--tls-cert-file", key))
        self.assertIn("nowhere", self.refused("--tls-cert-file", "/nowhere"))
        self.assertIn("redirect= needs http://HOST", self.refused("--listen", "127.0.0.1:0,redirect=ftp://a"))
