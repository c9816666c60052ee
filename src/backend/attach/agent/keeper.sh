# The node agent: splitbrain runs it as root on each machine of an existing cluster.
#
#   sh -c THIS keeper VERB OWNER [ARGUMENT...]
#
# State is in one directory per network namespace, on a file system that a reboot clears along with
# the firewall. Each change is first recorded in the journal, a script that reverts it. A watchdog
# process (`guard`) runs the journal if the owner's heartbeat stops.
#
# If the watchdog is killed too, the kernel ends the partition: the jump to our chain matches only
# for some seconds after the last timestamp in an `xt_recent` table. Each call adds a timestamp,
# from a monotonic clock.
#
# Exit codes: 0 success, 3 another owner holds the machine, 4 this owner no longer holds it, 5 other
# error (message on standard error).
set -u
umask 077
LC_ALL=C
PATH=$PATH:/usr/sbin:/sbin
export LC_ALL PATH

verb=$1
owner=$2
shift 2
namespace=$(readlink /proc/self/ns/net)
namespace=${namespace#*[}
root=/run/splitbrain
here=$root/${namespace%]}
# Seconds without a heartbeat before the watchdog cleans up. The kernel waits slightly longer.
silence=25
stamps=/proc/net/xt_recent

fail() {
    echo "$2" >&2
    exit "$1"
}
# Shell builtins only, to avoid starting processes.
first_line() { read -r line <"$1" && echo "$line"; } 2>/dev/null
seconds() { read -r up _ </proc/uptime && echo "${up%%.*}"; }
# Seconds since the last heartbeat; 0 before the first.
silent_for() {
    heard=$(first_line "$here/heard") || heard=$(seconds)
    echo $(($(seconds) - heard))
}
# Records a heartbeat, which keeps partitions active. The tables exist only while the jump does.
hear() {
    [ ! -e $stamps/splitbrain4 ] || echo +0.0.0.0 >$stamps/splitbrain4 || return 1
    [ ! -e $stamps/splitbrain6 ] || echo +:: >$stamps/splitbrain6 || return 1
    seconds >"$here/heard.new" && mv "$here/heard.new" "$here/heard"
}
# One verb at a time; the lock ends with the process.
lock() {
    exec 9>"$here/lock" || fail 4 "no run holds this machine"
    flock 9
}
# Takes the lock as the owner, or exits.
as_owner() {
    [ -d "$here" ] || fail 4 "no run holds this machine"
    lock
    held_by=$(first_line "$here/owner")
    [ "$held_by" = "$owner" ] || fail 4 "it is held by ${held_by:-no run}"
    # An expired partition must not silently resume.
    [ "$verb" = release ] || [ "$(silent_for)" -le "$silence" ] ||
        fail 4 "no heartbeat for $(silent_for) s, so the partition has expired"
    # `apply` skips the heartbeat so that partitions take effect quickly.
    [ "$verb" = apply ] || hear || fail 5 "cannot write to $here"
}
families() {
    echo iptables
    # IPv6 is handled only where it and its firewall exist.
    if [ -e /proc/net/if_inet6 ] && ip6tables -w -S INPUT >/dev/null 2>&1; then echo ip6tables; fi
}
# The rules of a family without counters and dates.
rules_of() { "$1-save" -t filter 2>/dev/null | sed -e '/^#/d' -e 's/\[[0-9]*:[0-9]*\]//'; }
# Whether one of our chains exists. Names no table, because that could create it.
ours_left() {
    for family in iptables ip6tables; do
        "$family-save" 2>/dev/null | grep -qE '^:SPLITBRAIN(_QUEUES|_NAT)? ' && return 0
    done
    return 1
}
# Whether the watchdog is running. A machine that was just claimed has none yet.
is_guarded() {
    guard=$(first_line "$here/guard") || [ "$(silent_for)" -le 5 ] || return 1
    [ -z "$guard" ] || grep -qF "$here/keeper" "/proc/$guard/cmdline" 2>/dev/null
}
# STATUS CGROUP: whether a supervisor killed a connection test with its node, or removed the cgroup.
ended_with_node() { [ -n "$2" ] && { [ "$1" -gt 128 ] || [ ! -d "$2" ]; }; }
has_stopped() { ls "$here"/stopped-* >/dev/null 2>&1; }
# [PROGRAM]: runs the journal. Fails and keeps it if our chain remains or a server did not start.
undo() {
    [ ! -e "$here/journal" ] || sh "$here/journal" "${1:-}"
    if ours_left || has_stopped; then return 1; fi
    for family in $(families); do
        rules_of "$family" | cmp -s - "$here/before.$family" ||
            echo "$family: other firewall rules changed during the run"
    done
    is_guarded || guard=
    rm -rf "$here"
    rmdir "$root" 2>/dev/null
    # The watchdog would exit within a second anyway. It leads its own process group.
    [ -z "$guard" ] || [ "$verb" = guard ] || kill -- "-$guard"
    return 0
}

