# shellcheck shell=bash
# Builds the tests, and the programs that some of them run.
programs=()

build_tests() {
    local project list=''
    if $is_whole; then
        .ci/format || return 1
        say "Building (Release)"
        compile build Crux.slnx -nodeReuse:false -p:CruxSkipReadyToRun=$((CRUX_TEST_LONG ? 0 : 1))
    elif [ ${#projects[@]} -gt 0 ]; then
        say "Building (Release)"
        for project in "${projects[@]}"; do
            list+="${list:+,}\"tests/$project/$project.csproj\""
        done
        echo "{\"solution\": {\"path\": \"../../Crux.slnx\", \"projects\": [$list]}}" >"$results/chosen.slnf"
        compile build "$results/chosen.slnf" -nodeReuse:false
    fi
}

needs_programs() { [[ $1 =~ ^Crux\.(Daemon|Monitoring|System)\.Tests$ ]]; }

# They are built beside the other projects' tests, and give way to them.
start_programs() {
    local command
    # UpgradeTests, which are long, run the last release.
    [ "$CRUX_TEST_LONG" = 0 ] || ! chosen Crux.System.Tests || programs+=("tests/build-release 5cb88fe7")
    # Users get native programs, in which reflection can fail only at run time. The native compiler often uses one core, so both are built at once.
    ! $is_whole || programs+=("deploy/build fulcrum" "deploy/build crux")
    set -m
    for command in "${programs[@]}"; do
        # shellcheck disable=SC2086
        timeout --signal=INT 1h nice -n 10 $command >"$(log_of "$command")" 2>&1 </dev/null &
        running[$command]=$!
    done
    set +m
}

log_of() { echo "$results/$(basename "${1// /-}").log"; }

await_programs() {
    local command
    for command in "${programs[@]}"; do
        await_end "$command"
        [ "${codes[$command]}" -eq 0 ] || refuse "$(cat "$(log_of "$command")")"$'\n'"'$command' failed; its output is above."
    done
    programs=()
}
