"""Several host names on one port, each with its certificate and its API; and an address for operators alone."""
import http.client
import json
import signal
import socket
import ssl
import unittest

import pytest

from belfry import SLOW, Node, NodeTest, raw, wait_until
from certificates import Certificates, TlsTest
from harness import free_ports
from harness.cli import belfry, succeeds

pytestmark = pytest.mark.real_time("it runs openssl, and uses TLS")
GET = b"GET %s HTTP/1.1\r\nHost: %s\r\n\r\n"
LAST = b"GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n"


class Names(TlsTest):
    shared, strict, both = free_ports(3)

    @classmethod
    def setUpClass(cls):
        certificates = Certificates()
        certificates.signed("tasks", names="tasks.test")
        shared, strict = "127.0.0.1:%d," % cls.shared, "127.0.0.1:%d," % cls.strict
        own = ",cert=%s,key=%s" % (certificates.path("tasks.pem"), certificates.path("tasks.key"))
        cls.flags = ("--listen", shared + "host=localhost", "--listen", shared + "host=Tasks.test,facade=tasks" + own,
                     "--listen", shared + "host=old.test,redirect=https://localhost", "--listen", shared + "facade=minitwit",
                     "--listen", strict + "host=a.test,tls=off", "--listen", strict + "host=b.test,tls=off,facade=remindme")
        super().setUpClass(certificates)

    def speak(self, name, sni=None, context=None, session=None):
        s = socket.create_connection(("127.0.0.1", self.shared), timeout=20 * SLOW)
        context = context or self.certificates.client(check_hostname=False)
        return context.wrap_socket(s, server_hostname=sni or name, session=session)

    def hear(self, s, host, path=b"/livez"):
        s.sendall(GET % (path, host))
        answer = http.client.HTTPResponse(s)
        answer.begin()
        return answer.status, answer.read()

    def test_each_has_its_certificate_and_its_api(self):
        with self.speak("tasks.test") as s:
            self.assertIn(("DNS", "tasks.test"), s.getpeercert()["subjectAltName"])
            self.assertEqual(self.hear(s, b"TASKS.test:443", b"/livez")[0], 404)  # the facade has no such page
            self.assertEqual(self.hear(s, b"tasks.test", b"/users/me")[0], 401)
        with self.speak("localhost") as s:
            self.assertIn(("DNS", "localhost"), s.getpeercert()["subjectAltName"])
            self.assertEqual(self.hear(s, b"localhost:%d" % self.shared), (200, b"ok\n"))
            self.assertEqual(self.hear(s, b"old.test")[0], 308)
            self.assertIn(b"MiniTwit", self.hear(s, b"any.test", b"/public")[1])  # the one without a name has all others

    def test_a_connection_shows_no_other_name_than_its_certificate(self):
        with self.speak("localhost") as s:
            status, body = self.hear(s, b"tasks.test", b"/users/me")
            self.assertEqual((status, b'"misdirected"' in body), (421, True))
            s.sendall(b"GET https://tasks.test/users/me HTTP/1.1\r\nHost: localhost\r\n\r\n")  # the target counts more
            answer = http.client.HTTPResponse(s)
            answer.begin()
            self.assertEqual((answer.status, len(answer.read()) > 0), (421, True))
            self.assertEqual(self.hear(s, b"localhost")[0], 200)  # and it goes on
        with self.speak("tasks.test") as s:
            self.assertEqual(self.hear(s, b"localhost")[0], 421)

    def test_names_that_are_not_there(self):
        self.assertIn(b"ok\n", raw(self.strict, LAST % (b"/livez", b"a.test"))[0])
        self.assertIn(b"404 ", raw(self.strict, LAST % (b"/livez", b"b.test"))[0])
        for host in (b"c.test", b"127.0.0.1", b"a.test.c"):
            self.assertIn(b"421 Misdirected Request", raw(self.strict, LAST % (b"/livez", host))[0])
        self.assertIn(b"421 ", raw(self.strict, b"GET /livez HTTP/1.0\r\n\r\n")[0])

    def test_all_certificates_are_read_again(self):
        def serial():
            with self.speak("tasks.test") as s:
                return s.getpeercert()["serialNumber"]
        before = serial()
        self.certificates.signed("tasks", names="tasks.test")
        self.node.process.send_signal(signal.SIGHUP)
        wait_until("the new one is shown", lambda: serial() != before)

    def test_who_says_what_it_speaks_reaches_nothing_else(self):
        context = self.certificates.client(check_hostname=False)
        context.set_alpn_protocols(["h2", "http/1.1"])
        for name in ("localhost", "tasks.test"):
            with self.speak(name, context=context) as s:
                self.assertEqual(s.selected_alpn_protocol(), "h2")
        context.set_alpn_protocols(["smtp"])
        self.assertRaises(ssl.SSLError, self.speak, "localhost", context=context)

    def test_sessions_go_on(self):
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            for name in (b"localhost", b"tasks.test"):
                context = self.certificates.client(check_hostname=False, minimum_version=version, maximum_version=version)
                with self.speak(name.decode(), context=context) as s:
                    self.hear(s, name)
                    session = s.session
                with self.speak(name.decode(), context=context, session=session) as s:
                    self.assertTrue(s.session_reused)
                    self.assertNotEqual(self.hear(s, name)[0], 421)


