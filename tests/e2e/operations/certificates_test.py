"""Certificate and key files: the forms that are read, those that are named, and renewal while a node runs."""
import contextlib
import datetime
import os
import signal
import socket
import ssl
import subprocess
import tempfile
import textwrap
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.serialization import pkcs7, pkcs12
from cryptography.x509.oid import ExtendedKeyUsageOID

from harness import Node, settings, wait
from harness.cli import belfry

pytestmark = pytest.mark.real_time("the protocol must meet real sockets and parallel threads")
PEM, DER = serialization.Encoding.PEM, serialization.Encoding.DER
PKCS8, TRADITIONAL = serialization.PrivateFormat.PKCS8, serialization.PrivateFormat.TraditionalOpenSSL
PASSPHRASE = serialization.BestAvailableEncryption(b"secret")
BOM = b"\xef\xbb\xbf"
PAST, FUTURE = datetime.datetime(2020, 1, 2, 3, 4, 5), datetime.datetime(2120, 1, 1)


class Issued:
    """A key and its certificate. Without an issuer it is a root."""

    def __init__(self, name, issuer=None, key=None, start=datetime.datetime(2019, 1, 1), end=FUTURE, extension=None):
        self.key = key or ec.generate_private_key(ec.SECP256R1())
        self.name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
        issuer = issuer or self
        builder = x509.CertificateBuilder(issuer.name, self.name, self.key.public_key(), x509.random_serial_number(),
                                          start, end).add_extension(x509.BasicConstraints("CA" in name, None), True)
        if "CA" not in name:
            builder = builder.add_extension(x509.SubjectAlternativeName([x509.DNSName(name)]), False)
        if extension:
            builder = builder.add_extension(extension, False)
        self.certificate = builder.sign(issuer.key, hashes.SHA256())
        self.pem, self.der = self.certificate.public_bytes(PEM), self.certificate.public_bytes(DER)
        self.key_pem = self.key_bytes()

    def key_bytes(self, encoding=PEM, form=PKCS8, encryption=serialization.NoEncryption()):
        return self.key.private_bytes(encoding, form, encryption)


ROOT = Issued("root CA")
MIDDLE = Issued("middle CA", ROOT)
RSA_KEY = rsa.generate_private_key(65537, 2048)


def leaf(name="localhost", **options):
    return Issued(name, MIDDLE, **options)


def chain(issued):
    return issued.pem + MIDDLE.pem


