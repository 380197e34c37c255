#!/bin/sh
# Usage: project.sh FOLDER ADDRESS. Makes the project for one engine, whose machine has that address.
set -eu
mkdir -p "$1/keys" "$1/folder/inner" "$1-mounts/data" "$1-mounts/films"
cp "$(dirname "$0")/compose.yaml" "$1"
cd "$1"
printf 'PASSWORD=pear\nVERSION=1\nNODE=%s\nMOUNTS=%s\n' "$2" "$1-mounts" >.env
printf 'FROM_FILE=plum\nQUOTED="a b"\n' >more.env
echo from=file >labels
echo 'require("x")' >index.js
echo true >start.sh
echo b=2 >theirs.conf
chown 1000:1000 theirs.conf
chmod 664 theirs.conf
echo a=1 >folder/a.conf
echo true >folder/inner/run
chmod 755 start.sh folder/inner/run
for name in own group root; do echo quince >keys/$name.key; done
chown 70:71 keys/own.key
chown 0:71 keys/group.key
chmod 400 keys/own.key keys/root.key
chmod 640 keys/group.key
cd "$1-mounts"
echo row >data/table
echo film >films/one
chown -R 70:71 data
chmod 600 data/table
