# shellcheck shell=bash
# Read by ./test: finds and installs the Debian packages that tests need. STYLE.md describes packages.txt.

# Prints the package of each line of a packages.txt whose command is missing.
missing_packages() {
    local command package rest number=0
    while read -r command package rest || [ -n "$command" ]; do
        number=$((number + 1))
        [ -n "$command" ] || continue
        if [[ ! $package =~ ^[a-z0-9][a-z0-9.+-]*[a-z0-9+]$ || -n $rest ]]; then
            echo "$1:$number: expected a command and its Debian package, such as 'etcd etcd-server'." >&2
            return 1
        fi
        case $command in
            /*) compgen -G "$command" ;;
            *) PATH=$PATH:/usr/sbin:/sbin command -v "$command" ;;
        esac >/dev/null || echo "$package"
    done < <(LC_ALL=C sed '1s/^\xEF\xBB\xBF//; s/\r$//; s/#.*//' "$1")
}

installed_packages() { dpkg-query -W -f '${db:Status-Status} ${binary:Package}\n' | sed -n 's/^installed //p' | sort; }

# Disables the services and timers of the packages named on standard input.
disable_services() {
    local file
    xargs -r dpkg-query -L | while read -r file; do
        case $file in
            /etc/init.d/*) update-rc.d "${file##*/}" disable ;;
            */lib/systemd/system/*.service | */lib/systemd/system/*.socket | */lib/systemd/system/*.timer) systemctl disable "${file##*/}" ;;
        esac </dev/null || true
    done
}

# Debian starts and enables a server when it installs one. Tests start their own, so this prevents the first and undoes the second.
install_packages() (
    policy=/usr/sbin/policy-rc.d
    before=$(installed_packages)
    trap 'rm -f $policy; [ ! -e $policy.crux-saved ] || mv $policy.crux-saved $policy; comm -13 <(echo "$before") <(installed_packages) | disable_services' EXIT
    trap 'exit 1' INT TERM HUP
    if [ -e $policy ] && ! grep -q CRUX_TEST_INSTALL $policy; then
        mv $policy $policy.crux-saved || { trap - EXIT; exit 1; }
    fi
    # It applies only to this install, so it is harmless if SIGKILL leaves it behind.
    cat >$policy <<TEXT && chmod 755 $policy || exit 1
#!/bin/sh
[ -z "\$CRUX_TEST_INSTALL" ] || exit 101
[ ! -x $policy.crux-saved ] || exec $policy.crux-saved "\$@"
TEXT
    export DEBIAN_FRONTEND=noninteractive CRUX_TEST_INSTALL=1
    apt-get install -y --no-install-recommends "$@" || { apt-get update -q && apt-get install -y --no-install-recommends "$@"; }
)

# Sets CRUX_TEST_COMPOSE to a Docker Compose 2 or later, from this machine or else from conda-forge. Debian 12 has only version 1. conda-forge's says "dev".
find_compose() {
    local path own=$PWD/artifacts/docker-compose
    for path in "${CRUX_TEST_COMPOSE:-}" "$own/bin/docker-compose" "$(command -v docker-compose)" /usr/libexec/docker/cli-plugins/docker-compose; do
        if [ -x "$path" ] && [[ $("$path" version --short 2>/dev/null) =~ ^(v?[2-9]\.|dev$) ]]; then
            export CRUX_TEST_COMPOSE=$path
            return
        fi
    done
    unset CRUX_TEST_COMPOSE
    command -v micromamba >/dev/null && timeout 120 micromamba create -qy -p "$own" -c conda-forge 'docker-compose>=5' >/dev/null 2>&1 &&
        export CRUX_TEST_COMPOSE=$own/bin/docker-compose
}

# Sets CRUX_TEST_MINIO to a MinIO server, from this machine or else from conda-forge. Debian has none.
find_minio() {
    local path own=$PWD/artifacts/minio
    for path in "${CRUX_TEST_MINIO:-}" "$own/bin/minio" "$(command -v minio)"; do
        [ ! -x "$path" ] || { export CRUX_TEST_MINIO=$path; return; }
    done
    unset CRUX_TEST_MINIO
    command -v micromamba >/dev/null && timeout 120 micromamba create -qy -p "$own" -c conda-forge minio-server >/dev/null 2>&1 &&
        export CRUX_TEST_MINIO=$own/bin/minio
}