write_journal() {
    cat >"$here/journal" <<'JOURNAL'
# Reverts splitbrain's changes.
# FAMILY TABLE CHAIN: removes the chain and the jumps to it.
remove() {
    # Retry if the firewall changed concurrently.
    for attempt in 1 2 3; do
        there=$("$1-save" 2>/dev/null | grep -w "$3") || break
        used="$used $1/$2"
        ways=$(printf '%s\n' "$there" | sed -n "s/^-A \\(.* -j $3\\)\$/-D \\1/p")
        printf '*%s\n%s\n-F %s\n-X %s\nCOMMIT\n' "$2" "$ways" "$3" "$3" |
            "$1-restore" --noflush -w || continue
        echo "$ways" | sed "s/^/$1 -t $2 /; s/ -t filter//"
        echo "$1 -t $2 -F $3; $1 -t $2 -X $3" | sed 's/ -t filter//g'
    done
}
used=
for family in iptables ip6tables; do
    remove $family filter SPLITBRAIN
    remove $family mangle SPLITBRAIN_QUEUES
done
remove iptables nat SPLITBRAIN_NAT
# Starts the stopped units, processes and containers. The argument replaces a splitbrain that is no longer at its path.
for record in "${0%/*}"/stopped-*; do
    [ -e "$record" ] || continue
    { read -r name; read -r socket; read -r id; read -r started; read -r program; } <"$record"
    if [ "$socket" = systemd ]; then
        systemctl reset-failed "$name" 2>/dev/null
        systemctl start --no-block "$name" && rm "$record" && echo "started $name"
        continue
    fi
    if [ "$socket" = command ]; then
        sh "${0%/*}/launch-$name" && rm "$record" && echo "started $name"
        continue
    fi
    [ -x "$program" ] || program=${1:-splitbrain}
    "$program" start-container "$socket" "$id" "$started" && rm "$record" &&
        echo "started container $name"
done
# FAMILY TABLE: deletes a table that we created, if it is still empty. Few runs use mangle or nat.
without_table() {
    case "$2$used" in filter* | *" $1/$2"*) ;; *) return 0 ;; esac
    "$1-save" -t "$2" 2>&1 | grep -v '^#' | grep -qv "^\\*$2\$\\|^:[A-Z]* ACCEPT \\|^COMMIT\$" ||
        printf '*%s\nCOMMIT\n' "$2" | "$1-restore" -w
}
# Moves the processes of a cgroup back to its parent and removes it.
give_back() {
    for attempt in 1 2 3 4 5 6 7 8 9 10; do
        for process in $(cat "$1/cgroup.procs" 2>/dev/null); do
            echo "$process" >"${1%/*}/cgroup.procs" 2>/dev/null &&
                echo "moved process $process back to ${1%/*}"
        done
        rmdir "$1" 2>/dev/null
        [ -d "$1" ] || return 0
        sleep 0.1
    done
}
# Resumes paused processes by killing their tracer.
let_go() {
    holds() { grep -qF "${1%/*}/hold" "/proc/$holder/cmdline"; }
    read -r holder <"$1" && holds "$1" || return 0
    kill -KILL "$holder" && echo "killed tracer $holder to resume the paused processes"
    while holds "$1"; do sleep 0.01; done
} 2>/dev/null
JOURNAL
    for family in iptables ip6tables; do
        # A missing table would also be printed if it were named.
        tables=$("$family-save" 2>&1 | grep '^\*\|incompatible')
        for table in filter mangle nat; do
            case $tables in
            *"*$table"* | *incompatible*) ;;
            *) echo "without_table $family $table" >>"$here/journal" ;;
            esac
        done
    done
    [ -s "$here/journal" ]
}

