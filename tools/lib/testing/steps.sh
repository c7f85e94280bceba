# shellcheck shell=bash
# What tools/test and tools/soak share: builds, pytest sessions, and one summary. Source it in the root.

CORES=$(env -u OMP_NUM_THREADS -u OMP_THREAD_LIMIT nproc)
LOGS=$(mktemp -d /tmp/belfry-test-XXXXXX)
touch "$LOGS"/{passed,failed,counts,scratch}
export LC_ALL=C.UTF-8 # times are read and printed with a decimal point
export BELFRY_FAILURE_LOGS=$LOGS/nodes
declare -A FOLDERS=([release]=build [asan]=build-asan [tsan]=build-tsan)
PLUGINS=(-p xdist.plugin -p pytest_timeout)
PYTEST=(/usr/bin/python3 -m pytest "${PLUGINS[@]}")
BEFORE_SUMMARY=() # a command that finish runs while the logs exist
NAME_PATTERN= # for pytest's -k
export PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 # whatever else is installed must not change a run

# Background steps ignore SIGINT, so pass it on.
stop_tree() {
    local child children
    children=$(pgrep -P "$1") || true
    [ "$1" -eq $$ ] || kill -KILL "$1" 2>/dev/null || true
    for child in $children; do stop_tree "$child"; done
}
trap 'stop_tree $$; remove_scratch; exit 130' INT TERM HUP

# Ends the nodes that tests have left in the folders that $LOGS/scratch lists, and deletes these.
remove_scratch() {
    local folder
    while read -r folder; do
        pkill -KILL -f -- "$folder/" || true
        chmod -R u+rwX "$folder" 2>/dev/null || true
        rm -rf "$folder" || true
    done <"$LOGS/scratch"
}

# show_progress NAME LOG: until its input ends, prints how far make, ninja, ctest or pytest has come.
show_progress() {
    local began=$SECONDS progress
    while read -r -t 30 || [ $? -gt 128 ]; do
        progress=$(sed -nE 's,^\[([0-9]+/[0-9]+)\].*|.*\[ *([0-9]+%)\].*|^ *([0-9]+/[0-9]+) Test .*,\1\2\3,p' "$2" | tail -n 1)
        printf '   ... %5d s  %s%s\n' $((SECONDS - began)) "$1" "${progress:+: $progress}"
    done
}

# count_tests LOG: prints how many tests of pytest, or programs of ctest, have passed and how many have failed.
count_tests() {
    awk '/^[0-9]+% tests passed, / { passed = $NF - $4; failed = $4 }
        /^=+ .*[0-9] (passed|failed|error).* in [0-9.]+s/ {
            passed = failed = 0
            for (i = 2; i <= NF; i++) { if ($i ~ /^passed/) passed = $(i - 1); if ($i ~ /^(failed|error)/) failed += $(i - 1) }
        }
        END { if (passed + failed) printf "%d passed, %d failed\n", passed, failed }' "$1"
}

