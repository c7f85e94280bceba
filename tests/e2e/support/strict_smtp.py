"""An SMTP server for tests that refuses what a strictly configured Postfix refuses, with Postfix's replies."""
import base64
import contextlib
import email
import email.message
import email.policy
import hmac
import ipaddress
import re
import socket
import socketserver
import threading

HANG = "no reply"  # a scripted reply: silence until the client leaves
DROP = "disconnect"  # a scripted reply: the connection closes


def is_full_name(name: str) -> bool:
    literal = re.fullmatch(r"\[(?:IPv6:)?(.*)\]", name)
    if literal:
        with contextlib.suppress(ValueError):
            return (ipaddress.ip_address(literal[1]).version == 6) == name.startswith("[IPv6:")
        return False
    return re.fullmatch(r"([a-z0-9-]+\.)+[a-z][a-z0-9-]*", name, re.I) is not None


class Session(socketserver.StreamRequestHandler):
    server: "StrictSmtp"
    hello = recipient = last = ""
    utf8 = authenticated = False

    def handle(self) -> None:
        with contextlib.suppress(OSError):
            self.server.open_sockets.add(self.connection)
            self.server.closing.wait(self.server.greeting_delay_s)
            going = self.reply("GREETING", "220-mx.example ESMTP\r\n220 ready")
            while going and (line := self.rfile.readline()):
                self.server.commands.append(line.decode().rstrip())
                verb, _, argument = line.decode().rstrip().partition(" ")
                if not line.endswith(b"\r\n") or len(line) > 512:
                    going = self.reply("", "521 5.5.2 Error: bare <LF> received, or line too long")
                elif verb in ("EHLO", "AUTH", "MAIL", "RCPT", "DATA", "QUIT"):
                    going = getattr(self, verb.lower())(argument)
                else:
                    going = self.reply("", "502 5.5.2 Error: command not recognized")

    def reply(self, step: str, text: str) -> bool:
        """Sends the text, or what the test has scripted for this step. Returns whether the session goes on."""
        self.last = text = self.server.script.get((step, self.recipient)) or self.server.script.get(step) or text
        self.server.steps.append(step)
        if text == HANG:
            while self.rfile.readline():
                pass
        if text in (HANG, DROP):
            return False
        self.wfile.write(text.encode() + b"\r\n")
        return text[:3] not in ("221", "421", "521")

    def ehlo(self, name: str) -> bool:
        self.hello = name
        offers = ["mx.example", f"SIZE {self.server.size_max}", *self.server.extensions]
        return self.reply("EHLO", "".join(f"250-{offer}\r\n" for offer in offers) + "250 ENHANCEDSTATUSCODES")

    def challenge(self, text: bytes) -> str:
        self.wfile.write(b"334 " + base64.b64encode(text) + b"\r\n")
        return base64.b64decode(self.rfile.readline()).decode()

    def knows_password(self, mechanism: str) -> bool:
        user, password = self.server.login or ("", "")
        if mechanism == "CRAM-MD5":
            return self.challenge(b"<1@mx>") == f"{user} {hmac.new(password.encode(), b'<1@mx>', 'md5').hexdigest()}"
        return mechanism == "LOGIN" and (self.challenge(b"Username:"), self.challenge(b"Password:")) == (user, password)

    def auth(self, mechanism: str) -> bool:
        if self.knows_password(mechanism):
            self.authenticated = True
            return self.reply("AUTH", "235 2.7.0 Authentication successful")
        return self.reply("AUTH", "535 5.7.8 Error: authentication failed")

    def mail(self, argument: str) -> bool:
        sender, _, words = argument.removeprefix("FROM:<").partition(">")
        self.recipient, self.utf8 = "", "SMTPUTF8" in words.split()
        size = re.search(r" SIZE=(\d+)", words)
        if self.utf8 and "SMTPUTF8" not in self.server.extensions:
            return self.reply("", "555 5.5.4 Unsupported option: SMTPUTF8")
        if not sender.isascii() and not self.utf8:
            return self.reply("", "553 5.6.7 Must declare SMTPUTF8 to send unicode address")
        if size and int(size[1]) > self.server.size_max:
            return self.reply("", "552 5.3.4 Message size exceeds fixed limit")
        return self.reply("MAIL", "250 2.1.0 Ok")

    def rcpt(self, argument: str) -> bool:
        """As with smtpd_delay_reject, the checks of the client come only now."""
        self.recipient = argument.removeprefix("TO:<").removesuffix(">")
        if not is_full_name(self.hello):
            return self.reply("", f"504 5.5.2 <{self.hello}>: Helo command rejected: need fully-qualified hostname")
        if self.server.login and not self.authenticated:
            return self.reply("", f"554 5.7.1 <{self.recipient}>: Relay access denied")
        if not self.recipient.isascii() and not self.utf8:
            return self.reply("", "553 5.6.7 Must declare SMTPUTF8 to send unicode address")
        return self.reply("RCPT", "250 2.1.5 Ok")

    def data(self, _: str) -> bool:
        lines = []
        if not self.reply("DATA", "354 End data with <CR><LF>.<CR><LF>") or not self.last.startswith("354"):
            return self.last[0] in "45"
        while (line := self.rfile.readline()) != b".\r\n":
            if not line:
                return False
            lines.append(line.removeprefix(b"."))
        text = b"".join(lines)
        if any(not re.fullmatch(rb"[^\r\n\0]{0,998}\r\n", line) for line in lines):
            return self.reply("", "521 5.5.2 Error: bare <LF> received, or line too long")
        if not text.isascii() and not self.utf8:
            return self.reply("", "550 5.6.0 improper use of 8-bit data in message header")
        if len(text) > self.server.size_max:
            return self.reply("", "552 5.3.4 Error: message file too big")
        self.server.received.append((self.recipient, text))
        return self.reply("END", "250 2.0.0 Ok: queued")

    def quit(self, _: str) -> bool:
        return self.reply("QUIT", "221 2.0.0 Bye")


class StrictSmtp(socketserver.ThreadingTCPServer):
    """`script` replaces the replies to well-formed steps (GREETING, EHLO, MAIL, RCPT, DATA, END, QUIT). Its keys are a
    step, or a step and a recipient."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Session)
        self.port = self.server_address[1]
        self.script: dict[str | tuple[str, str], str] = {}
        self.extensions: list[str] = []
        self.login: tuple[str, str] | None = None
        self.size_max, self.greeting_delay_s = 10_240_000, 0
        self.commands: list[str] = []
        self.steps: list[str] = []
        self.received: list[tuple[str, bytes]] = []
        self.closing = threading.Event()
        self.open_sockets: set[socket.socket] = set()
        threading.Thread(target=self.serve_forever, args=(0.02,)).start()

    def handle_error(self, request: object, client_address: object) -> None:
        raise  # an exception in a thread fails the test

    def texts(self, recipient: str) -> list[bytes]:
        return [text for to, text in list(self.received) if to == recipient]

    def messages(self, recipient: str) -> list[email.message.Message]:
        return [email.message_from_string(text.decode(), policy=email.policy.default) for text in self.texts(recipient)]

    def close(self) -> None:
        self.closing.set()
        self.shutdown()
        for connection in list(self.open_sockets):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
        self.server_close()
