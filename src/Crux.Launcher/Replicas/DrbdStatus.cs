using System.Globalization;
using System.Text.RegularExpressions;
using Crux.Contracts.Instances;

namespace Crux.Launcher.Replicas;

/// <summary>The state of one device of DRBD 8.4, as <c>/proc/drbd</c> shows it. It does no IO.</summary>
internal sealed partial record DrbdStatus
{
    public const string File = "/proc/drbd";

    /// <summary>That of a device without disk and connection, and of one that does not exist.</summary>
    public static DrbdStatus Down { get; } = new();

    public CopyLink Link { get; init; }

    public DiskState Disk { get; init; } = DiskState.Diskless;

    public DiskState PeerDisk { get; init; }

    public bool IsPrimary { get; init; }

    public bool IsPeerPrimary { get; init; }

    public bool IsFrozen { get; init; }

    /// <summary>Connected, and in no phase of a resync.</summary>
    public bool IsSettled { get; init; }

    public long OutOfSyncBytes { get; init; }

    /// <summary>Whether the page cache may be older than what the peer has acknowledged.</summary>
    /// <remarks>DRBD does not freeze a primary that has neither its disk nor its peer. It fails each request.</remarks>
    public bool MayBeStale => IsFrozen || (IsPrimary && Disk == DiskState.Diskless && Link != CopyLink.Connected);

    // The letter before the flags is the protocol, and a space without a connection.
    [GeneratedRegex(
        @"^ *(?<minor>[0-9]{1,7}): cs:(?<link>\w+)( ro:(?<role>\w+)/(?<peerRole>\w+) ds:(?<disk>\w+)/(?<peerDisk>\w+) . (?<flow>.).*\n.* oos:(?<oos>[0-9]{1,15}))?",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Device { get; }

    public static bool IsKnownVersion(string text) => text.StartsWith("version: 8.4.", StringComparison.Ordinal);

    /// <summary>All devices of the machine, by their minors.</summary>
    public static Dictionary<int, DrbdStatus> Parse(string text)
    {
        var devices = new Dictionary<int, DrbdStatus>();
        foreach (Match match in Device.Matches(text))
            devices[int.Parse(match.Groups["minor"].Value, CultureInfo.InvariantCulture)] = Of(match.Groups);
        return devices;
    }

    private static DrbdStatus Of(GroupCollection fields)
    {
        if (!fields["role"].Success)
            return Down;
        var link = LinkOf(fields["link"].Value);
        return new()
        {
            Link = link,
            Disk = DiskOf(fields["disk"].Value),
            PeerDisk = DiskOf(fields["peerDisk"].Value),
            IsPrimary = fields["role"].Value == "Primary",
            IsPeerPrimary = link == CopyLink.Connected && fields["peerRole"].Value == "Primary",
            IsFrozen = fields["flow"].Value == "s",
            IsSettled = fields["link"].Value == "Connected",
            OutOfSyncBytes = long.Parse(fields["oos"].Value, CultureInfo.InvariantCulture) << 10,
        };
    }

    private static CopyLink LinkOf(string word) =>
        word switch
        {
            "StandAlone" => CopyLink.StandAlone,
            "Connected" or "StartingSyncS" or "StartingSyncT" or "WFBitMapS" or "WFBitMapT" or "WFSyncUUID" =>
                CopyLink.Connected,
            "SyncSource" or "SyncTarget" or "PausedSyncS" or "PausedSyncT" or "VerifyS" or "VerifyT" =>
                CopyLink.Connected,
            // The handshake, and each step of a connection's end.
            _ => CopyLink.Connecting,
        };

    private static DiskState DiskOf(string word) =>
        word switch
        {
            "UpToDate" => DiskState.UpToDate,
            "Consistent" => DiskState.Consistent,
            "Outdated" => DiskState.Outdated,
            "Inconsistent" => DiskState.Inconsistent,
            "Diskless" or "Attaching" or "Failed" or "Negotiating" => DiskState.Diskless,
            _ => DiskState.Unknown,
        };
}
