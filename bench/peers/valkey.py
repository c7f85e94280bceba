"""One Valkey that syncs before it responds."""
from core import programs
from core.peers import Peer
from core.requests import NUMBER, VALUE, Request, fill
from core.servers import Store


class Valkey(Peer, Store):
    name, program, package, protocol = "Valkey", "valkey-server", "valkey-server", "resp"

    @classmethod
    def setup(cls) -> list[str]:
        return ["RESP", "`appendfsync always`, no replica", ""]

    def command(self, i: int) -> list[str]:
        return [self.path(), "--bind", "127.0.0.1", "--port", str(self.ports[i]), "--dir", str(self.dir),
                "--save", "", "--appendonly", "yes", "--appendfsync", "always"]

    def writes(self) -> list[Request]:
        words = "".join(f"${len(fill(word.encode()))}\r\n{word}\r\n" for word in ("SET", NUMBER, VALUE))
        return [Request("SET", "", body=f"*3\r\n{words}".encode())]

    def stored_writes(self) -> int:
        return int(programs.run(self.path("valkey-cli"), "-p", str(self.ports[0]), "DBSIZE"))
