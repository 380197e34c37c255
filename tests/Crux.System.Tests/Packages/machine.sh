#!/usr/bin/env bash
# Installs the .deb and the tarball of a folder on a copy-on-write view of this machine. PackageTests runs it in namespaces of its own.
set -euxo pipefail
[ $$ -eq 1 ]
packages=$1
mount -t tmpfs crux-test /run
for folder in /etc /usr /var /lib; do
    [ ! -L $folder ] || continue
    mkdir -p /run/layers$folder/{upper,work}
    mount -t overlay crux-test -o "lowerdir=$folder,upperdir=/run/layers$folder/upper,workdir=/run/layers$folder/work" $folder
done
rm -rf /etc/crux /var/lib/crux /var/lib/crux-launcher
mkdir /run/dotnet /run/operator
mount --bind "$DOTNET_ROOT" /run/dotnet
export DOTNET_ROOT=/run/dotnet PATH=/usr/bin:/usr/sbin:/bin:/sbin
cd /run/operator

dpkg --ignore-depends=aspnetcore-runtime-11.0 -i "$packages"/*.deb
crux secret new mill
crux secret new other
fulcrum join mill.flock --address 127.0.0.1 --range 127.0.0.1/32 --rack r7
fulcrum join mill.flock --name n1
if fulcrum join other.flock; then exit 1; fi
[ "$(systemctl is-enabled fulcrum)" = enabled ]
[ "$(stat -c '%U %a' /etc/crux/mill.flock)" = "crux 600" ]

# A running node gets its settings back if it does not start with new ones.
mkdir -p /run/systemd/system /run/stub
printf '#!/bin/sh\n[ "$1" != restart ] || ! grep -q nonsense /etc/crux/appsettings.json\n' | install /dev/stdin /run/stub/systemctl
cp /etc/crux/appsettings.json before.json
if PATH=/run/stub:$PATH fulcrum join /etc/crux/mill.flock --range nonsense 2>error; then exit 1; fi
grep 'previous settings' error
cmp before.json /etc/crux/appsettings.json
rmdir /run/systemd/system

# What the unit does at boot.
install -d -o crux -g crux /run/crux
env --chdir /etc/crux setpriv --reuid crux --regid crux --init-groups /usr/lib/crux/fulcrum run &
until crux members | grep 'n1 .* r7'; do kill -0 $!; sleep 0.5; done
kill $!
wait $!

mkdir -p /var/lib/crux-launcher/{volumes/data,instances}
useradd --home-dir /run/ann ann
install -D /dev/null /run/ann/.config/crux/default.operator
dpkg --purge crux | grep "key /run/ann/.config/crux/default.operator was kept"
[[ $(ls /var/lib/crux-launcher/*) = data && ! -e /etc/crux && ! -e /var/lib/crux && ! -e /usr/lib/crux ]]

tar -xf "$packages"/*.tar.gz
crux-*/install

# A flock of one. The stub stands in for systemd, and starts the node as its unit does.
mkdir -p /run/systemd/system /run/home
install /dev/stdin /run/stub/systemctl <<'STUB'
#!/bin/sh
case "$*" in
*is-active*) [ -e /run/node.pid ] ;;
restart*) [ -e /run/node.pid ] || { env --chdir /etc/crux setpriv --reuid crux --regid crux --init-groups fulcrum run >/run/node.log 2>&1 & echo $! >/run/node.pid; } ;;
esac
STUB
(
    export HOME=/run/home PATH=/run/stub:$PATH
    install -d -o crux -g crux /run/crux /var/lib/crux
    fulcrum init --address 127.0.0.1 --range 127.0.0.1/32 | grep 'fulcrum join main.flock'
    [ "$(stat -c %a ~/.config/crux/default.operator)" = 600 ]
    crux manifest set shop copies=1
    fulcrum init
    if fulcrum init other 2>error; then exit 1; fi
    grep 'a node already' error
)
kill "$(cat /run/node.pid)"
rm -r /run/systemd/system /etc/crux/appsettings.json
fulcrum join other.flock | grep hall1/other
