"""A strict LDAP server (RFC 4511) that behaves as Active Directory's documents say, and gives scripted responses."""
import contextlib
import socket
import threading
from collections.abc import Callable

BASE, SEARCHER, ADMINS = "DC=example,DC=org", "CN=belfry,DC=example,DC=org", "CN=Admins,DC=example,DC=org"
SEARCHER_PASSWORD = "only looks"
IN_CHAIN, START_TLS, NOTICE = b"1.2.840.113556.1.4.1941", b"1.3.6.1.4.1.1466.20037", b"1.3.6.1.4.1.1466.20036"
BIND, UNBIND, SEARCH, EXTENDED = 0x60, 0x42, 0x63, 0x77
RESPONSE_TO = {BIND: 0x61, SEARCH: 0x65, EXTENDED: 0x78}

Element = tuple[int, bytes]  # tag and content
Entry = dict[str, list[str | bytes]]
Response = Callable[["Peer"], None]


# ---- BER ----

def ber(tag: int, *parts: str | bytes) -> bytes:
    """Active Directory writes every length in four bytes."""
    body = b"".join(part.encode() if isinstance(part, str) else part for part in parts)
    return bytes([tag, 0x84]) + len(body).to_bytes(4, "big") + body


def read_element(read: Callable[[int], bytes]) -> Element | None:
    """Returns None at the end."""
    head = read(2)
    if len(head) < 2:
        return None
    assert head[1] != 0x80, "LDAP allows only definite lengths"
    return head[0], read(head[1] if head[1] < 0x80 else int.from_bytes(read(head[1] & 0x7f), "big"))


def elements(content: bytes) -> list[Element]:
    rest = bytearray(content)

    def read(count: int) -> bytes:
        taken = bytes(rest[:count])
        del rest[:count]
        return taken
    found = []
    while element := read_element(read):
        found.append(element)
    return found


# ---- responses: each is a function of the connection ----

def result(code: int, diagnostic: str = "", referral: str = "") -> Response:
    def respond(peer: "Peer") -> None:
        more = [ber(0xa3, ber(4, referral))] if referral else []
        peer.send(ber(RESPONSE_TO[peer.operation], ber(10, bytes([code])), ber(4), ber(4, diagnostic), *more))
    return respond


def windows_error(code: str) -> Response:
    return result(49, f"80090308: LdapErr: DSID-0C09044E, comment: AcceptSecurityContext error, data {code}, v4563\0")


def notice_of_disconnection(code: int) -> Response:
    def respond(peer: "Peer") -> None:
        peer.send(ber(0x78, ber(10, bytes([code])), ber(4), ber(4), ber(0x8a, NOTICE)), message_id=b"\0")
        disconnect(peer)
    return respond


def disconnect(peer: "Peer") -> None:
    peer.socket.shutdown(socket.SHUT_RDWR)


def raw(data: bytes) -> Response:
    return lambda peer: peer.socket.sendall(data)


def silence(peer: "Peer") -> None:
    pass


def entries_then(dns: list[str], end: Response) -> Response:
    def respond(peer: "Peer") -> None:
        for dn in dns:
            peer.send(ber(0x64, ber(4, dn), ber(0x30)))
        end(peer)
    return respond


