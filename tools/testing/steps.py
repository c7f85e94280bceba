"""What tools/check, tools/test and tools/soak run: each suite of tests, on which build, and how much of the machine it
takes (measured: tests/README.md). Whoever adds a suite adds it here, or tools/test says so."""
import glob
import os
import random
import sys

from testing.runner import ALONE, CORES, Step

SEED = random.randrange(1 << 30)
# Floods that need no time-out to end; the others are for tools/soak.
FLOOD_BUSY = "Flood.test_idle Flood.test_heads Flood.test_pipelining Flood.test_bodies"
# Time-outs are stretched for sanitizers, and since suites run beside each other.
SLOW = {"release": 1.5, "asan": 4, "tsan": 5}
PYTHON = "/usr/bin/python3"  # Debian's, which finds the modules that tools/deps installs
BUILD = {"release": "build", "asan": "build-asan", "fuzz": "build-fuzz", "tsan": "build-tsan"}
RELEASE = ("belfry", "belfry_waits", "belfry_next", "group_sim", "power_shim", "wall_shim", "bench_live_client")


def e2e(variant, suite, cores, seconds, part="", **env):
    """A suite of tests/e2e, or one class of it."""
    name = " ".join(["e2e", variant, suite, part]).strip()
    built = "build %s" % variant
    slow = 1 if cores == ALONE and variant == "release" else SLOW[variant]
    return Step(name, [PYTHON, "tests/e2e/%s_test.py" % suite] + part.split(), cores, (built,), seconds,
                BELFRY=os.path.abspath(BUILD[variant] + "/belfry"), BELFRY_SLOW=slow, **env)


def bench(name, cores, seconds, **env):
    """A load of bench/. It fails if a request does; its figures are not judged."""
    return Step("bench " + name, [PYTHON, "bench/" + name], cores, ("build release",), seconds,
                BELFRY=os.path.abspath(BUILD["release"] + "/belfry"), BELFRY_SLOW=SLOW["release"], **env)


def live(cores, seconds, **env):
    """Many sockets that listen to channels, while a node is killed: each message must come to each of them once, in order."""
    return bench("live", cores, seconds, KILL=1, **env)


def build(variant, seconds, *targets):
    folder = BUILD[variant]
    command = "cmake --preset %s >/dev/null && cmake --build %s -j %d%s" % (
        variant, folder, CORES, " --target " + " ".join(targets) if targets else "")
    # CCACHE_DEPEND: for a file that it does not know, ccache does not run the preprocessor first, which is a sixth of the build
    return Step("build %s" % variant, ["sh", "-c", command], CORES * 0.75, (), seconds, CMAKE_GENERATOR="Ninja",
                CMAKE_C_COMPILER_LAUNCHER="ccache", CCACHE_BASEDIR=os.getcwd(), CCACHE_DEPEND=1)


def rules():
    return [Step("format", ["sh", "-c", "git ls-files '*.c' '*.h' | xargs clang-format --dry-run --Werror"], 1, (), 8),
            Step("rules", ["python3", "tools/rules"], 1, (), 1)]


def units(variant="asan", seconds=40, **env):
    return Step("unit tests", ["ctest", "--test-dir", BUILD[variant], "--output-on-failure", "-j%d" % CORES], CORES * 0.75,
                ("build " + variant,), seconds, **env)


def check():
    """Daily: the rules, all unit tests, and a short round of the suites that find most."""
    return [*rules(), build("asan", 100), units(),
            *[e2e("asan", suite, 0.4, 10) for suite in ("api", "actors", "storage", "feed", "remindme", "caching", "queue")],
            e2e("asan", "tasks", 0.4, 15), e2e("asan", "reminders", 0.3, 40), e2e("asan", "kill", 0.2, 40, ROUNDS=3),
            e2e("asan", "http", 0.2, 40), e2e("asan", "cluster", 0.7, 30, "Together", PAIRS=300)]