class Server:
    """A node whose files are laid out as in a Kubernetes Secret: links into the directory that `..data` points to."""

    def __init__(self, first, *flags, **more_files):
        self.node = Node("--partitions", "2", "--workers", "1")
        self.dir = Path(self.node.dir)
        self.swap(cert=chain(first), key=first.key_pem, **more_files)
        for name in ("cert", "key", *more_files):
            (self.dir / name).symlink_to(f"..data/{name}")
        self.files = ["--tls-cert-file", f"{self.dir}/cert", "--tls-key-file", f"{self.dir}/key"]
        self.node.flags += [*self.files, *(flag.format(self.dir) for flag in flags)]

    def close(self):
        self.node.close()

    def swap(self, **files):
        self.offset = os.path.getsize(self.node.log_path) if self.node.process else 0
        folder = Path(tempfile.mkdtemp(dir=self.dir))
        for name, content in files.items():
            (folder / name).write_bytes(content)
        (self.dir / "..new").symlink_to(folder)
        (self.dir / "..new").rename(self.dir / "..data")

    def reload(self, **files):
        self.swap(**files)
        self.node.send_signal(signal.SIGHUP)

    def shown(self, host="localhost", identity=None):
        """The chain that the node sends, in DER, after a request has succeeded."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        if identity:
            (self.dir / "client").write_bytes(identity.pem + identity.key_pem)
            context.load_cert_chain(self.dir / "client")
        with socket.create_connection(("127.0.0.1", self.node.port), 20 * settings.SLOW) as plain:
            with context.wrap_socket(plain, server_hostname=host) as tls:
                tls.sendall(b"GET /livez HTTP/1.1\r\nHost: %s\r\n\r\n" % host.encode())
                if not tls.recv(100).startswith(b"HTTP/1.1 200"):
                    raise ConnectionError("no response")
                return [ssl.PEM_cert_to_DER_cert(one.public_bytes()) for one in tls._sslobj.get_unverified_chain()]

    def wait_for(self, issued, host="localhost"):
        wait("the new certificate", lambda: self.shown(host)[0] == issued.der, interval=0.1,
             diagnose=self.node.log_tail)

    def wait_for_log(self, *texts):
        wait(f"a log line with {texts}", lambda: any(all(text in line for text in texts) for line in
                                                     self.node.log_text(self.offset).splitlines()),
             diagnose=self.node.log_tail)

    def check_config(self):
        return belfry("serve", "--check-config", "--data", self.dir / "other", "--listen", "127.0.0.1:0",
                      "--peer-listen", "127.0.0.1:0", *self.files, start_new_session=True)


@pytest.fixture(scope="module")
def shared_server():
    with contextlib.closing(Server(leaf())) as server:
        server.node.start()
        yield server


@pytest.fixture
def server(shared_server):
    """A node that shows the valid certificate `server.good`."""
    good = shared_server.good = leaf()
    shared_server.reload(cert=chain(good), key=good.key_pem)
    wait("the valid certificate", lambda: shared_server.shown()[0] == good.der)
    return shared_server


# ---- forms that are read ----

SPELLINGS = {
    "CRLF": lambda pem: pem.replace(b"\n", b"\r\n"),
    "CR": lambda pem: pem.replace(b"\n", b"\r"),
    "a BOM before each block": lambda pem: pem.replace(b"-----BEGIN", BOM + b"-----BEGIN"),
    "indented": lambda pem: textwrap.indent(pem.decode(), " \t\u00a0").encode(),
    "blank lines and trailing spaces": lambda pem: pem.replace(b"\n", b" \n\n"),
    "joined without a line end": lambda pem: pem.replace(b"-----\n-----", b"-" * 10).rstrip(),
    "on one line": lambda pem: pem.replace(b"\n", b" "),
    "Latin-1 text before": lambda pem: b"0 s:O = M\xfcller\n" + pem,
    "a block commented out": lambda pem: textwrap.indent(ROOT.pem.decode(), "# ").encode() + pem,
}
LAYOUTS = {
    "DER": lambda new: (new.der + MIDDLE.der, new.key_bytes(DER)),
    "traditional DER key": lambda new: (chain(new), new.key_bytes(DER, TRADITIONAL)),
    "traditional PEM key": lambda new: (chain(new), new.key_bytes(PEM, TRADITIONAL)),
    "one file, the key first": lambda new: (new.key_pem + chain(new),) * 2,
    "one file, the key last": lambda new: (chain(new) + new.key_pem,) * 2,
    **{name: lambda new, spell=spell: (spell(chain(new)), spell(new.key_pem)) for name, spell in SPELLINGS.items()},
}


@pytest.mark.parametrize("layout", LAYOUTS)
def test_form_is_read_like_the_clean_file(server, layout):
    new = leaf()
    cert, key = LAYOUTS[layout](new)
    server.reload(cert=cert, key=key)
    wait("the whole chain", lambda: server.shown() == [new.der, MIDDLE.der], diagnose=server.node.log_tail)


def test_chain_with_the_leaf_last_is_sent_in_order(server):
    new = leaf()
    server.reload(cert=ROOT.pem + MIDDLE.pem + new.pem, key=new.key_pem)
    wait("the chain", lambda: server.shown() == [new.der, MIDDLE.der, ROOT.der], diagnose=server.node.log_tail)


@pytest.mark.parametrize("key", [RSA_KEY, ed25519.Ed25519PrivateKey.generate(),
                                 ec.generate_private_key(ec.SECP384R1())], ids=["RSA", "Ed25519", "P-384"])
def test_renewal_may_change_the_type_of_key(server, key):
    new = leaf(key=key)
    server.reload(cert=chain(new), key=new.key_pem)
    server.wait_for(new)


def test_ignored_part_of_a_chain_gets_a_warning(server):
    new = leaf()
    server.reload(cert=new.pem + MIDDLE.pem[1:], key=new.key_pem)
    server.wait_for_log('"warn"', "/cert': line ", "has no valid BEGIN line")
    server.wait_for(new)


# ---- what never replaces a valid certificate ----

def pair(issued):
    return chain(issued), issued.key_pem


def with_wrong_private_half(issued):
    secret = issued.key.private_numbers().private_value.to_bytes(32, "big")
    return issued.key_bytes(DER).replace(secret, secret[:-1] + bytes([secret[-1] ^ 1]))


NEW = leaf()
SIGNS_CRLS = x509.KeyUsage(False, False, False, False, False, False, True, False, False)
REQUEST = x509.CertificateSigningRequestBuilder(NEW.name).sign(NEW.key, hashes.SHA256())
NO_KEY, NO_CERTIFICATE = "/key' has no private key that matches the certificate", "/cert' has no usable certificate"
UNUSABLE_KEYS = {
    "another EC key": (leaf().key_pem, "its EC key is not the EC key"),
    "an RSA key": (leaf(key=RSA_KEY).key_pem, "its RSA key is not the EC key"),
    "an Ed25519 key": (leaf(key=ed25519.Ed25519PrivateKey.generate()).key_pem, "its ED25519 key is not the EC key"),
    "the CA's key": (MIDDLE.key_pem, "is not the EC key"),
    "a corrupt key": (with_wrong_private_half(NEW), "the key is corrupt"),
}
UNREADABLE_KEYS = {
    "encrypted": (NEW.key_bytes(PEM, PKCS8, PASSPHRASE), "the key is encrypted"),
    "encrypted, traditional": (NEW.key_bytes(PEM, TRADITIONAL, PASSPHRASE), "the key is encrypted"),
    "encrypted DER": (NEW.key_bytes(DER, PKCS8, PASSPHRASE), "the key is encrypted"),
    "an SSH key": (NEW.key_bytes(PEM, serialization.PrivateFormat.OpenSSH), "it is an SSH key"),
    "a certificate for a key": (NEW.pem, "it holds only certificates"),
}
UNUSABLE_CERTIFICATES = {
    "empty": (b"", "it is empty"),
    "a web page": (b"<html>404</html>", "has no such PEM block"),
    "truncated": (chain(NEW)[:-100], f"line {len(NEW.pem.splitlines()) + 1}: the block has no matching END line"),
    "UTF-16": (NEW.pem.decode().encode("utf-16"), "iconv -f utf-16 -t utf-8"),
    "UTF-16 is appended": (NEW.pem + MIDDLE.pem.decode().encode("utf-16"), "it has a NUL byte"),
    "truncated DER": (NEW.der[:-9], "it looks like DER, but is truncated"),
    "DER, then PEM": (NEW.der + MIDDLE.pem, "other data after a DER certificate"),
    "a line is lost": (NEW.pem.replace(NEW.pem.splitlines()[3], b""), "line 1: the block is not a valid certificate"),
    "a key for a certificate": (NEW.key_pem, "it holds only a private key"),
    "a request": (REQUEST.public_bytes(PEM), "it is a certificate signing request"),
    "PKCS #7": (pkcs7.serialize_certificates([NEW.certificate], PEM), "it is a PKCS #7 bundle"),
    "PKCS #12": (pkcs12.serialize_key_and_certificates(b"a", NEW.key, NEW.certificate, None, PASSPHRASE), "PKCS #12"),
}
INVALID = {
    "expired": (leaf(end=PAST), "expired on 2020-01-02 03:04:05 UTC"),
    "not yet valid": (leaf(start=datetime.datetime(2119, 1, 1)), "is not valid before 2119-01-01"),
    "for clients": (leaf(extension=x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH])), "not for TLS servers"),
    "for CRLs": (leaf(extension=SIGNS_CRLS), "not for TLS servers"),
    "secp256k1": (leaf(key=ec.generate_private_key(ec.SECP256K1())), "has an unsupported type of key"),
}
REFUSED = {
    **{name: (chain(NEW), key, NO_KEY, cause) for name, (key, cause) in UNUSABLE_KEYS.items()},
    **{name: (chain(NEW), key, "/key' has no usable private key", cause)
       for name, (key, cause) in UNREADABLE_KEYS.items()},
    **{name: (cert, NEW.key_pem, NO_CERTIFICATE, cause) for name, (cert, cause) in UNUSABLE_CERTIFICATES.items()},
    **{name: (*pair(issued), "/cert' ", cause) for name, (issued, cause) in INVALID.items()},
}


@pytest.mark.parametrize("case", REFUSED)
def test_bad_files_are_named_and_the_valid_certificate_stays(server, case):
    cert, key, *texts = REFUSED[case]
    server.reload(cert=cert, key=key)
    server.wait_for_log("keeping the previous one", *texts)
    assert server.shown()[0] == server.good.der


@pytest.mark.parametrize("case", ["an RSA key", "encrypted"])
def test_check_config_refuses_an_unusable_key_without_a_prompt(server, case):
    key, cause = (UNUSABLE_KEYS | UNREADABLE_KEYS)[case]
    server.swap(cert=chain(NEW), key=key)
    done = server.check_config()
    assert done.returncode == 1 and cause in done.stderr and "Enter" not in done.stderr, done


def test_restart_does_not_replace_a_valid_certificate_with_an_expired_one(server):
    expired, cause = INVALID["expired"]
    server.swap(cert=chain(expired), key=expired.key_pem)
    server.node.send_signal(signal.SIGUSR2)
    server.wait_for_log("restart cancelled", cause)
    assert server.shown()[0] == server.good.der


def test_start_warns_of_an_expired_certificate_which_blocks_no_other_renewal():
    (expired, cause), old, new, other = INVALID["expired"], leaf("a.test"), leaf("a.test"), leaf("b.test")
    with contextlib.closing(Server(expired, "--listen", "127.0.0.1:0,host=a.test,cert={}/a",
                                   a=chain(old) + old.key_pem)) as server:
        done = server.check_config()
        assert done.returncode == 0 and "warning" in done.stderr and cause in done.stderr, done
        server.node.start()
        server.wait_for_log('"warn"', cause)
        assert server.shown()[0] == expired.der
        status = [settings.BINARY, "status", "--data", server.node.data]
        wait("the advice", lambda: b"certificate has expired" in subprocess.run(status, capture_output=True).stdout,
             interval=0.2)
        server.reload(cert=chain(expired), key=expired.key_pem, a=chain(other) + other.key_pem)
        server.wait_for_log("keeping the previous one", "is not for the host name a.test")
        (server.dir / "a").write_bytes(chain(new) + new.key_pem)
        server.wait_for(new, "a.test")


# ---- without a signal ----

def test_swapped_symbolic_link_is_noticed(server):
    new = leaf()
    server.swap(cert=chain(new), key=new.key_pem)
    server.wait_for(new)


def test_certificate_and_key_may_change_one_after_the_other(server):
    new = leaf()
    (server.dir / "cert").write_bytes(chain(new))
    server.wait_for_log("keeping the previous one", NO_KEY)
    assert server.shown()[0] == server.good.der
    (server.dir / "key").write_bytes(new.key_pem)
    server.wait_for(new)


def test_certificate_is_used_once_its_start_date_has_come(server):
    start = datetime.datetime.utcnow().replace(microsecond=0) + datetime.timedelta(seconds=2)
    new = leaf(start=start)
    server.reload(cert=chain(new), key=new.key_pem)
    server.wait_for(new)
    assert datetime.datetime.utcnow() >= start


def test_client_authorities_are_read_in_the_same_forms_and_reloaded():
    own, first, second = leaf(), Issued("first CA"), Issued("second CA")
    with contextlib.closing(Server(own, "--tls-client-ca-file", "{}/ca", ca=first.der)) as server:
        def admits(authority):
            with contextlib.suppress(ssl.SSLError, ConnectionError):
                return server.shown(identity=Issued("client", authority))
        server.node.start()
        assert admits(first) and not admits(second)
        commented = textwrap.indent(first.pem.decode(), "#").encode()
        (server.dir / "ca").write_bytes(SPELLINGS["CRLF"](commented + ROOT.pem + second.pem))
        wait("the new authority", lambda: admits(second), interval=0.1, diagnose=server.node.log_tail)
        assert not admits(first)
