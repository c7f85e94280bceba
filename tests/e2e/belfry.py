"""What the end-to-end tests share: a node in a temporary directory on a free port, and a client.

The client holds every answer against the node's own description (openapi.py). A test file runs alone: BELFRY=path/to/belfry python3 tests/e2e/api_test.py
"""
import contextlib
import glob
import http.client
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import warnings

import openapi

BINARY = os.environ.get("BELFRY", "build/belfry")
SLOW = float(os.environ.get("BELFRY_SLOW", "1"))  # time-outs are stretched by this: for sanitizers, and beside other work
SANITIZER = {"build-asan": "asan", "build-tsan": "tsan"}.get(os.path.basename(os.path.dirname(os.path.abspath(BINARY))))
os.environ.setdefault("BELFRY_WORKERS", "2")  # also where a node would have one alone: threads that meet are to be tested
os.environ.setdefault("BELFRY_LIMITS", "off")  # tests send more than people do; limits_test.py is about them
CHEAP = ["--argon2-memory-kib", "8", "--argon2-passes", "1"]


class Node:
    """A node of its own; start, kill and stop it at will, the data stays until close()."""

    def __init__(self, *flags):
        self.dir = tempfile.mkdtemp(prefix="belfry-")
        self.data = os.path.join(self.dir, "data")
        self.flags = list(flags)
        self.listen = "127.0.0.1:0"
        self.peer_listen = "127.0.0.1:0"
        self.prefix = []  # a command that runs the binary
        self.process = None
        self.port = None

    def launch(self, *flags):
        """Starts it without waiting; gives the place in its log from which this run writes."""
        self.log = open(os.path.join(self.dir, "log"), "ab")
        at = self.log.tell()
        self.process = subprocess.Popen(
            [*self.prefix, BINARY, "serve", "--data", self.data, "--listen", self.listen, "--peer-listen", self.peer_listen, *CHEAP, *self.flags, *flags],
            stderr=self.log, stdout=self.log)
        return at

    def start(self, *flags, timeout=30):
        return self.wait_until_ready(self.launch(*flags), timeout)

    def wait_until_ready(self, at, timeout):
        """at: what launch() gave."""
        until = time.monotonic() + timeout * SLOW
        while time.monotonic() < until:
            text = self.log_text()[at:]
            ready = re.search(r'"msg":"ready","detail":"HTTP on port (\d+)', text)
            if ready:
                self.port = int(ready.group(1))
                return self
            if self.process.poll() is not None:
                raise AssertionError("the node did not start:\n" + self.log_text()[at:][-3000:])  # it may have said why since
            time.sleep(0.005)
        raise AssertionError("the node did not become ready:\n" + self.log_text()[at:][-3000:])

    def log_text(self):
        with open(os.path.join(self.dir, "log"), "rb") as f:
            return f.read().decode("utf-8", "replace")

    def runners(self):
        """The processes `belfry scripts` that it has at present."""
        found = []
        for path in glob.glob("/proc/%d/task/*/children" % self.process.pid):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(path) as children:  # the thread, or the child, has ended
                for pid in children.read().split():
                    with open("/proc/%s/cmdline" % pid) as f:
                        found += [int(pid)] if f.read() == "belfry\0scripts\0" else []
        return found

    def halt(self):
        """It stands still from now on, until go_on()."""
        halt(self.process.pid)

    def go_on(self):
        self.process.send_signal(signal.SIGCONT)

    def kill(self):
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()

    def crash(self):
        """As if the operating system went down: the next start takes the state back to its durable point."""
        self.kill()
        with open(self.data + "/running", "r+b") as f:
            f.write(b"00000000")  # another boot

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        code = self.process.wait(timeout=60 * SLOW)
        if code != 0:
            raise AssertionError("exit status %d\n%s" % (code, self.log_text()[-3000:]))

    def close(self):
        if self.process and self.process.poll() is None:
            self.stop()
        if self.process:
            self.log.close()
        shutil.rmtree(self.dir, ignore_errors=True)

    def client(self, token=None):
        return Client(self.port, token)

    def signup(self, name, password="correct horse"):
        answer = self.client().post("/v1/auth/signup", {"username": name, "email": "".join(c if c.isalnum() or c in ".-" else "=%x" % ord(c) for c in name) + "@example.org", "password": password})
        if answer.status != 201:
            raise AssertionError("signup: %d %s" % (answer.status, answer.text))
        client = self.client(answer.json["access_token"])
        client.refresh_token = answer.json["refresh_token"]
        client.user = answer.json["user"]
        return client