# Sets CRUX_TEST_NTFY to an ntfy server, from conda-forge. Debian 12 has none.
find_ntfy() {
    local own=$PWD/artifacts/ntfy
    [ ! -x "${CRUX_TEST_NTFY:-}" ] || return 0
    unset CRUX_TEST_NTFY
    { [ -x "$own/bin/ntfy" ] || timeout 120 micromamba create -qy -p "$own" -c conda-forge ntfy >/dev/null 2>&1; } &&
        export CRUX_TEST_NTFY=$own/bin/ntfy
}

# Sets CRUX_TEST_TRAEFIK to a Traefik, from conda-forge. Debian has none.
find_traefik() {
    local own=$PWD/artifacts/traefik
    [ ! -x "${CRUX_TEST_TRAEFIK:-}" ] || return 0
    unset CRUX_TEST_TRAEFIK
    { [ -x "$own/bin/traefik" ] || timeout 120 micromamba create -qy -p "$own" -c conda-forge traefik >/dev/null 2>&1; } &&
        export CRUX_TEST_TRAEFIK=$own/bin/traefik
}

# Unpacks Debian packages into the folder $1, unless that exists. They are not installed, so the machine gets no service and no firewall rules.
unpack_packages() {
    local folder=$1 package
    shift
    [ ! -d "$folder" ] || return 0
    rm -rf "$folder.new" && mkdir -p "$folder.new" && (
        cd "$folder.new" || exit 1
        apt-get download -q "$@" || { apt-get update -q && apt-get download -q "$@"; } || exit 1
        for package in *.deb; do
            dpkg-deb -x "$package" . && rm "$package" || exit 1
        done
    ) >/dev/null 2>&1 && mv -T "$folder.new" "$folder"
}

# Sets CRUX_TEST_DOCKER to a folder with Debian's Docker.
find_docker() {
    unset CRUX_TEST_DOCKER
    unpack_packages "$PWD/artifacts/docker" docker.io containerd runc tini && export CRUX_TEST_DOCKER=$PWD/artifacts/docker
}

# Sets CRUX_TEST_OLD_RSYNC to the oldest rsync that this system offers. Debian keeps that of its release beside the updates.
find_old_rsync() {
    local folder=$PWD/artifacts/old-rsync
    unset CRUX_TEST_OLD_RSYNC
    [ -d "$folder" ] || apt-get update -q >/dev/null 2>&1 || true
    unpack_packages "$folder" "rsync=$(apt-cache madison rsync 2>/dev/null | awk '/Packages$/ {print $3}' | sort -V | head -n 1)" &&
        export CRUX_TEST_OLD_RSYNC=$folder/usr/bin/rsync
}

# Prints the packages that the named ones depend on directly.
dependencies_of() { apt-cache depends "$@" 2>/dev/null | sed -n 's/^ *Depends: \([a-z]\)/\1/p' | sort -u; }

# Sets CRUX_TEST_SERVERS to a folder with MariaDB, PHP and s6. The names of PHP and of the libraries depend on Debian's release.
find_servers() {
    local programs libraries
    unset CRUX_TEST_SERVERS
    mapfile -t programs < <(dependencies_of php-fpm)
    programs+=(mariadb-server mariadb-server-core mariadb-client-core s6)
    mapfile -t libraries < <(dependencies_of "${programs[@]}" | grep -E '^lib(aio|argon|execline|ncurses|numa|edit|s6|skarnet|sodium|uring|xml)')
    unpack_packages "$PWD/artifacts/servers" "${programs[@]}" "${libraries[@]}" && export CRUX_TEST_SERVERS=$PWD/artifacts/servers
}