def test():
    """Every suite at least once: under ASan and UBSan, or with the release build what kills, fills disks, cuts the power, runs
    other programs, or compares speeds."""
    steps = [
        *rules(), build("release", 60, *RELEASE),
        build("asan", 90, "all", "fuzz"),
        units(RUNS=0.4), Step("fuzz", ["tests/fuzz/run", "0"], 1.5, ("build asan",), 8),
        Step("simulator", ["build/group_sim", "--seed", str(SEED), "--runs", "500"], 0.8, ("build release",), 10),

        *[e2e("asan", suite, 0.2, 10) for suite in ("api", "accounts", "storage", "feed", "remindme", "caching", "spaces", "search")],
        e2e("asan", "messages", 0.2, 20), e2e("asan", "notices", 0.2, 10), e2e("asan", "tenants", 0.2, 10), e2e("asan", "files", 0.25, 20), e2e("asan", "people", 0.25, 10), e2e("asan", "presence", 0.1, 60), e2e("asan", "minitwit", 0.25, 25),
        e2e("asan", "beep", 0.3, 30), e2e("asan", "http", 0.08, 70), e2e("asan", "tasks", 0.1, 30), e2e("asan", "queue", 0.1, 30),
        e2e("asan", "scripts", 0.3, 10), e2e("asan", "chat", 0.3, 8), e2e("asan", "import", 0.5, 12),
        e2e("asan", "actors", 0.3, 15), e2e("asan", "backup", 0.4, 25), e2e("asan", "waits", 0.15, 50),
        e2e("asan", "reminders", 0.1, 70), e2e("asan", "events", 0.2, 60, CUTS=15), e2e("asan", "kill", 0.15, 45, ROUNDS=4),
        e2e("asan", "ws", 0.1, 30), e2e("asan", "cluster", 0.3, 70, ROUNDS=1, PAIRS=300), e2e("asan", "upgrade", 0.2, 25),
        e2e("asan", "tls", 0.3, 8), e2e("asan", "names", 0.3, 6), e2e("asan", "mail", 0.1, 30), e2e("asan", "command", 0.5, 10),
        e2e("asan", "second_factor", 0.3, 15), e2e("asan", "identity", 0.4, 10), e2e("release", "second_factor", 0.2, 2, "Clocks"),
        e2e("asan", "logs", 0.3, 20),
        e2e("asan", "limits", 0.2, 15), e2e("asan", "bounds", 0.3, 15), e2e("asan", "webhooks", 0.15, 40),

        e2e("release", "s3", 0.4, 15), e2e("release", "metrics", 0.2, 10), e2e("release", "slow", 0.05, 30),
        e2e("release", "beanstalkd", 0.25, 130), e2e("release", "damage", 0.3, 85, ROUNDS=4), e2e("release", "disk", 0.2, 75),
        e2e("release", "clocks", 0.3, 55, SECONDS=5), e2e("release", "heal", 0.2, 90), e2e("release", "power", 0.5, 25, IMAGES=60),
        e2e("release", "queue_cluster", 0.45, 100, SECONDS=3), e2e("release", "browser", 0.3, 40), e2e("release", "console", 0.3, 70),
        e2e("release", "console_operator", 0.3, 15), e2e("release", "views", 0.4, 60),
        e2e("release", "package", 0.7, 8), e2e("release", "openapi", 1, 10), e2e("release", "guide", 0.3, 10),
        e2e("release", "waits", 0.2, 20, "Waits.test_cluster"), e2e("release", "forming", 0.12, 60),
        e2e("release", "drill", 0.2, 25), live(0.3, 10, SOCKETS=600, READERS=50, RATE=50, SECONDS=4),
        e2e("release", "halt", 0.2, 15), e2e("release", "balance", 0.3, 20, "Kills Overload Alone"),
        e2e("release", "balance", ALONE, 30, "RoundRobin WeightedResponseTime", SECONDS_EACH=2),
        e2e("release", "flood", ALONE, 50, FLOOD_BUSY, SECONDS=2, CONNECTIONS=8000)]
    for step in steps:  # each start of a node fills two files of its log with zeros; tools/soak leaves them their usual size
        step.env.update({"BELFRY_LOG_SEGMENT_MIB": "4"} if "BELFRY" in step.env else {})
    started = " ".join(step.line() for step in [*steps, *soak(60)])
    forgotten = [path for path in sorted(glob.glob("tests/e2e/*_test.py")) if path not in started]
    if forgotten:
        sys.exit("tools/testing/steps.py starts these nowhere: " + " ".join(forgotten))
    return steps


