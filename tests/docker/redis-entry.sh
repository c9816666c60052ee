#!/bin/sh
# The entry point of local/redis. Like the official image's, it changes the owner and then the user.
set -e
case $1 in -*) set -- redis-server "$@" ;; esac
if [ "$1" = redis-server ] && [ "$(id -u)" = 0 ]; then
    chown -R redis .
    exec gosu redis "$0" "$@"
fi
exec "$@"
