#!/bin/sh -e
case $1 in -*) set -- mariadbd "$@" ;; esac
[ "$1" = mariadbd ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
    chown -R mysql:mysql /var/lib/mysql
    exec /usr/bin/setpriv --reuid mysql --regid mysql --init-groups "$0" "$@"
fi

if [ ! -d /var/lib/mysql/mysql ]; then
    mariadb-install-db --datadir=/var/lib/mysql --auth-root-authentication-method=normal --skip-test-db --force
    # Until the scripts have run, only the Unix socket takes clients.
    "$@" --skip-networking &
    until mariadb --user root --execute 'select 1' >/dev/null 2>&1; do
        kill -0 $!
        sleep 0.2
    done
    mariadb --user root <<SQL
create database \`${MARIADB_DATABASE:?}\`;
grant all on \`$MARIADB_DATABASE\`.* to '${MARIADB_USER:?}'@'%' identified by '${MARIADB_PASSWORD:?}';
set password = password('${MARIADB_ROOT_PASSWORD:?}');
SQL
    for script in /docker-entrypoint-initdb.d/*.sql; do
        [ ! -f "$script" ] || MYSQL_PWD=$MARIADB_ROOT_PASSWORD mariadb --user root "$MARIADB_DATABASE" <"$script"
    done
    kill $!
    wait $!
fi
exec "$@"