def threads():
    """The suites in which threads meet, once more under TSan."""
    return [
        build("tsan", 70, "belfry", "belfry_waits"),
        e2e("tsan", "limits", 0.3, 15, "Rates Guessing"),
        *[e2e("tsan", suite, 0.2, 40) for suite in ("queue", "tasks")], e2e("tsan", "api", 0.25, 20), e2e("tsan", "remindme", 0.3, 10),
        e2e("tsan", "actors", 0.4, 20), e2e("tsan", "backup", 0.8, 55), e2e("tsan", "http", 0.12, 85),
        e2e("tsan", "waits", 0.2, 60), e2e("tsan", "reminders", 0.4, 90), e2e("tsan", "events", 0.4, 90),
        e2e("tsan", "ws", 0.1, 30, "Sockets Stops"), e2e("tsan", "webhooks", 0.2, 45, "Delivery Events Tls Failures"),
        e2e("tsan", "kill", 0.3, 60, ROUNDS=4), e2e("tsan", "beanstalkd", 0.3, 30,
            "SameWords.test_one_node_says_the_same Failover", ROUNDS=1),
        e2e("tsan", "beanstalkd", ALONE, 40, "ThreeNodes")]


def soak(minutes):
    """A longer look from new seeds: loads that grow with the minutes, and what tools/test leaves out for its length."""
    def times(a_minute):
        return max(1, round(a_minute * minutes))
    models = "for i in $(seq %d); do SEED=$((%d + i)) build-fuzz/actors_queue_queue_test || exit 1; done" % (times(0.4), SEED)
    return [build("release", 35, *RELEASE, "benches"), build("fuzz", 90, "all", "fuzz"),
            e2e("release", "power", 1.2, times(7), IMAGES=times(50)), e2e("release", "kill", 0.3, 25 + times(4), ROUNDS=times(2.5)),
            e2e("release", "events", 0.4, times(4), CUTS=times(10)),
            e2e("release", "cluster", 0.8, times(6), ROUNDS=times(0.5), PAIRS=times(1500)),
            e2e("release", "minitwit", 1, times(3), "Load", USERS=200, ACTIONS=25000),
            e2e("release", "messages", 0.3, 30, "ThreeNodes", CUTS=100), e2e("release", "console_calls", 1.5, 60),
            live(1, 30 + times(3), SOCKETS=5000, RATE=100, SECONDS=times(3)), bench("search", 0.8, 10 + times(0.5), MESSAGES=times(2500), QUESTIONS=30),
            bench("beep", 0.8, 10, PEOPLE=1000, RATE=100, SECONDS=5), bench("scripts", 0.8, 10, PEOPLE=200, RATE=100, SECONDS=2, ROUNDS=1),
            bench("messaging", ALONE, 30, POSTS=20000, WALLS=600, FOLLOWS=400, ROUNDS=1, SECONDS_EACH=1),
            e2e("release", "queue_cluster", 0.7, times(8), SECONDS=times(4)), e2e("release", "damage", 0.5, times(4), ROUNDS=times(5)),
            *([e2e("release", "mishaps", 0.6, 130, SEED=SEED, STEPS=100, SECONDS=120), e2e("release", "install", 0.8, 80)] if minutes >= 60 else []),
            *[e2e("release", suite, 0.3, 30) for suite in ("api", "http", "waits", "queue", "tasks", "reminders", "feed")],
            *threads(), e2e("release", "flood", ALONE, 220), e2e("release", "balance", ALONE, 80),
            Step("simulator", ["build/group_sim", "--seed", str(SEED), "--runs", str(times(1000))], 0.9, ("build release",), times(8)),
            units("fuzz", times(10), RUNS=min(4, times(0.2))), Step("queue model", ["sh", "-c", models], 1, ("build fuzz",), times(12)),
            Step("fuzz", ["tests/fuzz/run", str(times(1.5))], CORES * 0.9, ("build fuzz",), times(14))]
