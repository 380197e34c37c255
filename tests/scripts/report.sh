# shellcheck shell=bash
# Counts the results, and ends ./test with its last line, however it ends.
passed=0
failed=0
# The pids of what runs in the background, by name. Each has a process group of its own, which a terminal's Ctrl-C does not reach.
declare -A running=()
# The exit code of each one that has ended, and the second at which it did.
declare -A codes=() ended=()

# Call it often: pids are used again within minutes, and the shell then forgets the exit code that it kept for one.
note_ends() {
    local name
    for name in "${!running[@]}"; do
        kill -0 "${running[$name]}" 2>/dev/null && continue
        codes[$name]=0
        wait "${running[$name]}" || codes[$name]=$?
        ended[$name]=$SECONDS
        unset "running[$name]"
    done
}

has_ended() { [ -n "${ended[$1]:-}" ]; }

await_end() {
    until has_ended "$1"; do
        sleep 0.1
        note_ends
    done
}

say() { printf '%s\n' "$*"; }

finish() {
    restore_limits
    say "$passed passed, $failed failed"
    [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ] && exit 0
    exit 1
}

# Whatever goes wrong outside the tests is a failure too.
refuse() {
    trap '' INT TERM HUP
    [ ${#running[@]} -eq 0 ] || { kill -INT "${running[@]}" && wait "${running[@]}"; } 2>/dev/null || true
    say "$*" >&2
    failed=$((failed + 1))
    finish
}
trap 'refuse "Interrupted: what did not end is not counted."' INT TERM HUP

# Usage: count NAME PASSED FAILED SECONDS [REMARK]
count() {
    passed=$((passed + $2))
    failed=$((failed + $3))
    printf '%-28s %5d passed %4d failed %4d s%s\n' "$1" "$2" "$3" "$4" "${5:-}"
}

# Counts a project that has ended, by the summary in its log. Usage: report PROJECT EXIT_CODE SECONDS
report() {
    local project=$1 code=$2 log=$results/$1.log good=0 bad=0 remark=''
    local summary='Total: ([0-9]+), Errors: ([0-9]+), Failed: ([0-9]+), Skipped: ([0-9]+)'
    if [[ $(tail -n 5 "$log") =~ $summary ]]; then
        good=$((BASH_REMATCH[1] - BASH_REMATCH[3] - BASH_REMATCH[4]))
        bad=$((BASH_REMATCH[2] + BASH_REMATCH[3]))
        [ "${BASH_REMATCH[4]}" -eq 0 ] || remark=", ${BASH_REMATCH[4]} skipped"
    fi
    # A run that ends badly for a reason that no test shows is a failure all the same. So is one that found nothing to run.
    if [ "$bad" -eq 0 ] && { [ "$code" -ne 0 ] || [ "$good" -eq 0 ]; }; then
        bad=1
        case $code in
            0) remark=", and has no test" ;;
            124 | 137) remark=", and did not end in time" ;;
            *) remark=", and crashed with exit code $code" ;;
        esac
    fi
    count "$project" "$good" "$bad" "$3" "$remark"
    [ "$bad" -eq 0 ] || show_failures "$project"
}

# Also copies the log to where a run that passes leaves it alone.
show_failures() {
    local kept=$results/$1.failed.log
    cp "$results/$1.log" "$kept"
    { grep -a -A40 '\[FAIL\]' "$kept" || tail -n 40 "$kept"; } | cut -c 1-400 | sed -n '1,600s/^/    /p'
    grep -a '\[FAIL\]' "$kept" || true
    say "    Again: tests/$1/bin/Release/net11.0/$1 -method '*.NAME'   (all output: $kept)"
}
