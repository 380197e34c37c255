using System.Text.RegularExpressions;
using Crux.Contracts.Instances;
using Crux.Scheduling;

namespace Crux.Placement.Volumes;

/// <summary>The programs that copy volumes. Each gets the volumes as its arguments, and runs confined to them.</summary>
internal static partial class CopyCommands
{
    public const string Program = "rsync";

    /// <summary>Starts each line of a comparison that names a difference.</summary>
    public const string Difference = "differs: ";

    /// <summary>Tells rsync's server to read the paths to send from its client.</summary>
    public const string PathsOption = "--files-from=-";

    // For find. The size and the links of a folder depend on the file system.
    private const string Shape = @"\( -type d -printf 'd 1 0 %m %T@ %p\0' -o -printf '%y %n %s %m %T@ %p\0' \)";

    // The flush makes the next write to any mapped page set its file's ctime; only these file systems are known to do so.
    // A file that has changed just now may change again within the same tick of the clock.
    private const string ListScript = $"""
        since=$(($(date +%s) - 2))
        for volume; do case $(stat -f -c %T "$volume") in ext2/ext3 | xfs | btrfs) ;; *) since=0 ;; esac; done
        [ -n "$LAST" ] || sync -f "$@" || since=0
        exec find "$@" \( -newerct "@$since" -printf 'U %i %C@/%b ' -o -printf 'T %i %C@/%b ' \) {Shape}
        """;

    // rsync skips a file whose size and time match, so a wrong time makes it compare the content.
    // It writes in place, so a file with several names is deleted instead: they may no longer be one file.
    private const string MarkScript = """
        set -e
        exec 3<&0
        xargs -0 -r sh -ec '
          find "$@" -maxdepth 0 \( -links +1 -o ! -writable \) -delete
          touch -c -h -d "@$STALE" "$@"' sh <&3 &
        find "$@" -printf '%y %p\0'
        printf '\0'
        wait $!
        """;

    private const string ClientScript = """
        exec 3<&0 </dev/null >&2
        if [ -n "$PATHS_BYTES" ]; then
          paths=$(mktemp) && head -c "$PATHS_BYTES" <&3 >"$paths" && exec <"$paths" && rm "$paths" || exit 11
        fi
        rsync "$@"
        code=$?
        [ -z "$FLUSH" ] || sync -f ./* || exit 11
        exit $code
        """;

    // It takes the place of ssh: it passes the server's command line to the node, and then all data.
    private const string Relay = """sh -c 'echo "$*" >&3; exec 4<&0; cat <&4 >&3 & exec cat <&3' sh""";

    // Labels of SELinux belong to the machine.
    private static readonly string[] Options =
    [
        "--links",
        "--perms",
        "--devices",
        "--specials",
        "--hard-links",
        "--acls",
        "--xattrs",
        "--numeric-ids",
        "--inplace",
        "--modify-window=-1",
        "--timeout=600",
        "--blocking-io",
        "--filter=-x security.selinux",
        "--filter=-x system.*",
    ];

