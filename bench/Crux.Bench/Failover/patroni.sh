# Runs Patroni in a guest, with its defaults and synchronous mode. Usage: bash patroni.sh FOLDER-OF-ITS-PACKAGES
set -e
address=10.77.0.$GUEST
# By default Patroni does not rewind a former primary, so that would never follow the new one. It is cloned again instead.
[ -e /run/patroni-started ] || rm -rf /var/lib/patroni
touch /run/patroni-started
install -d -o postgres -m 700 /var/lib/patroni
cat >/etc/patroni.yml <<TEXT
scope: shop
name: node$GUEST
restapi: {listen: "$address:8008", connect_address: "$address:8008"}
etcd3: {hosts: ["10.77.0.1:2379", "10.77.0.2:2379", "10.77.0.3:2379"]}
bootstrap:
  dcs: {synchronous_mode: true}
  initdb: [no-locale, no-sync, wal-segsize: "4"]
  pg_hba: ["host all all all trust", "host replication all all trust"]
postgresql:
  listen: "$address,127.0.0.1:5432"
  connect_address: "$address:5432"
  data_dir: /var/lib/patroni/cluster
  bin_dir: $(ls -d /usr/lib/postgresql/*/bin | sort -V | tail -1)
  pgpass: /var/lib/patroni/pgpass
  parameters: {unix_socket_directories: ""}
  authentication: {superuser: {username: shop}, replication: {username: copier}}
TEXT
cd /
PYTHONPATH=$1/usr/lib/python3/dist-packages exec setpriv --reuid postgres --regid postgres --clear-groups /usr/bin/python3 -m patroni /etc/patroni.yml