case $verb in
# SIZE: claims the machine for this owner. Reads this script (SIZE bytes) from standard input, for
# the watchdog.
claim)
    mkdir -p "$root" || fail 5 "cannot create $root"
    if ! mkdir "$here" 2>/dev/null; then
        # A concurrent release removes an empty root.
        [ -d "$root" ] || fail 5 "$root was removed concurrently. Try again"
        # Starts the timeout for an owner that was killed at exactly this step.
        [ -e "$here/heard" ] || hear
        ! is_guarded || fail 3 "$(first_line "$here/owner")"
        # The watchdog was killed before it could clean up.
        lock
        undo >/dev/null || fail 5 "cannot remove the state that an earlier run left in $here"
        mkdir -p "$root" && mkdir "$here" || fail 3 "$(first_line "$here/owner")"
    fi
    hear && echo "$owner" >"$here/owner" && timeout 20 cat >"$here/keeper" ||
        fail 5 "cannot write to $here"
    if [ "$(wc -c <"$here/keeper")" -ne "$1" ]; then
        # The sender was killed, and a truncated watchdog is unsafe.
        rm -rf "$here"
        rmdir "$root" 2>/dev/null
        fail 5 "the node agent script arrived truncated"
    fi
    lock
    # Must come first: querying a rule may create a table.
    for family in iptables ip6tables; do rules_of "$family" >"$here/before.$family"; done
    if ours_left; then
        rm -rf "$here"
        fail 5 "found a SPLITBRAIN chain that belongs to no run. Remove it with splitbrain heal"
    fi
    write_journal || fail 5 "cannot write $here/journal"
    # Clear the environment, which a CI runner may use to find and kill leftover processes.
    env -i PATH="$PATH" setsid sh "$here/keeper" guard "$owner" </dev/null >/dev/null 2>&1 9>&- &
    echo $! >"$here/guard"
    echo "watchdog $!"
    families
    ;;
# Heartbeat. Fails if the kernel would not expire a partition.
beat)
    as_owner
    [ -e $stamps/splitbrain4 ] ||
        fail 5 "the jump to the SPLITBRAIN chain is gone, or $stamps/splitbrain4 is not available"
    ;;
# Prints the watchdog's PID. It outlives the node's processes.
guarded)
    as_owner
    first_line "$here/guard" || fail 5 "the watchdog is gone"
    ;;
# NODE PROCESS...: moves each process into a new cgroup below its own, so that it stays in its systemd
# unit. Prints the mount point, and then the path of each cgroup and the ID of each moved process.
group)
    as_owner
    ours=splitbrain-${here##*/}
    node=$1
    shift
    mount=$(sed -n 's/^[^ ]* \([^ ]*\) cgroup2 .*/\1/p' /proc/mounts | head -n 1)
    [ -n "$mount" ] || fail 5 "cgroup2 is not mounted: mount -t cgroup2 none /sys/fs/cgroup"
    echo "$mount"
    last=
    for process in "$@"; do
        was=$(sed -n 's/^0:://p' "/proc/$process/cgroup" 2>/dev/null)
        # An exited process needs no cgroup, but the node needs one.
        case $was in '' | *' (deleted)') [ "$process" = "$1" ] || continue; was=/ ;; esac
        # The process may already be in one of our cgroups, inherited from its parent.
        origin=${was%/"$ours"-*}
        group=${origin%/}/$ours-$node
        if [ "$group" != "$last" ]; then
            grep -qxF "give_back '$mount$group'" "$here/journal" ||
                printf '%s\n' "give_back '$mount$group'" >>"$here/journal" ||
                fail 5 "cannot write $here/journal"
            # A supervisor may remove child cgroups when it restarts a server.
            [ -d "$mount$group" ] || mkdir "$mount$group" || fail 5 "cannot create $mount$group"
            printf '%s\n' "$group"
            last=$group
        fi
        [ "$was" != "$group" ] || continue
        if echo "$process" >"$mount$group/cgroup.procs"; then
            echo "$process"
        elif [ -d "/proc/$process" ]; then
            fail 5 "cannot move process $process into $mount$group"
        fi
    done
    ;;
