"""An HTTP server that receives webhooks, and their signature."""
import base64
import hashlib
import hmac
import http.server
import json
import ssl
import threading

LOOPBACK = ("--webhook-allow", "127.0.0.0/8")


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 256  # a webhook may open so many connections at once


class Receiver:
    """A server. `answer(message)` says what it does with each: a status, (status, headers), or None: it closes the connection.
    With `certificates` it speaks TLS, and their `ca` has signed for it."""

    def __init__(self, answer=lambda message: 204, certificates=None):
        self.requests, self.answer = [], answer
        self.lock, self.connections = threading.Lock(), set()
        receiver = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                with receiver.lock:
                    receiver.requests.append((self.path, self.headers, body))
                    receiver.connections.add(self.client_address)
                answer = receiver.answer(json.loads(body))
                if answer is None:
                    self.close_connection = True
                    return
                status, headers = answer if isinstance(answer, tuple) else (answer, {})
                self.send_response(status)
                for name, value in {"Content-Length": "0", **headers}.items():
                    self.send_header(name, value)
                self.end_headers()

            do_GET = do_POST

            def log_message(self, *_):
                pass

        self.server = Server(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        self.port = self.server.server_address[1]
        self.url = "%s://127.0.0.1:%d/hook" % ("https" if certificates else "http", self.port)
        if certificates:
            certificates.signed("receiver")
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificates.path("receiver.pem"), certificates.path("receiver.key"))
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def bodies(self):
        with self.lock:
            return [json.loads(body)["data"]["body"] for _, _, body in self.requests]


def signature(secret, headers, body):
    key = base64.b64decode(secret[len("whsec_"):])
    text = ("%s.%s." % (headers["webhook-id"], headers["webhook-timestamp"])).encode() + body
    return "v1," + base64.b64encode(hmac.new(key, text, hashlib.sha256).digest()).decode()