# Sets CRUX_TEST_GUESTS to a folder with user-mode Linux and the tools that its guests need.
find_guests() {
    unset CRUX_TEST_GUESTS
    local folder=$PWD/artifacts/guest-tools missing
    mapfile -t missing < <(missing_packages tests/guests/packages.txt)
    [ ${#missing[@]} -eq 0 ] || install_packages "${missing[@]}" >/dev/null 2>&1 || return 1
    unpack_packages "$folder" drbd-utils kmod libkmod2 socat libwrap0 &&
        tests/guests/build-kernel "$folder/kernel" && export CRUX_TEST_GUESTS=$folder
}

# Unpacks Patroni with the modules of Python that it needs for etcd.
unpack_patroni() {
    unpack_packages "$PWD/artifacts/patroni" patroni python3-{click,colorama,dateutil,dnspython,etcd,pkg-resources,prettytable,psutil,six,urllib3,wcwidth,yaml}
}

find_peers() {
    if { chosen Crux.Compose.Tests || chosen Crux.System.Tests; } && ! find_compose; then
        say "Missing: Docker Compose 2 or later, so the tests that compare with it are skipped. Install it or micromamba, or name it in CRUX_TEST_COMPOSE."
    fi
    if chosen Crux.Compose.Tests && ! find_traefik; then
        say "Missing: Traefik, so the tests that compare with it are skipped. Install micromamba, or name it in CRUX_TEST_TRAEFIK."
    fi
    if chosen Crux.System.Tests && ! find_docker; then
        say "Missing: Debian's docker.io, so the tests that compare with Docker are skipped. Check that 'apt-get download docker.io' works."
    fi
    if { chosen Crux.Picket.Tests || chosen Crux.System.Tests; } && ! find_old_rsync; then
        say "Missing: Debian's oldest rsync, so the tests of copies with it are skipped. Check that 'apt-get download rsync' works."
    fi
    if [ "$CRUX_TEST_LONG" = 1 ] && chosen Crux.System.Tests && ! find_servers; then
        say "Missing: Debian's MariaDB, PHP and s6, so their tests are skipped. Check that 'apt-get download mariadb-server php-fpm s6' works."
    fi
    if [ "$CRUX_TEST_LONG" = 1 ] && { chosen Crux.System.Tests || chosen Crux.Picket.Tests; } && ! find_guests; then
        say "Missing: the guests' kernel or tools, so the tests in guests are skipped. As root, 'tests/guests/site up 1' says why."
    fi
    if [ "$CRUX_TEST_LONG" = 1 ] && chosen Crux.Monitoring.Tests && ! find_ntfy; then
        say "Missing: ntfy, so the test of its alerts is skipped. Install micromamba, or name it in CRUX_TEST_NTFY."
    fi
    if chosen Crux.System.Tests && ! find_minio; then
        say "Missing: MinIO, so the tests of backups use no bucket. Install it or micromamba, or name it in CRUX_TEST_MINIO."
    fi
}

# Sets "missing" to the packages that the chosen projects lack, and refuses if it may not install them.
find_missing() {
    local folder found=''
    for folder in . "${projects[@]}" $(! $boots || say machine); do
        [ ! -f "tests/$folder/packages.txt" ] || found+=" $(missing_packages "tests/$folder/packages.txt")" ||
            refuse "Correct that line, then run ./test again."
    done
    mapfile -t missing < <(xargs -r -n 1 <<<"$found" | sort -u)
    install="apt-get install -y --no-install-recommends ${missing[*]}"
    [ ${#missing[@]} -eq 0 ] || { [ "$(id -u)" -eq 0 ] && command -v apt-get >/dev/null; } ||
        refuse "Missing: ${missing[*]}. Run 'sudo $install' (or your system's like), then ./test again."
}

# Says why if it fails.
install_missing() {
    if [ ${#missing[@]} -gt 0 ]; then
        say "Installing what the tests need: ${missing[*]}"
        install_packages "${missing[@]}" >/dev/null 2>&1 ||
            { say "Could not install them. Run '$install' by hand, see what it says, then ./test again."; return 1; }
    fi
    # These run a sample that is written in JavaScript.
    chosen Crux.Galumph.Tests || chosen Crux.Client.Tests || return 0
    if [ "$(node -p 'process.versions.node.split(".")[0]' 2>/dev/null || echo 0)" -lt 26 ]; then
        say "A sample that the tests run needs Node.js 26 or newer: see https://nodejs.org."
        return 1
    fi
    [ samples/node-client/node_modules/.package-lock.json -nt samples/node-client/package-lock.json ] ||
        npm ci --prefix samples/node-client --ignore-scripts --no-audit --no-fund --loglevel error >"$results/npm.log" 2>&1 ||
        { say "'npm ci --prefix samples/node-client' failed; its output is in $results/npm.log"; return 1; }
}
