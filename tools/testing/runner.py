"""Runs steps beside each other as far as the cores reach: what tools/check, tools/test and tools/soak have in common.

A step names the cores that it keeps busy, so that suites that mostly wait run beside those that compute. What a step
prints is kept in a file; the terminal gets a line for each step that ended, and the end of what a failed one said.
Which tests failed, and why, is said after that and again in the last lines of the run: CI shows only parts of the middle."""
import contextlib
import os
import re
import shlex
import signal
import subprocess
import tempfile
import threading
import time

CORES = os.cpu_count() or 1

MOST_FAILURES, MOST_LINES, WIDTH = 5, 12, 200  # of what is said about one step's failures


def in_brief(failure):
    """Of unittest's report of one failure, or of a bare traceback: the test's name, the last places, and the start of the message,
    whose rest may be pages of the nodes' logs."""
    lines = failure.splitlines()
    name = [line for line in lines[:1] if line.startswith(("FAIL: ", "ERROR: "))]
    traces = re.findall(r"^Traceback .*\n((?: .*\n)+)(.*\n?.*)", failure, re.M)
    if not traces:
        return lines[:3]
    places, message = traces[-1]  # those before it are its causes
    return name + re.findall(r"^  File .*", places, re.M)[-4:] + [line for line in message.splitlines() if line]


def failures_in(text):
    """A few lines that say what failed, from all that a step printed."""
    failures = [part.partition("(end of the report)")[0] for part in re.split(r"^={70}\n(?=FAIL: |ERROR: )", text, flags=re.M)[1:]]
    if not failures:  # no suite of Python's, or one that did not come to its end
        lines = re.findall(r"^.*(?:\[  FAILED  \]|\[  ERROR   \]|\[   LINE   \]|ERROR: |FAIL: |FAILED: |SUMMARY: |runtime error: |^killed: ).*", text, re.M)
        lines = lines[:MOST_LINES] + (in_brief(text[text.index("Traceback ("):]) if "Traceback (" in text else [])
    else:
        lines = [line for failure in failures[:MOST_FAILURES] for line in in_brief(failure)]
        lines += [failure.partition("\n")[0] for failure in failures[MOST_FAILURES:]] + re.findall(r"^killed: .*", text, re.M)
    return "".join("    %s\n" % line[:WIDTH] for line in lines)


class Step:
    """A command with what it needs.

    cores    those that it keeps busy, on the average; ALONE: nothing runs beside it
    after    names of steps that must have passed; if one failed, this step is left out and counts as failed
    seconds  about how long it takes: what leads to the most work begins first. After ten times that (a minute at least) it is killed"""

    def __init__(self, name, command, cores=1.0, after=(), seconds=10, **env):
        self.name, self.command, self.cores, self.after, self.seconds = name, command, cores, tuple(after), seconds
        self.env = {k: str(v) for k, v in env.items()}
        self.wall = self.cpu = 0.0
        self.status = None
        self.failures = ""

    def line(self):
        """What repeats it in a shell."""
        return " ".join([*("%s=%s" % pair for pair in self.env.items()), shlex.join(self.command)])


ALONE = float("inf")


class Runner:
    def __init__(self, steps):
        self.waiting = list(steps)
        self.running, self.ended, self.groups = {}, [], set()
        self.logs = tempfile.mkdtemp(prefix="belfry-test-")
        self.changed = threading.Condition()
        self.began = time.monotonic()

    def log_of(self, step):
        return os.path.join(self.logs, step.name.replace(" ", "-").replace("/", "-") + ".txt")

    # ---- one step, in a thread of its own ----

    def run_step(self, step):
        began = time.monotonic()
        with open(self.log_of(step), "wb") as log:
            process = subprocess.Popen(step.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                                       env={**os.environ, **step.env})
            self.groups.add(process.pid)
            timer = threading.Timer(max(60, 10 * step.seconds), self.kill, (process, log))
            timer.start()
            _, status, usage = os.wait4(process.pid, 0)
            timer.cancel()
            self.end(process.pid)
            self.groups.discard(process.pid)
        step.wall, step.cpu = time.monotonic() - began, usage.ru_utime + usage.ru_stime
        step.status = os.waitstatus_to_exitcode(status)
        with self.changed:
            del self.running[step.name]
            self.ended.append(step)
            self.report(step)
            self.changed.notify()

    def kill(self, process, log):
        log.write(b"\nkilled: it took ten times as long as usual\n")
        log.flush()
        self.end(process.pid)

    @staticmethod
    def end(group):
        """What a step started and left, too."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(group, signal.SIGKILL)

    def report(self, step):
        print("%-6s %6.1f s  cpu %6.1f s  %s" % ("ok" if step.status == 0 else "FAILED", step.wall, step.cpu, step.line()), flush=True)
        if step.status != 0:
            with open(self.log_of(step), errors="replace") as log:
                lines = log.readlines()
            step.failures = failures_in("".join(lines))
            print("".join("    " + line for line in lines[-60:]), "    all of it:", self.log_of(step))
            print(step.failures, end="", flush=True)

    # ---- all of them ----

    def remaining(self, step):
        """Seconds of the longest chain that begins with this step."""
        return step.seconds + max((self.remaining(s) for s in self.waiting if step.name in s.after), default=0)

    def choose(self):
        """The next step that may begin; None: wait for one to end. Steps whose conditions failed are left out."""
        passed = {step.name for step in self.ended if step.status == 0}
        failed = {step.name for step in self.ended if step.status != 0}
        for step in [s for s in self.waiting if failed & set(s.after)]:
            self.waiting.remove(step)
            step.status = -1
            self.ended.append(step)
            print("FAILED  not run, as %s failed: %s" % (" and ".join(failed & set(step.after)), step.line()), flush=True)
            return self.choose()
        busy = sum(step.cores for step in self.running.values())
        ready = [step for step in self.waiting if set(step.after) <= passed]
        ready.sort(key=lambda step: (step.cores == ALONE, -self.remaining(step)))
        fits = [step for step in ready if not self.running or busy + step.cores <= CORES]
        return fits[0] if fits else None

    def stop(self, *_):
        """^C, or SIGTERM: steps run in sessions of their own, where no terminal's signal comes."""
        for group in self.groups:
            self.end(group)
        os._exit(130)

    def run(self):
        """True: all have passed."""
        signal.signal(signal.SIGINT, self.stop)
        signal.signal(signal.SIGTERM, self.stop)
        with self.changed:
            while self.waiting or self.running:
                step = self.choose()
                if step is None:
                    self.changed.wait(1)  # and signals are looked at
                    continue
                self.waiting.remove(step)
                self.running[step.name] = step
                threading.Thread(target=self.run_step, args=(step,)).start()
        failed = [step for step in self.ended if step.status != 0]
        for step in failed:
            print("failed:", step.line())
            print(step.failures, end="")
        cpu = sum(step.cpu for step in self.ended)
        print("%.0f s, %.0f s of CPU" % (time.monotonic() - self.began, cpu))
        print("%d passed, %d failed" % (len(self.ended) - len(failed), len(failed)), flush=True)
        return not failed


