# shellcheck shell=bash
# Turns the arguments of ./test into the projects that it runs.
projects=()
# Whether no project was named, and whether tests/machine runs.
is_whole=true
boots=false
# A long test has [Trait("Length", "Long")]. Sweeps of seeds read this variable.
export CRUX_TEST_LONG=0

# Their decisions run in memory, and none starts fulcrum.
readonly quick=(Architecture Backups Compose Ingress Khan Listening Overlay Placement Services)

chosen() { [[ " ${projects[*]} " == *" $1 "* ]]; }

# Prints the projects whose names contain one of the words; without words, all.
list_projects() {
    local path name word
    for path in tests/*.Tests/*.Tests.csproj; do
        name=$(basename "$path" .csproj)
        for word in "${@:-}"; do
            [[ ${name,,} != *"${word,,}"* ]] || { say "$name"; break; }
        done
    done
}

choose_projects() {
    local argument words=()
    [[ " $* " != *" --long "* ]] || CRUX_TEST_LONG=1
    for argument in "$@"; do
        case $CRUX_TEST_LONG:$argument in
            ?:-h | ?:--help) usage; exit 0 ;;
            ?:--list) list_projects; exit 0 ;;
            ?:--long) continue ;;
            ?:--quick) words+=("${quick[@]/#/Crux.}") ;;
            ?:-*) usage >&2; exit 2 ;;
            1:machine) boots=true ;;
            *) words+=("$argument") ;;
        esac
        is_whole=false
    done
    if $is_whole || [ ${#words[@]} -gt 0 ]; then
        mapfile -t projects < <(list_projects "${words[@]}")
        [ ${#projects[@]} -gt 0 ] || refuse "No test project matches '${words[*]}'. There are: $(list_projects | xargs)"
    fi
    if [ "$(id -u) $(uname -m)" = "0 x86_64" ] && ! is_unshared; then
        [ "$CRUX_TEST_LONG $is_whole" != "1 true" ] || boots=true
    elif $boots; then
        refuse "tests/machine needs root on an x64 machine."
    fi
}