class Peer:
    """One client's connection."""

    def __init__(self, directory: "MockDirectory", connection: socket.socket) -> None:
        self.directory, self.socket = directory, connection
        self.bound = self.login = ""
        self.message_id, self.operation = b"", 0

    def send(self, operation: bytes, message_id: bytes = b"") -> None:
        self.socket.sendall(ber(0x30, ber(2, message_id or self.message_id), operation))

    def read(self, count: int) -> bytes:
        data = b""
        while len(data) < count and (more := self.socket.recv(count - len(data))):
            data += more
        return data

    def serve(self) -> None:
        run: dict[int, Callable[..., None]] = {BIND: self.bind, SEARCH: self.search, EXTENDED: self.start_tls}
        with contextlib.suppress(OSError):
            while message := read_element(self.read):
                (_, self.message_id), (self.operation, content), *controls = elements(message[1])
                assert not controls and self.message_id != b"\0"
                if self.operation == UNBIND:
                    break
                run[self.operation](*elements(content))
        self.socket.close()

    def follows_script(self, step: str) -> bool:
        respond = self.directory.script.get((step, self.login)) or self.directory.script.get(step)
        if respond:
            respond(self)
        return respond is not None

    def start_tls(self, name: Element) -> None:
        assert name[1] == START_TLS
        result(52, "00000000: LdapErr: comment: Error initializing SSL/TLS")(self)  # a server without a certificate

    def bind(self, version: Element, name: Element, credentials: Element) -> None:
        assert (version[1], credentials[0]) == (b"\3", 0x80)
        dn, password = name[1].decode(), credentials[1].decode()
        self.directory.binds.append(dn)
        self.bound = ""
        if self.follows_script("bind" if dn != SEARCHER else "second service bind" if self.login else "service bind"):
            return
        if not password.partition("\0")[0]:
            result(0)(self)  # an unauthenticated bind
        elif self.directory.passwords.get(dn) == password:
            self.bound = dn
            result(0)(self)
        else:
            windows_error("52e")(self)

    def search(self, base_dn: Element, scope: Element, _aliases: Element, size_limit: Element, time_limit: Element,
               _types_only: Element, test: Element, wanted: Element) -> None:
        assert int.from_bytes(time_limit[1], "big") > 0
        is_subtree, base = scope[1] == b"\2", base_dn[1].decode().lower()
        step = "group" if not is_subtree else "nested groups" if self.login else "search"
        if step == "search":
            assert test[0] == 0xa3, "a login must stay the value of an equality test"
            self.login = elements(test[1])[1][1].decode()
        if self.bound != SEARCHER:
            return result(1, "000004DC: LdapErr: a successful bind must be completed on the connection")(self)
        if self.follows_script(step):
            return
        names = {name.decode().lower() for _, name in elements(wanted[1])}
        found = [(dn, entry) for dn, entry in list(self.directory.entries.items())
                 if (dn.lower().endswith(base) if is_subtree else dn.lower() == base) and self.passes(entry, *test)]
        limit = int.from_bytes(size_limit[1], "big") or 1000
        for dn, entry in found[:limit]:
            self.send(ber(0x64, ber(4, dn), ber(0x30, *(
                ber(0x30, ber(4, name.upper()), ber(0x31, *(ber(4, value) for value in values)))
                for name, values in entry.items() if name.lower() in names))))
        if is_subtree:
            self.send(ber(0x73, ber(4, f"{self.directory.referral}/DC=ForestDnsZones,{BASE}")))
        result(4 if len(found) > limit else 0)(self)

    def passes(self, entry: Entry, tag: int, content: bytes) -> bool:
        def values(name: bytes) -> list[str]:
            return [str(value) for key in entry if key.lower() == name.decode().lower() for value in entry[key]]
        if tag == 0x87:
            return bool(values(content))
        parts = elements(content)
        if tag in (0xa0, 0xa1):
            return (all if tag == 0xa0 else any)(self.passes(entry, *part) for part in parts)
        if tag == 0xa2:
            return not self.passes(entry, *parts[0])
        if tag == 0xa3:
            return parts[1][1].decode().lower() in [value.lower() for value in values(parts[0][1])]
        assert tag == 0xa9 and parts[0][1] == IN_CHAIN
        return any(dn.lower() == parts[2][1].decode().lower()
                   or self.passes(self.directory.entries.get(dn, {}), tag, content) for dn in values(parts[1][1]))


class MockDirectory:
    """`script` replaces responses. Its key is a step, or a step and a login. The steps are "service bind", "search",
    "bind", "second service bind", "group" and "nested groups"."""

    def __init__(self, host: str = "127.0.0.1") -> None:
        self.entries: dict[str, Entry] = {ADMINS: {"member": []}}
        self.passwords = {SEARCHER: SEARCHER_PASSWORD}
        self.script: dict[str | tuple[str, str], Response] = {}
        self.binds: list[str] = []  # their DNs
        self.listener = socket.create_server((host, 0))
        self.address = f"{host}:{self.listener.getsockname()[1]}"
        self.url = self.referral = "ldap://" + self.address
        self.is_closing = False
        self.thread = threading.Thread(target=self.accept)
        self.thread.start()

    def add_user(self, login: str, name: str = "") -> str:
        """The password is "secret". Returns the DN."""
        dn = f"CN={name or login},OU=Staff,{BASE}"
        guid = b"\0\xff" + len(self.entries).to_bytes(14, "big")
        self.entries[dn] = {"sAMAccountName": [login], "objectGUID": [guid]}
        self.passwords[dn] = "secret"
        return dn

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while (connection := self.listener.accept()[0]) and not self.is_closing:
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=Peer(self, connection).serve, daemon=True).start()

    def close(self) -> None:
        self.is_closing = True
        with socket.create_connection(self.listener.getsockname()):  # wakes the thread, also in the simulation
            self.thread.join()
        self.listener.close()
