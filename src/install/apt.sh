# Installs Debian packages as root: sh apt.sh PACKAGE...
#
# The packages are needed only for their programs. This script removes no package, starts no service,
# and disables the services that the installation added. Services that existed before are not touched.
set -eu
export DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 LC_ALL=C
root=${DPKG_ROOT:-}

# Packages start their services if they see systemd, possibly on ports that the user's own servers
# have. So apt runs in a mount namespace that hides systemd. systemd-resolved stays visible because
# Ubuntu's /etc/resolv.conf is a link into its directory.
apt() {
    [ -d /run/systemd/system ] || { apt-get "$@"; return; }
    unshare --mount sh -ec '
        cd /run/systemd/resolve 2>/dev/null || cd /
        mount -t tmpfs none /run/systemd
        [ "$PWD" = / ] || { mkdir "$PWD"; mount --no-canonicalize --bind . "$PWD"; }
        cd /
        exec apt-get "$@"' apt "$@"
}

# names DIRECTORY...: the entries of the directories that exist.
names() {
    find "$@" -mindepth 1 -maxdepth 1 -printf '%f\n' 2>/dev/null || true
}

# A unit is enabled by links to it in this directory.
links() {
    find "$root/etc/systemd/system" -type l 2>/dev/null || true
}

# has LINES LINE
has() {
    printf '%s\n' "$1" | grep -qxF -- "$2"
}

old_units=$(names "$root/etc/systemd/system/" "$root/lib/systemd/system/" "$root/usr/lib/systemd/system/")
old_scripts=$(names "$root/etc/init.d/")
old_links=$(links)

disable_new_services() {
    links | while IFS= read -r link; do
        unit=$(basename "$(readlink "$link")")
        # A link to /dev/null masks a unit.
        if [ "$unit" != null ] && ! has "$old_links" "$link" && ! has "$old_units" "$unit"; then
            rm "$link"
            echo "$unit"
        fi
    done | sort -u | sed 's/^/disabled at boot: /'
    for script in $(names "$root/etc/init.d/"); do
        # update-rc.d also disables the systemd unit of the same name.
        if ! has "$old_scripts" "$script" && ! has "$old_units" "$script.service"; then
            update-rc.d "$script" disable >/dev/null 2>&1 || true
        fi
    done
}

# A failed or interrupted installation may have configured some of the packages.
trap disable_new_services EXIT
trap 'exit 130' HUP INT TERM
apt update -q
apt install -y -q --no-remove --no-install-recommends "$@"
