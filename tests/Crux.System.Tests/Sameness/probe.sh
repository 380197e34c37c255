#!/bin/sh
# Reports all that a container can see, as lines "@ KEY = VALUE". It knows nothing of the engine that runs it.
# LOOK names further paths to describe, SYSCTLS further kernel settings, and CALL hosts to fetch a page from.
say() { key=$1; shift; echo "@ $key = $(echo $*)"; }
can() { key=$1; shift; if ("$@") >/dev/null 2>&1; then echo "@ $key = yes"; else echo "@ $key = no"; fi; }
create() { mkdir "$1/.probe$$" && rmdir "$1/.probe$$"; }
runs() { cp /bin/calls "$1/.calls$$" && "$1/.calls$$" euid; code=$?; rm -f "$1/.calls$$"; return $code; }

process() {
    say user "$(id -u):$(id -g)"
    for group in $(sed -n 's/^Groups://p' /proc/$$/status); do echo "@ group $group = member"; done
    say directory "$(pwd)"
    say umask "$(umask)"
    tr '\0' '\n' </proc/$$/environ | sed -E 's/^([^=]*)=/@ variable \1 = /'
    sed -nE 's/^(Cap[A-Za-z]+|NoNewPrivs|Seccomp):\t/@ status \1 = /p' /proc/$$/status
}

main_process() {
    say arguments "$(printf '<%s>' "$@")"
    say pid "$([ $$ = 1 ] && echo 1 || echo other)"
    # A shell changes these, so the entry point has noted them before.
    echo "$NOTED" | tr '\t' '\n'
    sed -nE 's/^Max ([a-z ]+[a-z]) +([0-9]+|unlimited) +([0-9]+|unlimited).*/@ limit \1 = \2 \3/p' /proc/$$/limits
    say 'user map' "$(awk '{print $1, ($2 == 0 ? "same" : "other"), $3}' /proc/self/uid_map)"
    say 'oom score' "$(cat /proc/$$/oom_score_adj)"
    can 'sees other processes' grep -aqE 'dockerd|fulcrum' /proc/[0-9]*/cmdline
    calls report
}

