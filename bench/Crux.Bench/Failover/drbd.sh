# Sets DRBD up by hand in a guest, with its defaults: on a preallocated file, over WireGuard. Usage: bash drbd.sh PEER
set -e
peer=$1
# The key of a guest follows from its number. They protect nothing here.
key_of() { printf '%032d' "$(($1 * 11111111))" | base64; }
modprobe drbd
ip link add hand0 type wireguard
wg set hand0 listen-port 51820 private-key <(key_of "$GUEST") \
    peer "$(key_of "$peer" | wg pubkey)" endpoint "10.77.0.$peer:51820" allowed-ips "10.78.0.$peer"
ip address add "10.78.0.$GUEST/24" dev hand0
ip link set hand0 up

fallocate --length 512M /var/lib/hand.disk
disk=$(losetup --find --show --direct-io=on /var/lib/hand.disk)
cat >/etc/drbd.d/hand.res <<TEXT
resource hand {
  device minor 7;
  disk $disk;
  meta-disk internal;
  net { protocol C; }
  floating 10.78.0.$GUEST:7788;
  floating 10.78.0.$peer:7788;
}
TEXT
drbdadm create-md --force hand
drbdadm up hand
