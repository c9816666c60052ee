# shellcheck shell=bash
# The cache of the Docker and Kubernetes scripts, and its downloads.

# One cache per user, because the engine's files belong to root.
# shellcheck disable=SC2034 # used by those scripts
cache=${SPLITBRAIN_DOCKER_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/splitbrain/docker-$(id -u)}

die() {
    echo "$0: $*" >&2
    exit 254
}

# cached DIRECTORY COMMAND...: unless DIRECTORY exists, COMMAND fills it. The command gets a temporary
# directory as its last argument, so an interrupted build is never taken for a complete one.
cached() {
    local directory=$1
    shift
    [ ! -d "$directory" ] || return 0
    mkdir -p "$(dirname "$directory")"
    (
        flock 5
        [ ! -d "$directory" ] || exit 0
        rm -rf "$directory.partial"
        mkdir "$directory.partial"
        "$@" "$directory.partial" >&2 5>&-
        mv "$directory.partial" "$directory"
    ) 5>"$directory.lock"
}

# dependencies [APT-OPTION...] PACKAGE...: prints the packages that installing these would add.
dependencies() {
    apt-get install --simulate --no-install-recommends "$@" | awk '$1 == "Inst" { print $2 }'
}

# unpack DIRECTORY PACKAGE...: downloads Debian packages and unpacks them, without installing them.
unpack() {
    local directory=$1 package
    shift
    mkdir -p "$directory/debs"
    # With dpkg's status, apt would choose a newer installed version, even if its source has been removed.
    (cd "$directory/debs" && apt-get download -qq -o Dir::State::status=/dev/null -o Dir::Cache::pkgcache= \
        -o APT::Sandbox::User="$(id -un)" "$@") ||
        die "cannot download the Debian packages. Run \`apt-get update\` and try again."
    for package in "$directory"/debs/*.deb; do
        dpkg-deb --extract "$package" "$directory"
    done
    rm -r "$directory/debs"
}

# conda_install DIRECTORY PACKAGE...: creates an environment with packages from conda-forge.
conda_install() {
    local client
    client=$(command -v micromamba mamba conda | head -n 1) || true
    [ -n "$client" ] || die "$2 comes from conda-forge: install micromamba, mamba or conda"
    "$client" create --yes --quiet --prefix "$1" --override-channels --channel conda-forge "${@:2}"
}
