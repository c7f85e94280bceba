# shellcheck shell=bash
# Where apt cannot supply belfry's libraries, tools/up and tools/test build in a cached tree of Debian 12.
#
# The checkout has the same path in the tree, but its build/ there is build/debian/ here. tools/up unpacks a tarball
# of that build into build/tarball/, and links build/belfry to it, so the nodes run on this machine. Only packages are
# installed as root. Each step is recorded when it is complete, so the next run repeats one that was interrupted.

# shellcheck source=tools/lib/debian-tree.sh
source tools/lib/debian-tree.sh
BUILD_TREE=$TREE_CACHE/build-tree
NPMRC=${NPM_CONFIG_USERCONFIG:-${npm_config_userconfig:-$HOME/.npmrc}}

HOST_GLIBC_MIN="glibc 2.34" # what the tarball needs

has_new_glibc() {
    local own
    own=$(getconf GNU_LIBC_VERSION 2>/dev/null) && printf '%s\n' "$HOST_GLIBC_MIN" "$own" | sort -VC
}

# Installs what this machine needs for a tree. Where it cannot have one, tools/deps lists the libraries, and fails.
prepare_host() {
    if ! has_new_glibc; then
        echo "A build from a Debian tree runs only on Linux with $HOST_GLIBC_MIN or later." >&2
    elif ! in_namespaces 'mount -t proc proc /proc' 2>/dev/null; then
        echo "A build in a Debian tree needs sudo and the permission to mount, which an unprivileged container lacks." >&2
    elif tools/deps --tree-host && [ -e "$DEBIAN_KEYRING" ]; then
        return
    else
        echo "A build in a Debian tree needs debootstrap and $DEBIAN_KEYRING." >&2
    fi
    echo "With Docker or Podman, tools/packaging/container/compose.yaml starts three nodes (see README.md)." >&2
    if [ build/belfry -ef build/tarball/bin/belfry ]; then rm build/belfry; fi # so that the next run decides again
    tools/deps "$@"
    exit 1
}

# npm_setting NAME: this machine need not have npm.
npm_setting() {
    printenv "npm_config_$1" || printenv "NPM_CONFIG_${1^^}" || npm config get "$1" 2>/dev/null ||
        sed -nE "s/^$1 *= *[\"']?([^\"']*).*/\1/p" "$NPMRC" 2>/dev/null || true
}

# apt's general proxies, unless the variables name others. Those for single hosts are left out.
export_apt_proxies() {
    local http='' https=''
    eval "$(apt-config shell http Acquire::http::Proxy https Acquire::https::Proxy 2>/dev/null)"
    [[ $http != http* ]] || export http_proxy=${http_proxy:-$http}
    [[ $https != http* ]] || export https_proxy=${https_proxy:-$https}
}

# A laptop changes networks, so each use of the tree gets the resolver and the trusted authorities again.
copy_network_settings() {
    local file
    for file in /etc/resolv.conf /etc/hosts; do
        [ ! -e $file ] || as_root install -m 644 $file "$BUILD_TREE$file"
    done
    for file in /etc/ssl/certs/ca-certificates.crt /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem /etc/ssl/ca-bundle.pem \
        "${NODE_EXTRA_CA_CERTS:-}" "$(npm_setting cafile)"; do
        if [ -f "$file" ]; then cat "$file" && echo; fi
    done | in_tree "$BUILD_TREE" tee /etc/host-authorities.pem >/dev/null
}

