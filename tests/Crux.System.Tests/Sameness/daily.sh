#!/bin/bash
# Uses the daily commands on the project of daily.yaml. Its output must be the same for both engines, "docker" and "crux".
# The second argument names one of its parts, which build on each other.
if [ "$1" = docker ]; then
  at() { echo "daily-$1-1"; }
  copy() { docker cp "$@"; }
  inside() { local service=$1 user=$2; shift 2; docker exec -i ${user:+--user "$user"} "$(at "$service")" "$@"; }
  once() { docker-compose --progress quiet run --rm --no-deps -T "${options[@]}" "$@"; }
else
  at() { echo "daily-$1"; }
  copy() { crux --timeout 60s cp "$@" | { [ "${*: -1}" = - ] && cat || cat >/dev/null; }; return "${PIPESTATUS[0]}"; }
  inside() { local service=$1 user=$2; shift 2; crux --timeout 60s exec -i ${user:+--user "$user"} "$(at "$service")" -- "$@"; }
  once() { local service=$1; shift; crux --timeout 60s run --rm -i "${options[@]}" "$(at "$service")" -- "$@"; }
fi
exec </dev/null
# Messages differ, and so do the exit codes of refusals.
try() { "$@" 2>/dev/null || echo refused; }
step() { echo "@ $*"; }
# Crux's containers have one group more.
ids='echo $(id -u) $(id -g) $(id -G | tr " " "\n" | grep -v 65536 | sort -n) $HOME'
show='for f in $(find . | sort); do [ $f = . ] || { stat -c "%n %F %a %u:%g" $f; [ -d $f ] || stat -c "  %h %s %Y" $f; }; done'
prepare='rm -rf /to; mkdir -p /to/folder; cd /to; echo old >old; ln -s folder to-folder; ln -s /to/folder/new dangling; touch -h -d @1500000000 *'
web=$(at web)

copy_in() {
  while read -r source destination flag; do
    step "in $source $destination $flag"
    inside web root sh -c "$prepare" </dev/null
    try copy $flag "from/$source" "$web:/to/$destination" </dev/null
    inside web root sh -c "cd /to; $show" </dev/null
  done
}

users() {
  inside web root sh -c 'echo late:x:501:502::/late:/bin/sh >>/etc/passwd'
  for user in "" root app 70 app:extra 5:6 5 :extra app: late ghost app:ghost; do
    step "user $user"; inside web "$user" sh -c "$ids" >out 2>/dev/null && cat out || echo refused
  done
}

files_in() {
  rm -rf from back; mkdir -p from/dir/sub; cd from
  echo one >file; chown 1234:1235 file; chmod 4750 file
  echo two >dir/sub/inner; ln dir/sub/inner dir/hard; ln -s /etc dir/absolute; ln -s sub dir/relative; mkfifo dir/pipe
  ln -s dir link; ln -s file file-link; chown 55:56 dir; chmod 2750 dir; find . -exec touch -h -d @1600000000 {} +
  cd ..
  copy_in <<END
file new
file new/
file no/new
file old
file folder
file to-folder
file dangling
file/ folder
END
}

folders_in() {
  copy_in <<END
dir new
dir new/
dir old
dir folder
dir/ folder
dir/. folder
dir/. new
link folder
link/ folder
file-link new -L
file-link folder -L
none folder
END
}

archives_in() {
  step "in archives"
  inside web root sh -c "$prepare"
  tar -C from -c file dir/sub/inner | try copy - "$web:/to/folder"
  tar -C from -cz dir | try copy - "$web:/to"
  tar -C from -c file | try copy - "$web:/to/old"
  inside web root sh -c "cd /to; $show"
}

files_out() {
  # Docker keeps the setuid bit of what it copies out.
  chmod u-s from/file; copy from "$(at bare):/from"
  while read -r source destination flag; do
    step "out $source $destination $flag"
    rm -rf back; mkdir -p back/folder; echo old >back/old; touch -d @1500000000 back/old
    try copy $flag "$(at bare):$source" "back/$destination" </dev/null
    (cd back; sh -c "$show")
  done <<END
/from/file new
/from/file new/
/from/file old
from/file folder
/from/dir new
/from/dir old
/from/dir folder
/from/dir/. folder
/from/link folder
/from/link/ folder
/from/file-link new -L
/from/link/sub/inner folder
/from/none folder
END
  for source in /from/dir /from/dir/. /from/file; do
    step "out $source -"; copy "$(at bare):$source" - | tar -t | sort
  done
}

one_off() {
  options=()
  step "once: streams and exit code"; echo typed | once web sh -c 'cat; echo hidden >&2; exit 7' 2>errors; echo "$? $(grep -c hidden errors)"
  step "once: user, secrets and entry point"; once web sh -c "$ids"'; echo $PASSWORD $WRAPPED'
  step "once: volume"; once web sh -c 'echo made >/data/made; touch /spare/gone'; inside web "" sh -c 'stat -c %u:%g /data/made; cat /data/made; ls /spare'
  step "once: its name leads to the service"
  once web sh -c 'httpd -p 8080 -h /etc; for i in 1 2 3 4 5 6; do wget -qO- http://web:8080/made; done; [ $HOSTNAME != $(cat /data/host) ] && echo other host'
  step "once: entry point of the project"; once wrapped sh -c 'echo $WRAPPED $$'
  step "once: no entry point"; once replaced sh -c 'echo none: $WRAPPED'
  options=(--user 5:6); step "once: --user"; once web sh -c "$ids"
  options=(--entrypoint busybox); step "once: --entrypoint"; once wrapped echo replaced
  options=(--entrypoint ""); step "once: empty --entrypoint"; once web sh -c 'echo none: $WRAPPED'
}

"$2"
