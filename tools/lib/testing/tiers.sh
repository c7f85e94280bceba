# shellcheck shell=bash
# The two tiers of tools/test. Together they run each test once on each build that it is for.

SHORT="not soak and not speed"
DEFAULT_TARGETS=(belfry belfry_hooks belfry_next belfry_replay power_shim wall_shim)

# unit_tests FOLDER JOBS
unit_tests() {
    env --default-signal RUNS=0.4 ctest --test-dir "$1" --timeout 600 --output-on-failure --no-tests=error -j "$2"
}

# ---- the default tier ----

run_default_tier() {
    # The end-to-end tests wait much of the time, and the unit tests use what they leave.
    local workers=$((CORES < 2 ? 4 : 8))
    step "end-to-end tests" portable BELFRY="$PWD/build/belfry" BELFRY_SLOW=4 "${PYTEST[@]}" --durations=20 \
        --dist loadgroup -n "$workers" -m "not needs and $SHORT" tests/e2e &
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

install_full_tier() {
    local commit
    tools/lib/testing/check-machine
    if [ "$(id -u)" -ne 0 ]; then # sudo would forget the password before the last worker starts
        (while sleep 50 && kill -0 $$ && sudo --non-interactive --validate; do :; done &>/dev/null &)
    fi
    tools/deps --test
    tools/lib/testing/debian-tree >/dev/null
    for commit in $(tools/release-binary --list); do tools/release-binary "$commit" >/dev/null; done
}

build_full_tier() {
    step rules tools/rules
    step lint nice -n 19 tools/lint & # in the time that the others leave
    step "build release" cached_build release "${DEFAULT_TARGETS[@]}" belfry_waits simulation_shim bench_live_client
    step "build asan" cached_build asan all fuzz
}

run_full_tier() {
    # These steps are bound by CPU, so no test in real time runs beside them.
    step "e2e simulated asan" simulated asan "asan and $SHORT" &
    step "unit tests asan" unit_tests build-asan "$CORES"
    step "e2e simulated release" simulated release "release and $SHORT" &
    step "simulated scenarios" e2e release 1 "$SHORT" simulate &
    step "fuzz regressions" tests/fuzz/run 0
    wait

    # Tests in real time often wait, so there are two workers for each core. More would stretch each test towards the
    # product's own time limits.
    step "e2e asan" e2e asan $((2 * CORES)) "asan and not simulated and $SHORT"
    step "e2e release" e2e release $((2 * CORES)) "release and needs and not simulated and $SHORT" &
    AT_GATEWAY=1 step "e2e asan at a gateway" e2e asan 1 "$SHORT" messages
    OVER_HTTP2=1 step "e2e asan over HTTP2" e2e asan 1 "$SHORT" api
}
