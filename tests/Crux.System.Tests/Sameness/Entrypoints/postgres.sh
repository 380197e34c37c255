#!/bin/sh -e
case $1 in -*) set -- postgres "$@" ;; esac
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
    chown -R postgres "$PGDATA"
    chmod 700 "$PGDATA"
    exec /usr/bin/setpriv --reuid postgres --regid postgres --init-groups "$0" "$@"
fi

if [ ! -s "$PGDATA/PG_VERSION" ]; then
    export PGUSER="${POSTGRES_USER:-postgres}"
    database=${POSTGRES_DB:-$PGUSER}
    [ -z "$POSTGRES_PASSWORD_FILE" ] || POSTGRES_PASSWORD=$(cat "$POSTGRES_PASSWORD_FILE")
    echo "${POSTGRES_PASSWORD:?}" | initdb --username "$PGUSER" --pwfile /dev/stdin --auth trust --no-locale
    echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
    echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
    # Until the scripts have run, only the Unix socket takes clients.
    pg_ctl start --wait --options "-c listen_addresses="
    [ "$database" = postgres ] || psql --dbname postgres --command "create database \"$database\""
    for script in /docker-entrypoint-initdb.d/*; do
        case $script in
            *.sql) psql --set ON_ERROR_STOP=1 --dbname "$database" --file "$script" ;;
            *.sh) "$script" ;;
        esac
    done
    pg_ctl stop --wait --mode fast
fi
exec "$@"
