# shellcheck shell=bash
# Keeps the user's settings away from the tests.

# All that a test of the default tier finds on PATH. So a test that does not declare a need fails on every machine.
PORTABLE_PROGRAMS=(sh bash env python3 cat cp dirname ls mkdir mv rm sleep true false timeout nice head tail grep sed
    awk base64 sort stat tar gzip prlimit taskset setsid setpriv ps pgrep curl jq openssl oathtool)
SYSTEM_PATH=/usr/bin:/usr/sbin:/bin:/sbin

# Keeps only the variables that say where programs, libraries and caches are.
clear_environment() {
    local name
    for name in $(compgen -e); do
        case $name in
        PATH | HOME | PWD | LD_LIBRARY_PATH | XDG_CACHE_HOME | CCACHE_DIR) ;;
        *) export -n "${name?}" ;;
        esac
    done
    export LANG=C.UTF-8 TZ=UTC PYTHONNOUSERSITE=1 PYTEST_DISABLE_PLUGIN_AUTOLOAD BELFRY_FAILURE_LOGS
    umask 022
    ulimit -S -n hard
}

# portable COMMAND...: runs it with an empty home, with only those programs, and with its data in memory if that fits.
portable() (
    local program found own memory=$LOGS
    if [ -w /dev/shm ] && [ "$(df --output=avail -k /dev/shm | tail -n 1)" -ge $((4 << 20)) ]; then memory=/dev/shm; fi
    memory=$(mktemp -d "$memory/belfry-XXXXXX")
    own=$(mktemp -d "$LOGS/XXX") # a short name, since the path of a Unix socket has at most 107 bytes
    mkdir "$own"/{bin,home}
    printf '%s\n' "$memory" "$own" >>"$LOGS/scratch"
    for program in "${PORTABLE_PROGRAMS[@]}"; do
        found=$(PATH=$SYSTEM_PATH:$PATH type -P "$program") || { echo "the tests need the program $program"; exit 1; }
        ln -s "$found" "$own/bin/"
    done
    tools/lib/testing/reap env --default-signal -u XDG_CACHE_HOME PATH="$own/bin" HOME="$own/home" TMPDIR="$own" \
        BELFRY_MEMORY_TMP="$memory" "$@"
)
