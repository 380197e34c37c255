# shellcheck shell=bash
# Read by ./run: the tutorial on a fresh machine. PackagedTutorialTests reads the page, and compares the output with it.

publish_image() {
    skopeo copy -q --retry-times 3 --dest-tls-verify=false "oci:$CRUX_TEST_IMAGES/${1%:*}" "docker://$host_address:5000/$1"
}

# The tutorial gives its first machine the address that the host has here.
type_in_machine() {
    guest "exec 2>&1; [ ! -d shop ] || cd shop"$'\n'"${1//$host_address/$guest_address}" </dev/null
}

the_tutorial_works_from_the_package() {
    make_disk
    power_on
    guest 'cat >crux_new.deb' <"$(echo "$packages"/crux_*_amd64.deb)"
    guest install -D /dev/stdin /opt/test/steps <tests/machine/steps
    step prepare_for_the_tutorial "$host_address:5000"

    export CRUX_TEST_IMAGES=$work/images
    printf 'version: 0.1\nstorage: {filesystem: {rootdirectory: %s}}\nhttp: {addr: "%s"}\n' "$work/registry" "$host_address:5000" >"$work/registry.yml"
    docker-registry serve "$work/registry.yml" >"$logs/registry.log" 2>&1 &
    local registry=$!
    export work host_address guest_address step_seconds
    export -f guest publish_image type_in_machine
    tests/Crux.System.Tests/bin/Release/net11.0/Crux.System.Tests -noLogo -noColor -failSkips -trait Needs=Machine
    kill $registry
    cut_power
}
