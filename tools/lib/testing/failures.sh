# shellcheck shell=bash
# Remembers which tests have failed on each build, for tools/test --failed.

FAILURES=build/last-failures

# failed_tests LOG: the failed tests of pytest or ctest, as tools/test takes them. Parameters are left out.
failed_tests() {
    sed -nE 's,^(FAILED|ERROR) [a-z0-9_/]*/([a-z0-9_]+)_test\.py([A-Za-z0-9_:]*).*,\2\3,p
             s,^\s+[0-9]+ - ([a-z0-9_]+_test)(_alone)? \(.*,\1,p' "$1"
}

# record_failures BUILD...: replaces the lists of these builds. With two, a step's name says to which it belongs.
record_failures() {
    local build name
    mkdir -p "$FAILURES"
    for build; do : >"$FAILURES/$build"; done
    while read -r name; do
        if [[ $name == *asan* ]]; then build=asan; else build=$1; fi
        failed_tests "$LOGS/${name// /-}.txt" >>"$FAILURES/$build"
    done <"$LOGS/failed"
}

# repeat_failures COMMAND...: runs it with each build's list.
repeat_failures() {
    local build tests=() status=0
    for build in release asan; do
        [ -s "$FAILURES/$build" ] || continue
        mapfile -t tests < <(sort -u "$FAILURES/$build")
        [ $build = release ] || tests+=(--asan)
        "$@" "${tests[@]}" || status=1
    done
    [ "${#tests[@]}" -gt 0 ] || echo "No failed test is on record. Failed builds and linters are not recorded."
    return $status
}