    /// <summary>None of these follows a link, names a path of the machine or changes a file.</summary>
    [GeneratedRegex(
        @"^(-[lHogDtpAXrRdSni]+e[0-9]*\.[A-Za-z0-9]*|--(numeric-ids|inplace|files-from=-|from0|ignore-missing-args|timeout=[0-9]+|log-format=%i))\z",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex ServerOption { get; }

    [GeneratedRegex(
        "No space left|quota exceeded|Permission denied|not permitted|not supported|Read-only file|Input/output error"
    )]
    private static partial Regex LastingError { get; }

    /// <summary>On the old node. Its output is that of <c>MovePeers.ListFiles</c>.</summary>
    public static VolumeRun List(MoveDuty duty, bool isLast)
    {
        var run = RunOf(duty, ["sh", "-c", ListScript, "sh", .. PathsOf(duty)]);
        run.Environment["LAST"] = isLast ? "yes" : "";
        run.Seal = isLast ? duty.Id : 0;
        return run;
    }

    /// <summary>On the old node; null if an option is not allowed.</summary>
    /// <param name="isConfined">Whether rsync sees only the volumes. Only then may the other node name paths.</param>
    public static VolumeRun? Server(MoveDuty duty, CopyRequest request, bool isConfined)
    {
        var hasPaths = request.Options.Contains(PathsOption);
        IEnumerable<string> sources = hasPaths ? ["."] : duty.Volumes;
        var run = RunOf(duty, [Program, "--server", "--sender", .. request.Options, ".", .. sources]);
        run.Seal = request.IsLast ? duty.Id : 0;
        return request.Options.All(ServerOption.IsMatch) && (isConfined || !hasPaths) ? run : null;
    }

    /// <summary>On the new node. It prints each entry as <see cref="List"/> does, from the type on.</summary>
    public static VolumeRun Survey(MoveDuty duty) => OnCopy(duty, $"""exec find "$@" {Shape}""", PathsOf(duty));

    /// <summary>On the new node. It deletes the paths that it reads.</summary>
    public static VolumeRun Remove(MoveDuty duty) => OnCopy(duty, "exec xargs -0 -r rm -rf --", []);

    /// <summary>On the new node. It prints the type and path of each entry and then an empty one, and reads the files that rsync must compare.</summary>
    /// <param name="staleUnixSeconds">A time that no file is likely to have.</param>
    public static VolumeRun Mark(MoveDuty duty, int staleUnixSeconds)
    {
        var run = OnCopy(duty, MarkScript, PathsOf(duty));
        run.Environment["STALE"] = $"{staleUnixSeconds}";
        return run;
    }

    /// <summary>On the new node. Its first line is for <see cref="OptionsIn"/>.</summary>
    /// <param name="hasOwners">Whether the volumes have uids of their own on both nodes.</param>
    /// <param name="pathsBytes">The length of the list that it first reads, of the only entries to copy; 0 to copy all.</param>
    public static VolumeRun Client(MoveDuty duty, CopyKind kind, bool hasOwners, int pathsBytes)
    {
        string[] owners = hasOwners ? ["--owner", "--group"] : [];
        string[] dry = kind == CopyKind.Comparison ? ["--dry-run", $"--out-format={Difference}%i %n"] : [];
        string[] lenient = kind is CopyKind.Early or CopyKind.Holes ? ["--ignore-missing-args"] : [];
        // With --sparse and --inplace, rsync 3.2 leaves old bytes where a file now ends in zeros. So a run that makes holes
        // never gives a file its time, and the run after it compares the content.
        var timesOrHoles = kind == CopyKind.Holes ? "--sparse" : "--times";
        string[] sources =
            pathsBytes > 0
                ? [PathsOption, "--from0", .. lenient, "peer:."]
                : ["--recursive", "--delete", .. duty.Volumes.Select(name => $"peer:{name}")];
        var run = OnCopy(duty, ClientScript, [.. Options, timesOrHoles, .. owners, .. dry, .. sources, "."]);
        run.Environment["PATHS_BYTES"] = pathsBytes > 0 ? $"{pathsBytes}" : "";
        run.Environment["RSYNC_RSH"] = Relay;
        // So that the flush after the last pass has little to do.
        run.Environment["FLUSH"] = kind == CopyKind.Early ? "yes" : "";
        return run;
    }

    /// <summary>The options in a line such as <c>peer rsync --server --sender -logDtpre.iLsfxCIvu . data</c>.</summary>
    public static IEnumerable<string> OptionsIn(string line) =>
        line.Split(' ').SkipWhile(word => word != "--sender").Skip(1).TakeWhile(word => word != ".");

    /// <summary>Whether another attempt would fail like the one that printed these messages.</summary>
    public static bool WillRecur(string messages) => LastingError.IsMatch(messages);

    private static IEnumerable<string> PathsOf(MoveDuty duty) => duty.Volumes.Select(name => $"./{name}");

    private static VolumeRun OnCopy(MoveDuty duty, string script, IEnumerable<string> arguments) =>
        new(RunOf(duty, ["sh", "-c", script, "sh", .. arguments])) { Incoming = duty.Id };

    private static VolumeRun RunOf(MoveDuty duty, string[] command) =>
        new()
        {
            Owner = duty.Owner,
            Names = { duty.Volumes },
            Command = { command },
        };
}