class Operators(NodeTest):
    admin, tasks, tubes = free_ports(3)
    flags = ("--admin-listen", "127.0.0.1:%d" % admin, "--listen", "127.0.0.1:%d,facade=tasks" % tasks, "--listen", "127.0.0.1:%d,facade=beanstalkd" % tubes)

    def test_only_there(self):
        self.node.signup("ada")
        succeeds("admin", "--data", self.node.data, "ada")
        token = self.node.login("ada").token
        here, there = self.node.client(token), Node.client(self.node, token)
        there.port = self.admin
        for path in ("/metrics", "/v1/cluster", "/v1/users", "/v1/users/ada/sessions", "/v1/cluster/backup"):
            self.expect(here.get(path), 404, "not_found")
            self.assertIn(there.get(path).status, (200, 409), path)
            self.assertNotEqual(raw(self.tasks, LAST % (path.encode(), b"a"))[0].split()[1], b"200")
        self.expect(here.patch("/v1/users/ada", {"role": "admin"}), 405, "method_not_allowed")  # everybody may see ada's profile
        self.expect(here.get("/v1/users/ada"), 200)
        self.assertEqual(self.users_at_the_facade(), 403)
        self.node.signup("eve").put("/v1/topics/hers", {})
        self.expect(here.get("/v1/topics/hers"), 404)  # an ordinary user there, and an administrator here
        self.expect(there.get("/v1/topics/hers"), 200)
        self.expect(there.patch("/v1/users/ada", {"disabled": False}), 200)

    def users_at_the_facade(self):
        """What an administrator gets who asks the product for all users."""
        connection = http.client.HTTPConnection("127.0.0.1", self.tasks, timeout=20 * SLOW)
        connection.request("POST", "/users/login", json.dumps({"email": "ada", "password": "correct horse"}), {"Content-Type": "application/json"})
        signed_in = json.loads(connection.getresponse().read())
        self.assertEqual(signed_in["user"]["role"], "Admin")
        connection.request("GET", "/users", headers={"Authorization": "Bearer " + signed_in["token"]})
        return connection.getresponse().status

    def test_a_page_cannot_make_a_browser_send_commands(self):
        said, closed = raw(self.tubes, b"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 20\r\n\r\nput 0 0 60 1\r\nx\r\n")
        self.assertEqual((b"INSERTED" in said, closed), (False, True))


class Settings(unittest.TestCase):
    def test_certificates_are_tried(self):
        certificates = Certificates()
        self.addCleanup(certificates.dir.cleanup)
        certificates.signed("one")
        flags = ["--tls-cert-file", certificates.path("one.pem"), "--tls-key-file", certificates.path("one.key")]
        for cert, says in (("/nowhere", "'/nowhere' has no usable certificate"), (certificates.path("one.pem"), "one.pem' has no usable private key")):
            done = belfry("serve", "--check-config", "--peer-listen", "127.0.0.1:0", "--listen",
                          "127.0.0.1:0,host=a,cert=" + cert, *flags)
            self.assertIn(says, done.stderr)
