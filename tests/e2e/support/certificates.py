"""Certificates of a test authority, and the base class of tests whose node uses TLS."""
import http.client
import os
import socket
import ssl
import subprocess
import tempfile
import unittest

from belfry import SLOW, Node

AUTHORITIES = "/etc/ssl/certs/ca-certificates.crt"


class Certificates:
    """Makes keys and certificates in a directory; `ca` signs all but itself."""

    def __init__(self):
        self.dir = tempfile.TemporaryDirectory(prefix="belfry-")
        self.make("ca", "-x509", "-days", "100", "-subj", "/CN=test", "-addext", "keyUsage=critical,keyCertSign,cRLSign")

    def path(self, name):
        return os.path.join(self.dir.name, name)

    def openssl(self, *words):
        subprocess.run(["openssl", *words], check=True, capture_output=True)

    def make(self, name, *more):
        self.openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", self.path(name + ".key"),
                     "-out", self.path(name + (".pem" if "-x509" in more else ".csr")), *more)

    def signed(self, name, names="localhost,IP:127.0.0.1"):
        self.make(name, "-subj", "/CN=" + name)
        with open(self.path("names"), "w") as f:
            f.write("subjectAltName=DNS:%s\n" % names)
        self.openssl("x509", "-req", "-in", self.path(name + ".csr"), "-CA", self.path("ca.pem"), "-CAkey", self.path("ca.key"),
                     "-days", "90", "-extfile", self.path("names"), "-out", self.path(name + ".pem"))

    def trusting(self):
        """A Node.prefix: this node alone finds `ca` among Debian's authorities."""
        with open(AUTHORITIES) as debian, open(self.path("ca.pem")) as own, open(self.path("authorities"), "w") as both:
            both.write(debian.read() + own.read())
        return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" %s && exec "$@"' % AUTHORITIES, self.path("authorities")]

    def client(self, certificate=None, **settings):
        context = ssl.create_default_context(cafile=self.path("ca.pem"))
        if certificate:
            context.load_cert_chain(self.path(certificate + ".pem"), self.path(certificate + ".key"))
        for name, value in settings.items():
            setattr(context, name, value)
        return context


class TlsTest(unittest.TestCase):
    flags = ()

    @classmethod
    def setUpClass(cls, certificates=None):
        cls.certificates = certificates or Certificates()
        cls.certificates.signed("node")
        cls.node = Node("--tls-cert-file", cls.certificates.path("node.pem"), "--tls-key-file", cls.certificates.path("node.key"), *cls.flags).start()

    @classmethod
    def tearDownClass(cls):
        cls.node.close()
        cls.certificates.dir.cleanup()

    def connect(self, context=None, before=b""):
        s = socket.create_connection(("127.0.0.1", self.node.port), timeout=20 * SLOW)
        s.sendall(before)
        return (context or self.certificates.client()).wrap_socket(s, server_hostname="localhost", suppress_ragged_eofs=False)

    def ask(self, connection, method, path, body=None, **headers):
        connection.request(method, path, body, {"Content-Type": "application/json", **headers})
        answer = connection.getresponse()
        return answer.status, answer.headers, answer.read()

    def https(self):
        return http.client.HTTPSConnection("localhost", self.node.port, timeout=20 * SLOW, context=self.certificates.client())
