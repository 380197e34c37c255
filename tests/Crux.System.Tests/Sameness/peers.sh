#!/bin/sh
# Reports how a container and its peers reach each other, as lines "@ KEY = VALUE". It knows nothing of the engine that runs it.
# The first argument names the part.
address=$(hostname -i | cut -d' ' -f1)

# An engine chooses the addresses, so a fact names their owners.
neutral() {
    sed -E "s/\\b$address\\b/OWN/g; s/\\b${server:-none}\\b/SERVER/g; s/\\b(${replicas:-none})\\b/REPLICA/g; s/\\b${sick:-none}\\b/SICK/g
        s/\\b(10|172|169)(\\.[0-9]+){3}\\b/OTHER/g"
}
say() { key=$1; shift; echo "@ $key = $(echo $("$@" 2>&1 | neutral))"; }
can() { key=$1; shift; if "$@" >/dev/null 2>&1; then echo "@ $key = yes"; else echo "@ $key = no"; fi; }
address_of() { peer call "$1" 8000 | cut -d' ' -f3; }
# For what may get no answer.
briefly() { SECONDS_TO_WAIT=1 "$@"; }

serve() {
    peer serve "$1" 0.0.0.0 8000 || exit 1
    trap 'exit 0' TERM
    while :; do sleep 3600 & wait; done
}

calls() {
    for name in server server.same_default alias container chosen linked Server server. "$server"; do
        say "call $(echo "$name" | neutral)" peer call "$name" 8000
    done
    say 'call with 3 MB' peer call server 8000 3000000
    say 'call a closed port' peer call server 5999
    say 'call a closed port by address' peer call "$server" 5999
    say 'call an unhealthy peer' peer call sick 8000
    say "call a peer's host name" peer call "$sick_host" 8000
    for size in 1 1472 9000; do
        say "send $size bytes" peer send server 8000 $size
        say "send $size bytes by address" peer send "$server" 8000 $size
    done
    say 'send to a closed port' peer send server 5999 1
    say 'send to an unhealthy peer' peer send sick 8000 1
    can 'ping by name' ping -c 1 -W 10 server
    can 'ping by address' ping -c 1 -W 10 "$server"
    can 'ping with 9000 bytes' ping -c 1 -W 10 -s 9000 server
    say 'replicas that answer' echo "$replicas"
    for number in 0 1 2; do can "call replica $number" peer call same-pool-$number 8000; done
}

names() {
    for name in server server.same_default alias container chosen linked pool tasks.pool stranger missing missing.example; do
        say "resolve $name" peer resolve $name
    done
    say "resolve a peer's host name" peer resolve "$sick_host"
    say 'name of a peer' peer reverse "$sick"
    say 'name of a peer, resolved' peer resolve "$(peer reverse "$sick")"
    say 'name of the address of a name, called' peer call "$(peer reverse "$(peer resolve sick)")" 8000
    say 'name of a stranger' peer reverse "$stranger"
    for transport in udp tcp; do
        for name in server missing neighbour.example; do
            for record in A=1 AAAA=28 MX=15 TXT=16 SRV=33; do
                say "ask for ${record%=*} of $name over $transport" peer ask $transport $name "${record#*=}"
            done
        done
    done
    say 'lifetime of an answer' peer lifetime server
}

# Usage: client STRANGER'S-ADDRESS SICK'S-HOST-NAME
client() {
    stranger=$1
    sick_host=$2
    server=$(address_of server)
    sick=$(address_of sick)
    replicas=$(for _ in $(seq 40); do address_of pool; done | sort -u | xargs | tr ' ' '|')
    say 'call a stranger by address' briefly peer call "$stranger" 8000 &
    say 'send to a stranger by address' briefly peer send "$stranger" 8000 1 &
    can 'ping a stranger by address' ping -c 1 -W 1 "$stranger" &
    say broadcast briefly peer send-to-all 255.255.255.255 8000 &
    say multicast briefly peer send-to-all 239.1.2.3 8000 &
    calls
    names
    wait
}

# Usage: own NAME...
own() {
    for name in "$(hostname)" "$@"; do
        label=$([ "$name" = "$(hostname)" ] && echo 'its host name' || echo "$name")
        port=$((${port:-8100} + 1))
        say "resolve $label" peer resolve "$name"
        can "listen on $label" peer serve itself "$name" $port
        say "call itself as $label" peer call "$name" $port
    done
    say 'call its own address' peer call "$address" 8000
    can 'its address has its host name' test "$(peer reverse "$address" | cut -d. -f1)" = "$(hostname)"
    can 'its address is on eth0' sh -c "ip -4 address show dev eth0 | grep -w $address"
    say 'source of its default route' sh -c "ip route get 192.0.2.1 | sed -n 's/.* src \([0-9.]*\).*/\1/p'"
    say MTU cat /sys/class/net/eth0/mtu
    say netmask sh -c "ifconfig eth0 | sed -n 's/.*Mask://p'"
    say 'IPv6 addresses' awk '{print $6}' /proc/net/if_inet6
    can 'ping its gateway' ping -c 1 -W 1 "$(ip route | awk '/^default/ {print $3}')"
    peer serve itself 127.0.0.1 8200
}

both() {
    say interfaces ls /sys/class/net
    for name in server stranger; do can "call $name" peer call $name 8000; done
}

# Usage: port WHEN
port() {
    server=$(address_of server)
    say "call $1 it listens" peer call server 8101
    say "call its loopback's port $1 it listens" peer call server 8200
}

"$@"
