# shellcheck shell=bash disable=SC2154
# Runs daemons in private namespaces without a route out. The script $self sets $kind and $name, defines
# `start` and `init`, and accepts the commands `init NAME` and `supervise NAME`.

[ "$(id -u)" = 0 ] || die "the $kind requires root"
[[ $name =~ ^[a-zA-Z0-9_-]+$ ]] || die "invalid name: $name"
state=$cache/${kind}s/$name
cgroup=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET)/splitbrain-$kind-$name
NAMESPACES=(--net --mount --pid --cgroup --uts --ipc)
UNSHARE=(unshare "${NAMESPACES[@]}" --fork --kill-child --mount-proc)

# Prepares the namespaces that UNSHARE created.
isolate() {
    local path
    [ $$ = 1 ] || die "this command is internal: it would change the host's mounts"
    mount -n --bind "$state/resolv.conf" /etc/resolv.conf
    mount -n -t tmpfs none /run
    mount -n -t tmpfs none /dev/shm
    mkdir /run/lock
    # A new sysfs with cgroup v2 only, so that a host in hybrid mode gets no v1 groups.
    umount -n --lazy /sys
    mount -n -t sysfs none /sys
    mount -n -t cgroup2 none /sys/fs/cgroup
    # These settings belong to the whole machine.
    for path in /proc/sys/{kernel,vm,fs}; do
        mount -n --bind -o ro "$path" "$path"
    done
    ip link set lo up
    mkdir /sys/fs/cgroup/{daemon,commands}
    echo 0 >/sys/fs/cgroup/daemon/cgroup.procs
}

# Runs the namespaces, and removes what would outlive them. Holds the lock until then.
supervise() {
    (
        echo 0 >"$cgroup/cgroup.procs"
        exec "${UNSHARE[@]}" "$self" init "$name" 4>&-
    ) &
    echo $! >"$state/pid"
    wait $! || true
    for _ in {1..100}; do
        find "$cgroup" -depth -type d -delete && break
        sleep 0.1
    done
    tail -n 20 "$state/log" >"$state.failure"
    [ -e "$state/starting" ] || rm "$state.failure"
    rm -rf "$state"
}

first_process() {
    pgrep --parent "$(cat "$state/pid" 2>/dev/null)" 2>/dev/null
}

enter() {
    local pid
    pid=$(first_process) || die "the $kind $name is not running"
    echo 0 >"$cgroup/commands/cgroup.procs"
    exec nsenter --target "$pid" "${NAMESPACES[@]}" --wdns="$PWD" "$@"
}

# launch TEXT [COMMAND...]: starts the namespaces and waits for TEXT in their log. COMMAND first fills $state.
launch() {
    mkdir -p "$(dirname "$state")"
    exec 4>"$state.lock"
    flock --nonblock 4 || die "the $kind $name is already running"
    rm -rf "$state"
    mkdir -p "$state/data" "$cgroup"
    touch "$state/starting"
    # Without a server, Docker would try public ones, and unknown names would take seconds to fail.
    echo "nameserver 127.0.0.1" >"$state/resolv.conf"
    "${@:2}"
    setsid "$self" supervise "$name" </dev/null >"$state/log" 2>&1 3>&- 5>&- 6>&- 7>&- 8>&- 9>&- &
    exec 4>&-
    for _ in {1..900}; do
        sleep 0.2
        [ -d "$state" ] || break
        if grep -qs "$1" "$state/log"; then
            rm "$state/starting"
            return
        fi
    done
    stop
    die "the $kind did not start: $(cat "$state.failure" && rm "$state.failure")"
}

stop() {
    local pid
    [ -e "$state.lock" ] || return 0
    if pid=$(first_process); then kill -KILL "$pid"; fi
    flock "$state.lock" rm "$state.lock"
}

hold() {
    start
    trap stop EXIT
    trap '' PIPE
    echo ready
    read -r _ || true
}