# prepare_tree OPTION: makes the tree if it is missing, and runs tools/deps in it with this option.
prepare_tree() (
    mkdir -p "$TREE_CACHE/downloads"
    exec 9>"$BUILD_TREE.lock"
    flock --nonblock 9 || { echo "waiting for another command that installs into $BUILD_TREE" && flock 9; }
    export_apt_proxies
    if [ ! -d "$BUILD_TREE" ]; then
        echo "installing Debian 12 there"
        as_root rm -rf --one-file-system "$BUILD_TREE.new"
        bootstrap_tree bookworm "$BUILD_TREE.new" --arch="$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')"
        as_root mv -T "$BUILD_TREE.new" "$BUILD_TREE"
    fi
    copy_network_settings
    as_root install tools/deps "$BUILD_TREE/root/deps"
    # shellcheck disable=SC2016 # the inner shell expands it
    in_tree "$BUILD_TREE" sh -ec 'if ! rm /root/complete 2>/dev/null; then
            echo "Acquire::https::CAInfo \"/etc/host-authorities.pem\";" >/etc/apt/apt.conf.d/host-authorities
            dpkg --configure --pending >/dev/null 2>&1 || true # apt repairs the rest
            apt-get update -qq
            apt-get install -y -qq --no-install-recommends --fix-broken >/dev/null
            apt-get install -y -qq --no-install-recommends apt-utils git >/dev/null # git names the commit
        fi
        /root/deps "$1"
        apt-get clean
        getent group "$3" >/dev/null || echo "group$3:x:$3:" >>/etc/group
        getent passwd "$2" >/dev/null || echo "user$2:x:$2:$3::/home/builder:/bin/sh" >>/etc/passwd
        install -d -o "$2" -g "$3" /home/builder /home/builder/.cache /home/builder/.cache/belfry
        touch /root/complete' sh "$1" "$(id -u)" "$(id -g)" </dev/null
)

# run_in_tree COMMAND...: runs it in the checkout, as this user. /tmp is shared, since failed tests name their logs.
run_in_tree() (
    local checkout registry
    checkout=$(pwd -P) registry=$(npm_setting registry)
    mkdir -p build/debian
    TREE_USER=$(id -u):$(id -g)
    TREE_BINDS=(/sys /sys /tmp /tmp "$checkout" "$checkout" "$checkout/build/debian" "$checkout/build"
        "$TREE_CACHE/downloads" /home/builder/.cache/belfry/downloads)
    [ ! -f "$NPMRC" ] || TREE_BINDS+=("$NPMRC" /home/builder/.npmrc)
    unset NPM_CONFIG_{USERCONFIG,CAFILE} npm_config_userconfig
    export npm_config_cafile=/etc/host-authorities.pem ${registry:+"npm_config_registry=$registry"}
    in_tree "$BUILD_TREE" -C "$checkout" HOME=/home/builder LANG=C.UTF-8 SKIP_PACKAGES=1 "$@"
)

# use_tree OPTION of tools/deps
use_tree() {
    [ -d "$BUILD_TREE" ] || prepare_host "$@"
    echo "This system lacks belfry's libraries, so the build uses a Debian 12 tree in $BUILD_TREE."
    printf 'To delete that tree: sudo rm -rf %q*\n' "$BUILD_TREE"
}

# Unless a source has changed, this needs neither the tree nor sudo.
build_in_tree() {
    local sources tarball
    sources=$(find CMakeLists.txt actors cluster node storage tools -name __pycache__ -prune -o -type f -printf '%p %s %T@\n' |
        LC_ALL=C sort | sha256sum)
    if [ "$sources" != "$(cat build/tarball/sources.sha256 2>/dev/null)" ]; then
        use_tree ""
        prepare_tree --package
        # In one call, or sudo might ask for its password again after the compilation.
        tarball=$(run_in_tree sh -ec 'tools/up --build-only >&2; tools/package --tarball --no-build' </dev/null)
        # In place, since running nodes load their libraries from this path when they start a process.
        mkdir -p build/tarball
        rm -f build/tarball/sources.sha256
        tar -xzf "build/debian/${tarball##*/}" -C build/tarball --strip-components=1
        echo "$sources" >build/tarball/sources.sha256
    fi
    ln -sfn tarball/bin/belfry build/belfry
}

# test_in_tree [ARGUMENT of tools/test]...
test_in_tree() {
    use_tree --quick-test
    prepare_tree --quick-test
    run_in_tree tools/test "$@"
}
