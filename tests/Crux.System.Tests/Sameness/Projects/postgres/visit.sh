server='host=db user=shop sslmode=verify-full sslrootcert=/var/lib/postgresql/server.crt'
PGPASSWORD=plum psql "$server" --command 'select 1' 2>&1 | grep -o 'password authentication failed'
PGPASSWORD=pear psql "$server" --quiet --no-align --tuples-only --set ON_ERROR_STOP=1 <<SQL
insert into visits values ('$1') on conflict do nothing;
select string_agg(name, ' ' order by name) from visits;
SQL
stat -c '%n %u %a' "$PGDATA" /var/lib/postgresql/server.key
