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

    // The flush makes the next write to any mapped page set its file's ctime; only these file systems are known to do so.
    // A file that has changed just now may change again within the same tick of the clock.
    private const string ListScript = """
        since=$(($(date +%s) - 2))
        for volume; do case $(stat -f -c %T "$volume") in ext2/ext3 | xfs | btrfs) ;; *) since=0 ;; esac; done
        [ -n "$LAST" ] || sync -f "$@" || since=0
        exec find "$@" -type f \( -newerct "@$since" -printf 'U ' -o -printf 'T ' \) -printf '%i %C@ %p\0'
        """;

    // rsync skips a file whose size and time match, so a wrong time makes it compare the content.
    // It writes in place, so a file with several names is deleted instead: they may no longer be one file.
    private const string MarkScript = """
        set -e
        exec 3<&0
        xargs -0 -r touch -h -d "@$STALE" <&3 &
        find "$@" -type f -print0
        printf '\0'
        wait $!
        find "$@" -type f -newermt "@$((STALE - 1))" ! -newermt "@$STALE" \( -links +1 -o ! -writable \) -delete
        """;

    private const string ClientScript = """
        exec 3<&0 </dev/null >&2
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
        "--recursive",
        "--links",
        "--perms",
        "--times",
        "--devices",
        "--specials",
        "--hard-links",
        "--acls",
        "--xattrs",
        "--sparse",
        "--numeric-ids",
        "--delete",
        "--inplace",
        "--modify-window=-1",
        "--timeout=600",
        "--blocking-io",
        "--filter=-x security.selinux",
        "--filter=-x system.*",
    ];

    /// <summary>None of these follows a link, names a path or changes a file.</summary>
    [GeneratedRegex(
        @"^(-[lHogDtpAXrSni]+e[0-9]*\.[A-Za-z0-9]*|--(numeric-ids|inplace|timeout=[0-9]+|log-format=%i))\z",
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
    public static VolumeRun? Server(MoveDuty duty, CopyRequest request)
    {
        var run = RunOf(duty, [Program, "--server", "--sender", .. request.Options, ".", .. duty.Volumes]);
        run.Seal = request.IsLast ? duty.Id : 0;
        return request.Options.All(ServerOption.IsMatch) ? run : null;
    }

    /// <summary>On the new node. It prints the paths of its files and an empty one, and reads those that rsync must compare.</summary>
    /// <param name="staleUnixSeconds">A time that no file is likely to have.</param>
    public static VolumeRun Mark(MoveDuty duty, int staleUnixSeconds)
    {
        var run = RunOf(duty, ["sh", "-c", MarkScript, "sh", .. PathsOf(duty)]);
        run.Environment["STALE"] = $"{staleUnixSeconds}";
        run.Incoming = duty.Id;
        return run;
    }

    /// <summary>On the new node. Its first line is for <see cref="OptionsIn"/>.</summary>
    /// <param name="hasOwners">Whether the volumes have uids of their own on both nodes.</param>
    public static VolumeRun Client(MoveDuty duty, CopyKind kind, bool hasOwners)
    {
        string[] owners = hasOwners ? ["--owner", "--group"] : [];
        string[] dry = kind == CopyKind.Comparison ? ["--dry-run", $"--out-format={Difference}%i %n"] : [];
        var sources = duty.Volumes.Select(name => $"peer:{name}");
        var run = RunOf(duty, ["sh", "-c", ClientScript, "sh", .. Options, .. owners, .. dry, .. sources, "."]);
        run.Environment["RSYNC_RSH"] = Relay;
        // So that the flush after the last pass has little to do.
        run.Environment["FLUSH"] = kind == CopyKind.Early ? "yes" : "";
        run.Incoming = duty.Id;
        return run;
    }

    /// <summary>The options in a line such as <c>peer rsync --server --sender -logDtpre.iLsfxCIvu . data</c>.</summary>
    public static IEnumerable<string> OptionsIn(string line) =>
        line.Split(' ').SkipWhile(word => word != "--sender").Skip(1).TakeWhile(word => word != ".");

    /// <summary>Whether another attempt would fail like the one that printed these messages.</summary>
    public static bool WillRecur(string messages) => LastingError.IsMatch(messages);

    private static IEnumerable<string> PathsOf(MoveDuty duty) => duty.Volumes.Select(name => $"./{name}");

    private static VolumeRun RunOf(MoveDuty duty, string[] command) =>
        new()
        {
            Owner = duty.Owner,
            Names = { duty.Volumes },
            Command = { command },
        };
}
