"""A TCP relay on loopback between a browser and a node, which can be slow, down or frozen."""
import contextlib
import queue
import socket
import threading
import time

# What Chromium logs while a link is cut. The last is for the service worker, which it fetches seconds after a page.
CUT_ERRORS = "net::ERR_|WebSocket connection|unknown error occurred when fetching the script"


class SlowLink:
    """Listens at `port`, and relays to the port `target`, which may be set later. latency_s is that of a round trip."""

    def __init__(self, latency_s: float = 0) -> None:
        self.target, self.latency_s, self.is_down = 0, latency_s, False
        self.flowing = threading.Event()
        self.flowing.set()
        self.sockets: set[socket.socket] = set()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.origin = f"http://127.0.0.1:{self.port}"
        threading.Thread(target=self._accept, daemon=True).start()

    def cut(self) -> None:
        """Ends all connections, and new ones at once."""
        self.is_down = True
        for one in list(self.sockets):
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)

    def freeze(self) -> None:
        """Accepts connections and bytes, but holds them back, like a stopped process."""
        self.flowing.clear()

    def mend(self) -> None:
        self.is_down = False
        self.flowing.set()

    def close(self) -> None:
        self.cut()
        self.flowing.set()
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._relay, args=(self.listener.accept()[0],), daemon=True).start()

    def _relay(self, client: socket.socket) -> None:
        with client, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.target)) as server:
            self.sockets.update((client, server))
            if not self.is_down:
                back = threading.Thread(target=self._copy, args=(server, client), daemon=True)
                back.start()
                self._copy(client, server)
                back.join()
            self.sockets.difference_update((client, server))

    def _copy(self, source: socket.socket, sink: socket.socket) -> None:
        chunks: queue.Queue[tuple[float, bytes]] = queue.Queue()
        writer = threading.Thread(target=self._deliver, args=(chunks, sink), daemon=True)
        writer.start()
        with contextlib.suppress(OSError):
            while chunk := source.recv(1 << 16):
                chunks.put((time.monotonic() + self.latency_s / 2, chunk))
        chunks.put((0, b""))
        writer.join()

    def _deliver(self, chunks: "queue.Queue[tuple[float, bytes]]", sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                due, chunk = chunks.get()
                time.sleep(max(0, due - time.monotonic()))
                self.flowing.wait()
                if not chunk:
                    return sink.shutdown(socket.SHUT_RDWR)
                sink.sendall(chunk)