# LINE: runs the command now and again at cleanup. It clears connection marks, which no standard
# program can do.
unmark)
    as_owner
    printf '%s\n' "$1 || echo 'cannot clear connection marks'" >>"$here/journal" ||
        fail 5 "cannot write $here/journal"
    sh -c "$1" || fail 5 "cannot clear connection marks"
    ;;
# NODE [PROCESS...]: pauses the processes and their descendants until `go-on`. Without any, tests
# pausing on a dummy process. Reads the tracer script from standard input.
pause)
    as_owner
    holder=$here/holder-$1
    shift
    command -v perl >/dev/null || fail 5 "perl is required for pause, but is not installed"
    grep -qF "let_go '$holder'" "$here/journal" || echo "let_go '$holder'" >>"$here/journal" ||
        fail 5 "cannot write $here/journal"
    timeout 20 cat >"$here/hold" || fail 5 "cannot write to $here"
    tried=
    [ $# -gt 0 ] || { sleep 10 >/dev/null 2>&1 9>&- & tried=$!; }
    # The tracer prints one line and then closes its output.
    said=$(env -i PATH="$PATH" setsid perl "$here/hold" "$(uname -m)" "$here" $silence $tried "$@" \
        2>&1 </dev/null 9>&- & echo $! >"$holder")
    [ "$said" != "${said#held }" ] || fail 5 "cannot pause the node: $said"
    [ -z "$tried" ] || kill -KILL $tried
    ;;
# NODE: resumes its processes. Fails if they are no longer paused.
go-on)
    as_owner
    is_held() { grep -qF "$here/hold" "/proc/$holder/cmdline" 2>/dev/null; }
    holder=$(first_line "$here/holder-$1") && is_held ||
        fail 5 "the node resumed or exited during the pause"
    kill -KILL "$holder"
    while is_held; do sleep 0.01; done
    rm "$here/holder-$1"
    ;;
# KEY: records a container that the cleanup must start. Reads five lines: its name, the engine's
# socket, its ID, its start time, and the path of splitbrain. For a unit, they are its name, `systemd`, and three empty ones.
# For a plain process, they are its node, `command`, and three empty ones.
stopped)
    as_owner
    timeout 20 cat >"$here/record" || fail 5 "cannot write to $here"
    [ "$(wc -l <"$here/record")" -eq 5 ] || fail 5 "the record arrived truncated"
    mv "$here/record" "$here/stopped-$1" || fail 5 "cannot write to $here"
    ;;
# KEY: removes that record.
started)
    as_owner
    rm -f "$here/stopped-$1"
    ;;
# NODE SIZE: saves the script that starts a plain process. Reads its SIZE bytes from standard input.
launcher)
    as_owner
    timeout 20 cat >"$here/record" || fail 5 "cannot write to $here"
    [ "$(wc -c <"$here/record")" -eq "$2" ] || fail 5 "the script arrived truncated"
    mv "$here/record" "$here/launch-$1" || fail 5 "cannot write to $here"
    ;;
# NODE: runs that script.
launch)
    as_owner
    sh "$here/launch-$1" || fail 5 "cannot start $1"
    ;;
# Prints `NAMESPACE NAME SOCKET` for each such record on this host.
containers)
    for record in "$root"/*/stopped-*; do
        [ -e "$record" ] || continue
        place=${record%/*}
        { read -r name && read -r socket; } <"$record" && echo "${place##*/} $name $socket"
    done
    true
    ;;
