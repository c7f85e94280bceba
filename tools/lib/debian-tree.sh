# shellcheck shell=bash
# Makes minimal Debian trees, and runs commands in them: for build-tree.sh, and for the tests.
#
# Deleting a tree must never delete what was mounted in it. So whatever mounts, debootstrap included, runs in private
# mount and pid namespaces. No other process sees those mounts, and they end with the command, however it ends.

TREE_CACHE=${XDG_CACHE_HOME:-$HOME/.cache}/belfry
DEBIAN_KEYRING=/usr/share/keyrings/debian-archive-keyring.gpg
TREE_BINDS=() # pairs of a path on this machine and its place in the tree, for in_tree
TREE_USER=0:0
# The variables that reach a tree. They may hold passwords, so they never stand in a command line.
TREE_VARIABLES='(https?|no|all)_proxy|npm_config_.*'

as_root() {
    local kept
    kept=$(compgen -e | grep -ixE "$TREE_VARIABLES" | paste -sd ,) || true
    if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo ${kept:+"--preserve-env=$kept"} "$@"; fi
}

# in_namespaces SCRIPT [ARGUMENT...]: runs it as root. The shell stays the first process, which collects orphans.
in_namespaces() {
    as_root unshare --mount --propagation private --pid --fork --kill-child env --default-signal bash -euc \
        "trap 'exit 130' INT TERM HUP; umask 022; PATH=\$PATH:/usr/sbin:/sbin; $1" bash "${@:2}"
}

# in_tree TREE [OPTION of env]... COMMAND...
in_tree() {
    # shellcheck disable=SC2016 # the inner shell expands it
    in_namespaces 'tree=$1 user=$2 kept=$3 chroot=$(command -v chroot)
        shift 3
        mount -t proc proc "$tree/proc"
        mount --rbind /dev "$tree/dev"
        while [ "$1" != -- ]; do
            if [ -d "$1" ]; then mkdir -p "$tree$2"; else touch "$tree$2"; fi
            mount --rbind "$1" "$tree$2"
            shift 2
        done
        export -n $(compgen -e | grep -vixE "$kept")
        HOME=/root PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive "$chroot" --userspec="$user" "$tree" env "${@:2}"' \
        "$1" "$TREE_USER" "$TREE_VARIABLES" "${TREE_BINDS[@]}" -- "${@:2}"
}

# run_debootstrap KEYRING SUITE FOLDER [OPTION]...: from apt's mirror of Debian, or else from debootstrap's own.
run_debootstrap() {
    local mirror
    # shellcheck disable=SC2016 # apt expands these
    mirror=$(apt-get indextargets --format '$(REPO_URI) $(LABEL) $(COMPONENT) $(CREATED_BY)' 2>/dev/null |
        awk '$1 ~ /^(https?|file):/ && $2 == "Debian" && $3 == "main" && $4 == "Packages" && !found++ { print $1 }') || true
    # Without --keyring, debootstrap only warns if it cannot verify the archive.
    in_namespaces 'debootstrap "$@"' --variant=minbase --keyring="$1" "${@:4}" "$2" "$3" ${mirror:+"$mirror"} 2>&1
}

# bootstrap_with_newer_keys SUITE FOLDER [OPTION]...: a keyring from before 2023, such as Ubuntu 22.04's, has no key that
# signs Debian 12. It does verify Debian 11, whose last keyring has those keys.
bootstrap_with_newer_keys() {
    local keys=$2/debian-11
    run_debootstrap "$DEBIAN_KEYRING" bullseye "$keys" --download-only &&
        as_root dpkg-deb --extract "$keys"/var/cache/apt/archives/debian-archive-keyring_*.deb "$keys" &&
        run_debootstrap "$keys/usr/share/keyrings/debian-archive-keyring.gpg" "$@" &&
        as_root rm -rf --one-file-system "$keys"
}

# bootstrap_tree SUITE FOLDER [OPTION of debootstrap]...
bootstrap_tree() {
    local output
    mkdir -p "$TREE_CACHE"
    output=$(run_debootstrap "$DEBIAN_KEYRING" "$@") && return
    if [[ $output == *"unknown key"* ]]; then
        output=$(bootstrap_with_newer_keys "$@") && return
        output+=$'\n'"$DEBIAN_KEYRING is too old for Debian $1, and the newer keys of Debian 11 could not be used."
        output+=" Download Debian 12's package debian-archive-keyring, and install it with dpkg -i."
    elif [[ $output == *"noexec or nodev"* ]]; then
        output+=$'\n'"Set XDG_CACHE_HOME to a folder on another file system."
    fi
    tail -n 6 <<<"$output" >&2
    return 1
}
