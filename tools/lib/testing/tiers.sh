# shellcheck shell=bash
# The two tiers of tools/test. Together they run each test once on each build that it is for.

SHORT="not soak and not speed"
DEFAULT_TARGETS=(belfry belfry_hooks belfry_next belfry_replay power_shim wall_shim cut_shim)
FULL_TARGETS=("${DEFAULT_TARGETS[@]}" belfry_waits simulation_shim bench_live_client)

# unit_tests FOLDER JOBS [OPTION of ctest]...
unit_tests() {
    env --default-signal RUNS=0.4 ctest --test-dir "$1" --timeout 600 --output-on-failure --no-tests=error -j "${@:2}"
}

# ---- the default tier ----

# portable_e2e BUILD WORKERS [SUITE...]: the tests without needs.
portable_e2e() {
    select_tests "not needs and $SHORT" "${@:3}"
    portable BELFRY="$PWD/${FOLDERS[$1]}/belfry" BELFRY_SLOW=4 "${PYTEST[@]}" --dist loadgroup -n "$2" "${SELECTION[@]}"
}

run_default_tier() {
    # The end-to-end tests wait much of the time, and the unit tests use what they leave.
    local workers=$((CORES < 2 ? 4 : 8))
    step "end-to-end tests" portable_e2e release "$workers" &
    step "build unit tests" cmake --build build -j "$CORES" --target unit_tests
    if grep -qx "build unit tests" "$LOGS/passed"; then
        step "unit tests" unit_tests build "$CORES"
    fi
    wait
}

print_left_out() {
    echo
    echo "Left out: the linters, the sanitizers, and these tests. tools/test --full runs them."
    sed -n 's/^left out: //p' "$LOGS/e2e-collection.txt"
    echo
}

# ---- the full tier ----

build_last_release() {
    tools/release-binary "$(tail -n 1 tools/lib/testing/releases.txt | cut -d ' ' -f 1)" >/dev/null
}

prepare_full_tier() {
    if [ "$(id -u)" -ne 0 ]; then # sudo would forget the password before the last worker starts
        (while sleep 50 && kill -0 $$ && sudo --non-interactive --validate; do :; done &>/dev/null &)
    fi
    tools/lib/testing/debian-tree >/dev/null
    build_last_release
}

# check_generated [SUITE...]: the tests that fail if a file of tools/generate, or a list in a test, is stale.
check_generated() (
    clear_environment
    select_tests generated "$@"
    "${PYTEST[@]}" "${SELECTION[@]}"
)

# Their findings are quick to get and to fix, so they end the run before any test starts.
run_linters() {
    step rules tools/rules &
    step lint tools/lint
    wait
    require_success
    step "build belfry" cached_build release "${DEFAULT_TARGETS[@]}"
    require_success
    step "generated files" check_generated
    require_success
}

build_full_tier() {
    prepare_full_tier
    step "build release" cached_build release "${FULL_TARGETS[@]}"
    step "build asan" cached_build asan all fuzz
}

# shared_step NAME COMMAND...: a step, unless another lane has taken it.
shared_step() {
    if mkdir "$LOGS/taken $1" 2>/dev/null; then step "$@"; fi
}

# The longest steps come first, and the short ones fill the time until the other lane ends. Tests in real time often
# wait, so there are three workers for each core. More would stretch each test towards the product's own time limits.
full_tier_lane() {
    local workers=$(((3 * CORES + 1) / 2))
    BELFRY_SLOW=3 shared_step "e2e release" \
        e2e release "$workers" "release and needs and not simulated and not generated and $SHORT"
    shared_step "e2e asan" e2e asan "$workers" "asan and not simulated and $SHORT"
    HALF=1 shared_step "e2e simulated asan 1" simulated asan "asan and $SHORT"
    HALF=2 shared_step "e2e simulated asan 2" simulated asan "asan and $SHORT"
    shared_step "e2e simulated release" simulated release "release and needs and not generated and $SHORT"
    AT_GATEWAY=1 shared_step "e2e asan at a gateway" e2e asan 1 "$SHORT" messages
    OVER_HTTP2=1 shared_step "e2e asan over HTTP2" e2e asan 1 "$SHORT" api
    shared_step "unit tests asan" unit_tests build-asan "$CORES"
    shared_step "fuzz regressions" tests/fuzz/run 0
}

run_full_tier() {
    local other_lane
    full_tier_lane &
    other_lane=$!
    full_tier_lane
    wait "$other_lane"
}