# [ipv6]: reads rules for iptables-restore, a line `#ipv6`, and rules for ip6tables-restore. With many
# connections they would exceed the size limit of an argument.
apply)
    as_owner
    refused() { fail 5 "$1-restore rejected the rules"; }
    timeout 20 cat >"$here/rules" || fail 5 "cannot write to $here"
    if [ $# -gt 0 ]; then sed -n '/^#ipv6$/,$p' "$here/rules" | ip6tables-restore --noflush -w & fi
    sed '/^#ipv6$/,$d' "$here/rules" | iptables-restore --noflush -w || refused iptables
    [ $# -eq 0 ] || wait $! || refused ip6tables
    ;;
# Prints our rules with their counters.
counters)
    as_owner
    for family in $(families); do
        echo "$family"
        "$family-save" -c -t filter | grep SPLITBRAIN
    done
    ;;
# Reads lines `FROM TO ADDRESS PORT [CGROUP]` and tries all connections concurrently, each from its
# cgroup if given. Prints `FROM TO yes|refused|no`.
connect)
    as_owner
    exec 9>&-
    command -v bash >/dev/null || fail 5 "bash is required to test connections (/dev/tcp), but is not installed"
    while read -r from to address port group; do
        sh -c '
            # The cgroup of a dead node may be gone. Such a node cannot connect.
            [ -z "$6" ] || [ -d "$6" ] || { echo "$2 $3 no"; exit; }
            [ -z "$6" ] || echo $$ >"$6/cgroup.procs" || exit 5
            said=$(timeout 1 bash --norc -c "exec 3<>\"/dev/tcp/\$0/\$1\"" "$4" "$5" 2>&1)
            case $?$said in
            0*) echo "$2 $3 yes" ;;
            *refused*) echo "$2 $3 refused" ;;
            *) echo "$2 $3 no" ;;
            esac' connect "" "$from" "$to" "$address" "$port" "$group" ||
            ! ended_with_node $? "$group" || echo "$from $to no" &
    done
    wait
    ;;
# Reverts all changes and releases the machine.
release)
    as_owner
    undo || fail 5 "a rule remains, or a server did not start. See $here/journal"
    ;;
# PROGRAM: the same for any owner, or for a chain whose directory is gone.
heal)
    if [ ! -d "$here" ]; then
        ours_left || exit 0
        mkdir -p "$here" && write_journal || fail 5 "cannot write to $here"
        for family in iptables ip6tables; do
            rules_of "$family" | grep -v SPLITBRAIN >"$here/before.$family"
        done
    fi
    lock
    echo "held by $(first_line "$here/owner" || echo "an unknown run")"
    undo "${1:-}" || fail 5 "a rule remains, or a server did not start. See $here/journal"
    ;;
# Prints each network namespace that a run holds or held, and one of its processes if it has any.
places)
    for folder in "$root"/*/; do
        [ -d "$folder" ] || continue
        place=${folder%/}
        place=${place##*/}
        # The watchdog comes first, because its children are short-lived.
        guard=$(first_line "$folder/guard")
        if [ "$(readlink "/proc/$guard/ns/net")" = "net:[$place]" ]; then
            echo "$place $guard"
            continue
        fi
        ls -l /proc/[0-9]*/ns/net 2>/dev/null |
            sed -n "s|.* /proc/\([0-9]*\)/ns/net -> net:\[$place\]\$|$place \1|p" |
            head -n 1 | grep . || echo "$place"
    done
    ;;
# NAMESPACE PROGRAM: removes the state of a deleted network namespace.
forget)
    here=$root/$1
    echo "held by $(first_line "$here/owner")"
    unshare --net sh "$here/journal" "${2:-}"
    ! has_stopped || fail 5 "a server did not start. See $here/journal"
    rm -rf "$here" || fail 5 "cannot remove $here"
    # Other runs may still use it.
    rmdir "$root" 2>/dev/null || true
    ;;
# Prints the owner, the seconds since its heartbeat, whether the watchdog runs, the number of blocking
# rules, and missing programs.
look)
    if first_line "$here/owner"; then
        silent_for
        is_guarded && echo guarded || echo alone
        for family in iptables ip6tables; do "$family-save" 2>/dev/null; done |
            grep -cE '^-A SPLITBRAIN .* -j (DROP$|REJECT )'
    fi
    for program in flock setsid timeout bash cmp ip ss iptables-save iptables-restore; do
        command -v $program >/dev/null || echo "missing $program"
    done
    grep -q ' cgroup2 ' /proc/mounts || echo "missing cgroup2"
    ;;
guard)
    failures=0
    while sleep 1; do
        [ "$(first_line "$here/owner")" = "$owner" ] || exit 0
        [ "$(silent_for)" -gt "$silence" ] || continue
        lock
        [ "$(silent_for)" -gt "$silence" ] || { exec 9>&-; continue; }
        undo && exit 0
        # A container that cannot start is left to `heal`.
        failures=$((failures + 1))
        [ $failures -lt 60 ] || ours_left || exit 5
        exec 9>&-
    done
    ;;
esac
