# shellcheck shell=bash
# Provides what a section of a guide takes for granted. Reader reads this into node1's shell first, with "PAGE: HEADING" as the argument.
set -e
here=$(dirname "${BASH_SOURCE[0]}")

# Runs a command in the home folder of a host. ci is node4, laptop node5, and west node6.
on() {
    HOME=$LAB/$1/home nsenter -t "$(cat "$LAB/$1/space")" -n -m -u bash -ec "cd; $2"
}

eventually() {
    until "$@"; do sleep 0.5; done
}

# The machine ci takes alerts for the guide's host names, with a certificate that the nodes trust.
receive_alerts() {
    local names=(ntfy.example monitor.example chat.example) node
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=receiver -keyout "$LAB/receiver.key" \
        -out "$LAB/receiver.pem" -addext "subjectAltName=$(IFS=,; echo "${names[*]/#/DNS:}")"
    on node4 "python3 '$here/receiver.py' '$LAB/receiver.pem' '$LAB/receiver.key' &>receiver.log &"
    for node in node1 node2 node3; do
        on $node "echo 10.77.0.4 ${names[*]} >>/etc/hosts; install -m 644 '$LAB/receiver.pem' /etc/ssl/certs"
    done
    eventually curl --cacert "$LAB/receiver.pem" https://ntfy.example
}

# Applies the list that comes on standard input. Further arguments are for 'crux apply'.
apply() {
    cat >"$1.khan"
    crux apply "$1.khan" --wait "${@:2}"
}

lose_with_its_disk() {
    on "$1" '/run/bin/poweroff -f; find /etc/crux /var/lib/crux /var/lib/crux-launcher -xdev -mindepth 1 -delete'
}

case "${1#docs/guides/}" in
"postgresql.md: Restore one table") crux exec shop-db -- psql -U postgres -c 'drop table guests' ;;
"deploy-from-ci.md: 3. Go back")
    on node4 'cd shop; sed -i s/Welcome/Goodbye/ app.py; crux apply compose.yaml --wait --context prod'
    ;;
"instances.md: Run a command in an instance") echo 'create table orders (id int);' >dump.sql ;;
"instances.md: Run a one-off command")
    echo 'import psycopg2; db = psycopg2.connect(""); db.cursor().execute("alter table orders add price int"); db.commit()' >migrate.py
    ;;
"instances.md: Copy files") mkdir uploads; echo picture >uploads/ann.png ;;
"alerts.md: Get alerts") receive_alerts ;;
"alerts.md: Choose who gets what") crux horde create team-a --nodes all ;;
"dashboard.md: Use the dashboard")
    on node5 '/run/bin/apt install crux'
    crux operator add alice --role operate
    crux status --json | grep -oP '"node":\{"id":"\K\w+' >node-id
    scp alice.operator* node-id laptop:
    ;;
"ingress.md: Put a service on the web")
    cp "$here/server.py" .
    apply demo <<'LIST'
run demo1 {
  exec "/usr/bin/python3" "server.py"
  file "server.py" from "server.py"
  port http
  check tcp on http
  route "demo.internal" to http
}
LIST
    ;;
"ingress.md: The DNS challenge") openssl rand -base64 32 >tsig.secret ;;
"route-options.md: Redirect, guard and tune a route")
    apply login <<'LIST'
run login1 {
  exec "/usr/bin/python3" "server.py"
  file "server.py" from "server.py"
  port http
  check tcp on http
}
LIST
    ;;
"route-options.md: Compress answers, and limit uploads") truncate -s 2M big ;;
"route-options.md: Serve a protocol other than HTTP") cp "$here/echo.py" . ;;
"compose.md: Services that manage Docker")
    for name in autoheal traefik; do
        sed -i "/^services:/a\\  $name: {image: $name, volumes: [/var/run/docker.sock:/var/run/docker.sock]}" compose.yaml
    done
    ;;
"load.md: Scale by requests")
    for list in shop site demo echo edge; do
        crux delete $list --wait
    done
    ;;
"load.md: If it can't start")
    for node in node1 node2 node3; do
        on $node 'touch /etc/broken'
    done
    eventually sh -c 'crux ps wiki1 | grep asleep'
    ;;
"peers.md: Peers")
    on node6 '/run/bin/apt install crux; fulcrum init west; crux horde create store --nodes all'
    crux horde create store --nodes all
    crux publish "$(dirname "$LIBRARY_SERVICE")" --as db3_1 --horde store
    apply db --horde store <<'LIST'
run db3 {
  args "serve" "--name" "east"
  env DOTNET_ROOT = "/run/dotnet"
}
LIST
    ;;
"upgrading.md: Upgrading Crux")
    on node6 '/run/bin/poweroff -f'
    # Today's build is there already.
    printf '#!/bin/sh\nmkdir -p artifacts/whole; cp -r /run/fulcrum artifacts/whole\n' | install -D /dev/stdin deploy/build
    ;;
"backup.md: Restoring a volume")
    crux update fulcrum --to image --wait
    install -d -o crux -g crux /var/lib/crux-backups/shop
    crux backup target set /var/lib/crux-backups/shop
    crux backup now
    ;;
"backup.md: If its node is gone")
    crux volume rm trial1.0.data
    crux volume move shop-db.0.data --to node3 --wait
    lose_with_its_disk node3
    eventually sh -c 'crux ps 2>&1 | grep "lost node3"'
    ;;
"backup.md: Restoring the site")
    eventually crux backup now
    lose_with_its_disk node1
    lose_with_its_disk node2
    for node in node1 node2 node3; do
        on $node 'ip link set eth0 up'
        scp ~/.config/crux/main.flock $node:
    done
    cp ~/.config/crux/main.flock .
    ;;
"backup.md: A lost majority")
    eventually crux node safe-to-stop node2 --allow-stop
    lose_with_its_disk node2 &
    lose_with_its_disk node3
    wait $!
    eventually sh -c 'test "$(crux members | grep -c alive)" = 1'
    # It has nothing to do if node1 has evicted them already.
    crux flock accept-loss || true
    eventually crux flock refound --yes
    ;;
esac
