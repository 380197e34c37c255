#!/usr/bin/env bash
# Stands in for the programs that a host of the lab can't run. ManualTests links it under each of their names.
set -euo pipefail
host=$LAB/$(hostname)

# The host gets its own /run, /etc and /var/lib, so that 'fulcrum init' and 'fulcrum join' can do what they do on a machine.
prepare() {
    mount -t tmpfs crux-test /run
    for folder in /etc /var/lib; do
        mkdir -p /run/layers$folder/{upper,work}
        mount -t overlay crux-test -o "lowerdir=$folder,upperdir=/run/layers$folder/upper,workdir=/run/layers$folder/work" $folder
    done
    rm -rf /etc/crux /var/lib/crux /var/lib/crux-launcher
    mkdir -p /run/systemd/system /run/bin /etc/containers "$host/home"
    printf '[[registry]]\nprefix = "docker.io/library"\nlocation = "%s"\ninsecure = true\n' "$REGISTRY" >/etc/containers/registries.conf
    for name in apt systemctl podman scp ssh poweroff; do
        ln -s "$0" /run/bin/$name
    done
    echo "$1" >"$host/space"
    # At a terminal curl shows no progress either.
    echo no-progress-meter >"$host/home/.curlrc"
}

share() {
    mkdir -p "$2"
    mount --bind "$1" "$2"
}

# Today's build takes the place of the package's files. The user crux may be unable to reach them where they are.
install_crux() {
    share "$REAL_DOTNET" /run/dotnet
    share "$(dirname "$REAL_FULCRUM")" /run/fulcrum
    ln -s /run/fulcrum/fulcrum /run/bin/
    # On a busy machine a command may need more than the default of 5 s.
    printf '#!/bin/sh\ncase "$*" in *--timeout*) ;; *) set -- --timeout 60s "$@" ;; esac\nexec "%s" "$@"\n' "$REAL_CRUX" | install /dev/stdin /run/bin/crux
    sh "$REPOSITORY/deploy/debian/postinst" configure
    install -d -o crux -g crux -m 700 "$host/state"
    install -d -m 711 "$host/launcher"
    share "$host/state" /var/lib/crux
    share "$host/launcher" /var/lib/crux-launcher
    share "$LAB/backups" /var/lib/crux-backups
}

# The launcher and the instances stay.
stop() {
    [ -e /run/fulcrum.pid ] || return 0
    local daemon
    daemon=$(cat /run/fulcrum.pid)
    kill "$daemon"
    while ps -o stat= -p "$daemon" | grep -q '^[^Z]'; do sleep 0.1; done
}

# What fulcrum-launcher.service and fulcrum.service do.
start() {
    ip link set eth0 up
    cat /proc/sys/kernel/random/uuid >"$host/boot_id"
    install -d -o crux -g crux /run/crux
    if [ ! -e /run/fulcrum.pid ]; then
        setsid fulcrum launcher --folder /var/lib/crux-launcher --user crux >>"$host/launcher.log" 2>&1 </dev/null &
    fi
    CRUX__LAUNCHER=/var/lib/crux-launcher setsid env -u CRUX__OPERATOR_KEY --chdir /etc/crux \
        setpriv --reuid crux --regid crux --init-groups fulcrum run >>"$host/fulcrum.log" 2>&1 </dev/null &
    echo $! >/run/fulcrum.pid
    until crux members --socket /run/crux/reeve.sock >/dev/null 2>&1; do
        kill -0 $!
        sleep 0.2
    done
}

power_off() {
    [ -e /run/fulcrum.pid ] || return 0
    ip link set eth0 down
    # The whole group, because a published build is a child of the installed one.
    kill -KILL -- "-$(cat /run/fulcrum.pid)" || true
    rm /run/fulcrum.pid
    fulcrum launcher --folder /var/lib/crux-launcher --stop-all >/dev/null
}

on() {
    nsenter -t "$(cat "$LAB/$1/space")" -n -m -u sh -c "$2"
}

case "$(basename "$0") $*" in
"machine.sh prepare "*) prepare "$2" ;;
"apt install "*) install_crux ;;
"systemctl --quiet is-active fulcrum") [ -e /run/fulcrum.pid ] ;;
"systemctl --quiet enable fulcrum") ;;
"systemctl daemon-reload") ;;
"systemctl restart fulcrum") stop; start ;;
"podman build "*) ;;
"podman save "*) skopeo copy -q "oci:$LAB/python" "docker-archive:$3" ;;
"scp "*) target=${*: -1}; cp -pr "${@:1:$#-1}" "$LAB/$(sed 's/^ci$/node4/; s/^laptop$/node5/; s/^west$/node6/' <<<"${target%:}")/home/" ;;
"ssh "*reboot* | "ssh "*"shutdown -r"*) on "$1" '/run/bin/poweroff -f && /run/bin/systemctl restart fulcrum' ;;
"ssh "*" cat /proc/sys/kernel/random/boot_id") cat "$LAB/$1/boot_id" ;;
"ssh "*"boot_id && crux boot") on "$1" "${2/\/proc\/sys\/kernel\/random/$LAB/$1}" ;;
"poweroff -f") power_off ;;
*) echo "The test has no stand-in for: $(basename "$0") $*" >&2; exit 127 ;;
esac
