# Runs Debian's PostgreSQL with its default settings, but for smaller files of the log. Usage: sh postgres.sh FOLDER PORT
set -e
bin=$(ls -d /usr/lib/postgresql/*/bin | sort -V | tail -1)
cd "$1"
if [ ! -d cluster ]; then
    rm -rf new
    "$bin/initdb" --pgdata new --username shop --auth trust --no-sync --no-locale --wal-segsize 4
    mv new cluster
    sync -f cluster
    # As the entrypoint of PostgreSQL's image does, without fsync.
    echo 'host all all all trust' >>cluster/pg_hba.conf
fi
exec "$bin/postgres" -D cluster -h '*' -p "$2" -k ""
