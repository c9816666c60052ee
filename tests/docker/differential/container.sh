#!/bin/sh
# Prints the process, files and mounts of a container. The arguments are further paths to describe.
# shellcheck disable=SC2016 # `fact` expands its command
# shellcheck source=tests/docker/differential/facts.sh
. /probe/facts.sh

fact "first process" '[ $$ = 1 ]'
fact user 'id -u; id -g; grep Groups /proc/self/status'
fact directory 'pwd; umask'
fact environment 'env | grep -v ^HOSTNAME= | sort'
fact "host name" '[ "$HOSTNAME $HOSTNAME" = "$(hostname) $(cat /etc/hostname)" ]'
fact "ignored signals" 'grep -E "SigBlk|SigIgn" /proc/self/status'
fact "capabilities without MKNOD" 'echo $((0x$(grep CapEff /proc/self/status | cut -f2) & ~(1 << 27)))'
fact "over 1,024 open files" '[ "$(ulimit -n)" -gt 1024 ]'
[ -z "$LIMITS" ] || fact limits 'grep -E "open files|core file" /proc/self/limits'
fact terminal 'tty; true </dev/tty && ls /dev/console'
fact "end of input" 'timeout 1 cat'
fact cgroup 'grep ^0: /proc/self/cgroup; ls /sys/fs/cgroup/cgroup.controllers'
fact devices 'ls /dev | grep -vx core'
fact "message queues" 'grep -c "/dev/mqueue mqueue" /etc/mtab'
fact "shared memory" 'df -k /dev/shm | awk "END { print \$2 }"'
fact "name files" 'stat -c "%a %u" /etc/hosts /etc/hostname /etc/resolv.conf'
fact "write to a hard link" 'echo text >/opt/first; cat /opt/second'

for path in / /.dockerenv /tmp /dev/shm /opt/read-only /opt/closed /opt/second "$@"; do
    fact "$path" 'stat -c "%F %a %u:%g" $path'
    if [ -d "$path" ]; then
        fact "$path on the root device" '[ "$(stat -c %d /)" = "$(stat -c %d $path)" ]'
        fact "$path runs a new program" 'cp /bin/busybox $path/true && echo written && $path/true'
    fi
done
for path; do
    if [ -d "$path" ]; then
        fact "$path has" 'ls $path'
    else
        fact "$path has" 'cat $path'
        fact "$path can be replaced" 'sed -i s/a/b/ $path'
    fi
done
finish