def fill_log(client, messages, body="x"):
    """Makes the topic t, and publishes so many messages there, 500 at a time."""
    answers = [client.put("/v1/topics/t", {})]
    answers += [client.post("/v1/topics/t/messages", {"messages": [{"body": body}] * 500}) for _ in range(messages // 500)]
    for answer in answers:
        if answer.status != 201:
            raise AssertionError("fill_log: %d %s" % (answer.status, answer.text))


class Answer:
    def __init__(self, status, headers, body):
        self.status, self.headers, self.body = status, headers, body
        self.text = body.decode("utf-8", "replace")

    @property
    def json(self):
        return json.loads(self.text)

    @property
    def code(self):
        return self.json["code"]


class Client:
    """One kept-alive connection; opened again when the node closed it."""

    def __init__(self, port, token=None):
        self.port, self.token = port, token
        self.connection = None

    def request(self, method, path, body=None, headers=None, raw=False):
        headers = dict(headers or {})
        if self.token:
            headers.setdefault("Authorization", "Bearer " + self.token)
        if body is not None and not raw:
            body = json.dumps(body)
            headers.setdefault("Content-Type", "application/json")
        if self.connection is None:
            self.connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30 * SLOW)
        try:
            self.connection.request(method, path, body, headers)
            response = self.connection.getresponse()
            answer = Answer(response.status, response.headers, response.read())
        except Exception:
            self.connection.close()
            self.connection = None
            raise
        if response.will_close:
            self.connection.close()
            self.connection = None
        sent = body.encode() if isinstance(body, str) else body
        openapi.check(BINARY, method, path, headers, sent, answer.status, answer.headers, answer.body)
        return answer

    def get(self, path, **kw):
        return self.request("GET", path, **kw)

    def post(self, path, body=None, **kw):
        return self.request("POST", path, body, **kw)

    def put(self, path, body=None, **kw):
        return self.request("PUT", path, body, **kw)

    def patch(self, path, body=None, **kw):
        return self.request("PATCH", path, body, **kw)

    def delete(self, path, **kw):
        return self.request("DELETE", path, **kw)

    def close(self):
        if self.connection:
            self.connection.close()
            self.connection = None


def raw(port, data, parts=None, wait=True):
    """Sends bytes as they are and returns all that comes until the node closes or goes silent."""
    with socket.create_connection(("127.0.0.1", port), timeout=5 * SLOW) as s:
        try:
            for part in parts or [data]:
                s.sendall(part)
                if parts:
                    time.sleep(0.002)
        except (BrokenPipeError, ConnectionResetError):
            pass  # the node has heard enough
        s.settimeout(0.5 * SLOW if wait else 0.05)
        out = b""
        try:
            while True:
                got = s.recv(65536)
                if not got:
                    return out, True
                out += got
        except socket.timeout:
            return out, False
        except ConnectionResetError:
            return out, True


def wait_until(what, condition, timeout=20):
    until = time.monotonic() + timeout * SLOW
    while not condition():
        if time.monotonic() > until:
            raise AssertionError("waited in vain: " + what)
        time.sleep(0.01)


def in_time(seconds, attempt):
    """For what holds only for a short while: repeats an attempt until one took less than that, and gives what this one gave. The machine
    may have stood still during the others, so they prove nothing."""
    results = []

    def was_quick():
        began = time.monotonic()
        results.append(attempt())
        return time.monotonic() - began < seconds
    wait_until("an attempt that takes less than %g s" % seconds, was_quick)
    return results[-1]


def halt(*pids):
    """SIGSTOP, and waits until no thread of these processes runs: on a busy machine they go on for a while after the signal was sent."""
    def runs(path):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(path) as stat:  # the thread has ended
            return stat.read().rpartition(") ")[2][0] not in "TZX"
        return False
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    wait_until("all threads are stopped", lambda: not any(runs(path) for pid in pids for path in glob.glob("/proc/%d/task/*/stat" % pid)))


class NodeTest(unittest.TestCase):
    """A node for all tests of the class."""
    flags = ()
    maxDiff = 2000

    @classmethod
    def setUpClass(cls):
        cls.node = Node(*cls.flags).start()

    @classmethod
    def tearDownClass(cls):
        cls.node.close()

    def expect(self, answer, status, code=None):
        self.assertEqual(answer.status, status, answer.text)
        if code:
            self.assertEqual(answer.headers["Content-Type"], "application/problem+json")
            problem = answer.json
            self.assertEqual(problem["code"], code, answer.text)
            self.assertEqual(problem["status"], status)
            self.assertEqual(problem["request_id"], answer.headers["X-Request-Id"])
        return answer


class Timed(unittest.TextTestResult):
    """Reports a failure at once, as the suite may be killed before its end; and at the end which tests took longest."""
    seconds, reported = {}, {"ERROR": 0, "FAIL": 0}

    def report(self):
        for word, found in (("ERROR", self.errors), ("FAIL", self.failures)):
            if found[self.reported[word]:]:
                self.stream.writeln()
                self.printErrorList(word, found[self.reported[word]:])
                self.stream.writeln("(end of the report)")  # for tools/testing/runner.py
                self.reported[word] = len(found)

    def startTest(self, test):
        self.began = time.monotonic()
        super().startTest(test)

    def stopTest(self, test):
        super().stopTest(test)
        self.seconds[test.id().removeprefix("__main__.")] = time.monotonic() - self.began
        self.report()

    def printErrors(self):
        self.report()
        self.stream.writeln()
        for name in sorted(self.seconds, key=self.seconds.get, reverse=True)[:5]:
            if self.seconds[name] >= 2:
                self.stream.writeln("%5.1f s  %s" % (self.seconds[name], name))


def main():
    warnings.simplefilter("ignore", ResourceWarning)  # clients are closed by going out of use
    unittest.main(verbosity=1, warnings="ignore", testRunner=unittest.TextTestRunner(resultclass=Timed, warnings="ignore"))
