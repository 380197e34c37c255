#!/bin/sh
# Writes down what is left of its earlier runs, and which signal ends this one. A file /crash makes it fail.
run=$(($(cat /named/runs 2>/dev/null || echo 0) + 1))
note() { echo "@ $1 = $2" >>/named/report; }
for place in /layer /named/mark /anonymous/mark /of-image/mark /memory/mark /dev/shm/mark /etc/hosts; do
    note "run $run finds $place" "$(grep -q kept $place 2>/dev/null && echo yes || echo no)"
    [ ! -d "$(dirname $place)" ] || echo '# kept' >>$place
done
for signal in TERM INT QUIT USR1 USR2 37; do
    # shellcheck disable=SC2064
    trap "note 'run $run ends by' $signal; exit 0" $signal
done
# A signal to stop is for the first process alone.
sh -c "trap 'echo @ child of run $run gets = a signal >>/named/report' TERM USR2 37; while :; do sleep 0.1; done" &
echo $run >/named/runs
until rm /crash 2>/dev/null; do sleep 0.1; done
exit 3
