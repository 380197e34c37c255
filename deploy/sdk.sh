# shellcheck shell=bash
# Read by the scripts that build: finds the .NET SDK 11, on PATH or where it is usually put, and compiles with it.
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_SKIP_FIRST_TIME_EXPERIENCE=1

use_sdk() {
    local place
    for place in "$(command -v dotnet || true)" "${DOTNET_ROOT:-}/dotnet" "${HOME:-}/.dotnet/dotnet" /usr/lib/dotnet/dotnet /usr/share/dotnet/dotnet; do
        if [ -x "$place" ] && "$place" --list-sdks 2>/dev/null | grep -q '^11\.'; then
            [ "$(command -v dotnet || true)" = "$place" ] || PATH=$(dirname "$place"):$PATH
            # Where it really is: what stands on PATH may be a script or a link. Built programs look for their runtime here, and not on PATH.
            DOTNET_ROOT=$("$place" --list-sdks | sed -n 's/^11\.[^[]*\[\(.*\)\/sdk\]$/\1/p' | head -n 1)
            export PATH DOTNET_ROOT
            return 0
        fi
    done
    echo "The .NET SDK 11 is missing. Get it from https://dot.net/download (or run its install script: dotnet-install.sh --channel 11.0), and put it on PATH." >&2
    return 1
}

# dotnet build or publish, with their arguments. The compiler is a .NET program too, and tunes itself as for a life of days: on two cores a first build takes twice as long for that.
# Not exported: what is built must run as it would anywhere.
compile() {
    DOTNET_TieredPGO=0 DOTNET_TC_CallCountingDelayMs=0 DOTNET_GCDynamicAdaptationMode=0 dotnet "$@" -c Release -v quiet --nologo -tl:off "-clp:ErrorsOnly;NoSummary"
}
