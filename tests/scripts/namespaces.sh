# shellcheck shell=bash
# Tests make network namespaces. That needs root, or a user namespace in which they are root.

# Tests of many hosts raise the kernel's limits on neighbours, which hold for the whole machine.
declare -A limits=()
for limit in /proc/sys/net/ipv4/neigh/default/gc_thresh{1,2,3}; do
    [ ! -w "$limit" ] || limits[$limit]=$(<"$limit")
done

restore_limits() {
    local limit
    for limit in "${!limits[@]}"; do
        echo "${limits[$limit]}" 2>/dev/null >"$limit" || true
    done
}

is_unshared() { [ "${CRUX_TEST_UNSHARED:-}" = 1 ]; }

demand_namespaces() {
    if [ "$(id -u)" -ne 0 ]; then
        unshare -Urnm true 2>/dev/null || refuse "This system refuses user namespaces. Run './test' as root, or allow them:" \
            "'sudo sysctl -w kernel.unprivileged_userns_clone=1 kernel.apparmor_restrict_unprivileged_userns=0 user.max_user_namespaces=15000'."
    elif chosen Crux.System.Tests || chosen Crux.Node.Tests; then
        unshare -nm true 2>/dev/null || refuse "Root may make no namespaces here. Where this is a container, start it with '--privileged'."
    fi
}

restart_unshared() {
    say "Not root: going on inside 'unshare -Urnm'"
    CRUX_TEST_UNSHARED=1 exec unshare -Urnm "$BASH" ./test "$@"
}

# A new network namespace has its loopback down, and 'ip netns' keeps its names in /run.
prepare_namespace() {
    export PATH=$PATH:/usr/sbin:/sbin
    is_unshared || return 0
    ip link set lo up || refuse "Could not bring the loopback up in the new namespace. Run ./test as root."
    mount -t tmpfs crux-test /run 2>/dev/null || say "Could not mount a /run of our own, so tests that use 'ip netns' will fail. Run ./test as root for those."
}