mounts() {
    # The kind and the size matter only where a file system is in memory. Below a mount of the node, the machine decides.
    awk '$2 !~ "^/(sys/fs/cgroup|host|host-proc|host-sys)/" {
        line = ""; count = split($4, options, ",")
        for (i = 1; i <= count; i++)
            if (options[i] ~ /^(ro|rw|nosuid|nodev|noexec)$/ || ($3 == "tmpfs" && options[i] ~ /^size=/)) line = line " " options[i]
        if ($3 ~ /^(tmpfs|proc|sysfs|devpts|mqueue|overlay)$/) line = " " $3 line
        found[$2] = line
    } END { for (path in found) print "@ mount " path " =" found[path] }' /proc/mounts
    for path in /* /dev/*; do
        stat -c '@ entry %n = %F %a %u:%g %t,%T' "$path"
    done
    for path in /proc/kcore /proc/keys /proc/timer_list; do
        say "read $path" "$(head -c 1 $path 2>/dev/null | wc -c)"
    done
    say 'read /sys/firmware' "$(ls /sys/firmware 2>/dev/null | wc -l)"
    [ -z "${ON_HOST_NETWORK:-}" ] && say interfaces "$(ls /sys/class/net)"
    for path in /etc/hosts /etc/resolv.conf /etc/hostname; do
        say "file $path" "$(stat -c '%F %a %u:%g' $path)"
    done
}

writes() {
    for path in / /tmp /dev /dev/shm /etc; do can "write $path" create $path; done
    for path in /etc/hosts /etc/resolv.conf /etc/hostname /dev/null /dev/stdout /dev/stderr; do
        can "write $path" sh -c ": >>$path"
    done
    can 'write a sysctl' sh -c 'value=$(cat /proc/sys/kernel/shmmni); echo $value >/proc/sys/kernel/shmmni'
    can 'run from /dev/shm' runs /dev/shm
    can 'make a device' mknod /open/null c 1 3
    can 'give a file to 70' sh -c 'touch /open/given && chown 70:71 /open/given'
    can 'give a file to 100000' sh -c 'touch /open/given && chown 100000 /open/given'
    say setuid "$(/odd/setuid euid 2>&1)"
    say 'file capabilities' "$(/odd/capable capabilities 2>/dev/null || echo refused)"
}

# Where the runtimes of Java, .NET and Go look: the mount of the controller, and below it the process's own cgroup.
cgroup() {
    own=$(sed -nE "s/^[0-9]+:([^:]*,)?$1(,[^:]*)?://p" /proc/self/cgroup)
    kind='cgroup '
    [ -n "$own" ] || { own=$(sed -n 's/^0:://p' /proc/self/cgroup); kind='cgroup2 '; }
    set -- $(grep " /sys/fs/cgroup.* - $kind" /proc/self/mountinfo | grep -E "cgroup2 |[ ,]$1(,|\$)" | tail -n 1 | cut -d' ' -f4,5) "$2" "$3"
    say "cgroup $3" "$(cat "$2/${own#"$1"}/$3" "$2/${own#"$1"}/$4" 2>/dev/null)"
}

limits() {
    cgroup memory memory.limit_in_bytes memory.max
    cgroup memory memory.memsw.limit_in_bytes memory.swap.max
    cgroup memory memory.soft_limit_in_bytes memory.low
    cgroup cpu cpu.cfs_quota_us cpu.max
    cgroup cpu cpu.shares cpu.weight
    cgroup pids pids.max none
    # MongoDB, MySQL and many scripts read fixed paths.
    say 'cgroup memory at the usual path' "$(cat /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory.max 2>/dev/null)"
    can 'cgroup has cpuset' test -e /sys/fs/cgroup/cpuset/cpuset.cpus -o -e /sys/fs/cgroup/cgroup.controllers
    can 'write its cgroup' create "$(ls -d /sys/fs/cgroup/memory /sys/fs/cgroup 2>/dev/null | tail -n 1)"
    for name in net.ipv4.ip_unprivileged_port_start kernel.domainname ${SYSCTLS:-}; do
        say "sysctl $name" "$(sysctl -n "$name" 2>&1)"
    done
}

# An engine may choose the host name and the address. What matters is that they are the same in every place.
neutral() { sed -E "s/\\b$host\\b/HOST/g; s/\\b${address:-none}\\b/ADDRESS/g"; }

names() {
    say 'host name' "$host"
    [ -n "${ON_HOST_NETWORK:-}" ] || say 'full name' "$(hostname -f 2>&1 | neutral)"
    say 'in /etc/hostname' "$(cat /etc/hostname 2>&1 | neutral)"
    say 'in /etc/resolv.conf' "$(grep -vE '^#|^$' /etc/resolv.conf | sort)"
    for name in localhost ip6-localhost ip6-allnodes machine-only "$host" ${NAMES:-}; do
        say "in /etc/hosts $(echo "$name" | neutral)" "$(awk -v name="$name" '{for (i = 2; i <= NF; i++) if ($i == name) print $1}' /etc/hosts | sort -u | neutral)"
    done
    for name in ${LOOK_UP:-}; do
        say "look-up $name" "$(timeout 5 nslookup -type=a "$name" 2>&1 | sed -n '3,$s/^Address: //p')"
    done
    can 'ping itself' ping -c 1 -W 1 127.0.0.1
    [ -z "${PING:-}" ] || can 'ping a neighbour' ping -c 1 -W 3 "$PING"
    for name in ${CALL:-}; do
        can "call $name" timeout 5 nc "$name" 8000 </dev/null
    done
}

files() {
    for top in ${LOOK:-}; do
        [ -e "$top" ] || say "file $top" missing
        find "$top" 2>/dev/null | while read -r path; do
            say "file $path" "$(stat -c '%F %a %u:%g' "$path") $(readlink "$path") $([ ! -f "$path" ] || { md5sum <"$path" | cut -c1-8; } 2>/dev/null)"
            # A directory of a volume has the time at which Docker filled it.
            [ "$top" = /odd ] || { [ "$top" = /filled ] && [ ! -d "$path" ]; } || continue
            say "details $path" "$(stat -c %Y "$path") $([ -d "$path" ] || stat -c %h "$path") $(calls attributes "$path")"
        done
        if [ -d "$top" ]; then can "write $top" create "$top"; can "run from $top" runs "$top"; else can "write $top" sh -c ": >>$top"; fi
    done
}

host=$(hostname)
address=$(ip -4 -o address show dev eth0 2>/dev/null | sed -nE 's|.*inet ([0-9.]+).*|\1|p')
if [ "${1:-}" = exec ]; then
    process | sed -E "s/^@ /@ exec /; s/\\b$host\\b/HOST/"
    exit
fi
if [ -z "${NOTED:-}" ]; then
    echo 'Start it through "calls start".'
    exit 1
fi
# As a server does, it gives up if its port is taken.
[ -z "${LISTEN:-}" ] || httpd -p "$LISTEN" || exit 1
process | grep -v '^@ variable NOTED' | sed -E "s/^(@ variable HOSTNAME = )$host\$/\\1HOST/"
main_process "$@"
names
files
mounts
limits
writes
echo '@ end = reached'
trap 'exit 0' TERM
while :; do sleep 3600 & wait; done