# step NAME COMMAND...: prints the outcome, wall time and CPU time; after a failure also the output and the command.
step() {
    local name=$1 log=$LOGS/${1// /-}.txt TIMEFORMAT='%R %U %S' outcome=passed wall user system counts running
    shift
    printf '   ... %5d s  %s\n' 0 "$name"
    exec {running}> >(show_progress "$name" "$log")
    # In a subshell, or the time would include each background step that ends meanwhile.
    (time TEST_TIMES_LOG=${log%.txt}.times "$@" </dev/null >"$log" 2>&1) 2>"$log.time" {running}>&- || outcome=failed
    exec {running}>&-
    read -r wall user system < <(tail -n 1 "$log.time")
    echo "$name" >>"$LOGS/$outcome"
    counts=$(count_tests "$log" | tee -a "$LOGS/counts")
    printf '%s %5.0f s, %4.0f s of CPU  %s%s\n' "$outcome" "$wall" "$(awk "BEGIN { print $user + $system }")" "$name" \
        "${counts:+: $counts}"
    if [ $outcome = failed ]; then
        tail -n 150 "$log" | cut -c1-400 | sed 's/^/    /'
        echo "    command: $*"
        echo "    output: $log"
    fi
}

# build PRESET TARGET...: the release build keeps its flags, so nothing that tools/up has built is compiled again.
build() {
    local folder=build-$1 options=(--preset "$1")
    [ "$1" != release ] || folder=build options=(-S . -B build -DBUILD_TESTING=ON)
    if command -v ninja >/dev/null; then export CMAKE_GENERATOR=${CMAKE_GENERATOR:-Ninja}; fi # as in tools/up
    cmake "${options[@]}" >/dev/null && cmake --build "$folder" -j "$CORES" --target "${@:2}"
}

# The same, and a new build directory uses ccache.
cached_build() {
    # CCACHE_DEPEND: on a miss ccache does not run the preprocessor first, which would be a sixth of the build.
    CMAKE_C_COMPILER_LAUNCHER=ccache CCACHE_BASEDIR=$PWD CCACHE_DEPEND=1 build "$@"
}

# select_tests MARKERS [SUITE[::TEST]...]: sets SELECTION to pytest's arguments for these tests.
select_tests() {
    local suite
    SELECTION=(-m "$1" -k "$NAME_PATTERN")
    [ $# -gt 1 ] || SELECTION+=(tests/e2e)
    for suite in "${@:2}"; do
        SELECTION+=("$(echo tests/e2e/*/"${suite%%::*}"_test.py)${suite#"${suite%%::*}"}")
    done
}

# collect MARKERS [SUITE...]: finds errors in suites and markers, and compiles the suites once for all workers.
collect() {
    select_tests "$@"
    "${PYTEST[@]}" --collect-only -qq "${SELECTION[@]}" && return
    [ $? -ne 5 ] || echo "No test is selected by: ${SELECTION[*]@Q}"
    return 1
}

# e2e BUILD WORKERS MARKERS [SUITE...]: the end-to-end tests that the marker expression selects.
e2e() {
    # Timeouts are stretched for the sanitizers, and because suites run side by side.
    local -A slow=([release]=2 [asan]=4 [tsan]=5)
    select_tests "${@:3}"
    BELFRY=$PWD/${FOLDERS[$1]}/belfry BELFRY_SLOW=${BELFRY_SLOW:-${slow[$1]}} \
        "${PYTEST[@]}" --dist loadgroup --tx "$2*popen//python=tools/lib/testing/isolate" "${SELECTION[@]}"
}

# simulated BUILD MARKERS [SUITE...]: the same in virtual time, which needs no namespaces and no stretched timeouts.
simulated() {
    select_tests "${@:2}"
    tools/simulate --binary "${FOLDERS[$1]}/belfry" --pytest -p pytest_timeout "${SELECTION[@]}"
}

# Ends the run if a step has failed so far.
require_success() {
    [ ! -s "$LOGS/failed" ] || finish
}

# Prints the summary and exits. The logs stay only after a failure.
finish() {
    local passed failed counts
    wait
    remove_scratch
    "${BEFORE_SUMMARY[@]}"
    counts=$(awk '{ passed += $1; failed += $3 } END { if (NR) print passed " passed, " failed " failed" }' "$LOGS/counts")
    passed=$(wc -l <"$LOGS/passed") failed=$(wc -l <"$LOGS/failed")
    times >"$LOGS/times"
    awk -v wall=$SECONDS -F '[ms ]+' '{ cpu += 60 * ($1 + $3) + $2 + $4 }
        END { printf "%d s, %.0f s of CPU\n", wall, cpu }' "$LOGS/times"
    if [ "$failed" -eq 0 ]; then
        rm -rf "$LOGS"
    else
        sed 's/^/failed: /' "$LOGS/failed"
        grep -hE '^(FAILED|ERROR) ' "$LOGS"/*.txt | cut -c1-600 || true
        echo "logs: $LOGS"
    fi
    echo "steps: $passed passed, $failed failed"
    [ -z "$counts" ] || echo "tests: $counts"
    exit $((failed > 0))
}
