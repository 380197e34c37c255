#!/bin/sh -e
# Options and a settings file are for the server. Any other command keeps its user.
case $1 in -* | *.conf) set -- redis-server "$@" ;; esac
if [ "$1 $(id -u)" = "redis-server 0" ]; then
    chown -R redis /data
    set -- /usr/bin/setpriv --reuid redis --regid redis --clear-groups "$@"
fi
exec "$@"
