# shellcheck shell=bash
# tools/test SUITE...: builds what the named suites need, and runs each test the way that its tier would.

STRESS_RUNS=20 STRESS_LATE_WORK_MS=700 STRESS_COARSE_TIME_MS=10
E2E_SUITES=() UNIT_PROGRAMS=() SESSIONS=()
PORTABLE="not needs" SIMULATED=needs # the markers that select the tests of these sessions

# add_suite NAME[::TEST]: NAME is an end-to-end suite, a unit test program, or the path of either's source file.
add_suite() {
    local name=${1%%::*} selector=${1#"${1%%::*}"} suite program
    name=${name#"$PWD/"} name=${name#./}
    suite=${name##*/} suite=${suite%.py} suite=${suite%_test}
    program=${name%.c} program=${program//\//_}
    if [[ $suite =~ ^[a-z0-9_]+$ ]] && compgen -G "tests/e2e/*/${suite}_test.py" >/dev/null; then
        E2E_SUITES+=("$suite$selector")
    elif [ -z "$selector" ] &&
        find actors cluster node storage tests -name '*_test.c' | tr / _ | grep -Fx -- "$program.c" >/dev/null; then
        UNIT_PROGRAMS+=("$program")
    else
        return 1
    fi
}

# plan_sessions BUILD [stress]: sets SESSIONS to the kinds of pytest session that have a selected test. A test of the
# default tier runs in real time on the release build, and if it can, in virtual time under ASan and for --stress.
plan_sessions() {
    local -A sessions=(["default real"]=portable ["default simulated"]=portable ["full real"]=isolated
        ["full simulated"]=simulated)
    local kind
    if [ "$1" = asan ]; then
        sessions["default simulated"]=simulated PORTABLE="not simulated" SIMULATED=simulated
    elif [ -n "${2:-}" ]; then
        sessions["default simulated"]=$'portable\nsimulated' SIMULATED=simulated
    fi
    [ "${#E2E_SUITES[@]}" -gt 0 ] || return 0
    (clear_environment && step "e2e collection" collect "$SHORT" "${E2E_SUITES[@]}")
    require_success
    mapfile -t SESSIONS < <(sed -n 's/^kind: //p' "$LOGS/e2e-collection.txt" |
        while read -r kind; do echo "${sessions[$kind]}"; done | sort -u)
}

# build_suites BUILD
build_suites() {
    local targets=("${UNIT_PROGRAMS[@]}") release=()
    [ "${#SESSIONS[@]}" -eq 0 ] || release=("${DEFAULT_TARGETS[@]}")
    if [[ ${SESSIONS[*]} =~ isolated|simulated ]]; then release=("${FULL_TARGETS[@]}"); fi
    if [[ ${SESSIONS[*]} =~ isolated ]]; then
        tools/lib/testing/check-machine
        tools/deps --test
        prepare_full_tier
    elif [ "$1" = asan ]; then
        tools/deps --test
    fi
    if grep -qs '^left out: .* need the git history' "$LOGS/e2e-collection.txt"; then build_last_release; fi
    if [ "$1" = asan ]; then
        [ "${#SESSIONS[@]}" -eq 0 ] ||
            targets+=(belfry belfry_next belfry_replay belfry_waits power_shim wall_shim cut_shim)
        step "build asan" cached_build asan "${targets[@]}"
    else
        release+=("${targets[@]}")
    fi
    [ "${#release[@]}" -eq 0 ] || step build build release "${release[@]}"
    require_success
}

# run_suites BUILD LABEL
run_suites() {
    local session workers=$((${#E2E_SUITES[@]} < 2 * CORES ? ${#E2E_SUITES[@]} : 2 * CORES))
    if [ "${#UNIT_PROGRAMS[@]}" -gt 0 ]; then
        step "unit tests$2" unit_tests "${FOLDERS[$1]}" "$CORES" -C alone \
            -R "^($(IFS='|' && echo "${UNIT_PROGRAMS[*]}"))_alone\$"
    fi
    for session in "${SESSIONS[@]}"; do
        case $session in
        portable) SHORT="$PORTABLE and $SHORT" step "end-to-end tests$2" portable_e2e "$1" "$workers" "${E2E_SUITES[@]}" ;;
        isolated) step "e2e $1$2" e2e "$1" "$workers" "needs and not simulated and $SHORT" "${E2E_SUITES[@]}" ;;
        simulated) step "e2e simulated $1$2" simulated "$1" "$SIMULATED and $SHORT" "${E2E_SUITES[@]}" ;;
        esac
    done
}

# stress_suites BUILD: a test that depends on the machine's speed fails sooner beside busy loops, and one that depends
# on a simulation's schedule fails with another seed. In every second run background work starts late
# (tests/hooks/late_work.c), which fails a test that does not wait for it. In the others time moves in steps
# (tests/hooks/coarse_time.c), which fails a test that expects two requests to get different times.
stress_suites() {
    local run loops=() first_seed=${SEED:-1}
    if [ "${SESSIONS[*]}" != simulated ] || [ "${#UNIT_PROGRAMS[@]}" -gt 0 ]; then
        for _ in 1 2; do
            while kill -0 $$; do :; done 2>/dev/null &
            loops+=($!)
        done
    fi
    for run in $(seq $STRESS_RUNS); do
        export SEED=$((first_seed + run - 1))
        unset LATE_WORK_MS COARSE_TIME_MS
        if ((run % 2)); then
            export LATE_WORK_MS=$STRESS_LATE_WORK_MS
        else
            export COARSE_TIME_MS=$STRESS_COARSE_TIME_MS
        fi
        [ -s "$LOGS/failed" ] || run_suites "$1" ", run $run"
    done
    [ "${#loops[@]}" -eq 0 ] || kill "${loops[@]}"
}
