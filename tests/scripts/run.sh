# shellcheck shell=bash
# Runs the test projects, in an order that keeps two cores busy.
declare -A started=()
# The projects that take turns on the cores.
active=()

# Usage: start PROJECT [COMMAND...], where the tests run under that command.
start() {
    local project=$1 limit=${CRUX_TEST_TIMEOUT:-$((CRUX_TEST_LONG ? 2400 : 1500))} settings=()
    # tests/machine starts those.
    local options=(-trait- Needs=Machine)
    shift
    # They run under a command only to get a lower priority.
    [ $# -eq 0 ] || limit=$((2 * limit))
    # .NET reads every authority that the machine trusts before it shows a certificate, and no test needs one (ADR 0033).
    settings+=(SSL_CERT_FILE=/dev/null SSL_CERT_DIR=/dev/null TESTINGPLATFORM_TELEMETRY_OPTOUT=1)
    # Each host of a test would watch its settings file with an inotify instance, and there are only 128.
    settings+=(DOTNET_hostBuilder__reloadConfigOnChange=false)
    # Minutes of hot loops gain from the compiler's second look. What runs in real time runs as it is shipped.
    ! is_virtual "$project" || settings+=(DOTNET_TieredPGO=1 DOTNET_TC_CallCountingDelayMs=0 DOTNET_gcConcurrent=0)
    [ "$CRUX_TEST_LONG" = 1 ] || options+=(-trait- Length=Long)
    [ "$project $CRUX_TEST_LONG" != "Crux.System.Tests 1" ] || options+=(-parallelMode none)
    [ "${CI:-}" != true ] || options+=(-failSkips)
    started[$project]=$SECONDS
    # As a job, because other background commands ignore SIGINT. At that signal the tests remove what they have made on this machine.
    set -m
    env "${settings[@]}" timeout --signal=INT --kill-after=20 "$limit" "$@" "tests/$project/bin/Release/net11.0/$project" \
        -noLogo -noColor -noAutoReporters -longRunning 60 "${options[@]}" -result-xml "$results/$project.xml" \
        >"$results/$project.log" 2>&1 </dev/null &
    running[$project]=$!
    set +m
}

is_virtual() { [[ $1 =~ ^Crux\.(Machines|Placement|Simulator)\.Tests$ ]]; }

collect() {
    await_end "$1"
    report "$1" "${codes[$1]}" $((ended[$1] - started[$1]))
}

# Collects the active projects as they end, until at most $1 are left.
collect_down_to() {
    local index
    while [ ${#active[@]} -gt "$1" ]; do
        note_ends
        for index in "${!active[@]}"; do
            has_ended "${active[$index]}" || continue
            collect "${active[$index]}"
            unset "active[$index]"
        done
        sleep 0.1
    done
}

# A project uses about one core, so two run at once. With --long they run one at a time, because the sweeps use both cores.
run_next() {
    collect_down_to $((CRUX_TEST_LONG ? 0 : 1))
    start "$1"
    active+=("$1")
}

run_projects() {
    local project fillers=() in_gaps=(chrt --idle 0 nice -n 19)
    for project in "${projects[@]}"; do
        # Real daemons wait for their timers, and the native compiler often uses one core. What runs in virtual time gets the cores whenever they want none, and only then.
        if is_virtual "$project" && chosen Crux.System.Tests && "${in_gaps[@]}" true 2>/dev/null; then
            fillers+=("$project")
            start "$project" "${in_gaps[@]}"
        fi
    done
    for project in "${projects[@]}"; do
        [[ " ${fillers[*]} " == *" $project "* ]] || needs_programs "$project" || run_next "$project"
    done
    collect_down_to 0
    await_programs
    if $is_whole; then
        export CRUX_FULCRUM=${CRUX_FULCRUM:-$PWD/artifacts/whole/fulcrum/fulcrum} CRUX_CLI=${CRUX_CLI:-$PWD/artifacts/whole/crux/crux}
    fi
    for project in Crux.Daemon.Tests Crux.Monitoring.Tests; do
        ! chosen $project || run_next $project
    done
    collect_down_to 0
    # The system tests use both cores, so they run last.
    ! chosen Crux.System.Tests || run_next Crux.System.Tests
    collect_down_to 0
    for project in "${fillers[@]}"; do
        collect "$project"
    done
}

# Alone, because emulation takes both cores.
run_machine() {
    local began=$SECONDS log=$results/machine.log bad=0
    tests/machine/run </dev/null 2>&1 | tee "$log" | { grep --line-buffered -E '^(ok|FAIL) |^Building' || true; } || bad=1
    [ "$bad" -eq 0 ] || tail -n 40 "$log" | sed 's/^/    /'
    count tests/machine "$(grep -c '^ok ' "$log" || true)" "$bad" $((SECONDS - began))
}
