# shellcheck shell=sh
# Functions for the scripts that print what a container sees.

# fact NAME COMMAND: prints the output of a shell command as one line, and whether the command failed.
fact() {
    echo "fact $1: $({ eval "$2" 2>/dev/null || echo failed; } | tr -s '\n\t' '  ')"
}

# Passes the health check, and keeps the container running.
finish() {
    touch /dev/shm/done
    exec sleep 600
}
