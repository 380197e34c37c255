using Crux.Contracts.Instances;
using Crux.Launcher.Disks;

namespace Crux.Launcher.Launching;

/// <summary>Limits the output that all instances together keep for the daemon, beyond the segments that each always has.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="roomOf">Reads the file system of a folder.</param>
public sealed class OutputBacklog(Func<string, DiskRoom> roomOf)
{
    /// <summary>The newest segments, which always stay.</summary>
    public const int LeastSegments = 2;

    private const long InstanceBytes = 256 << 20,
        NodeBytes = 512 << 20;

    /// <summary>The backlog takes at most this part of the room that would be free without it.</summary>
    private const int FreeShare = 10;

    private readonly Dictionary<string, long> _heldByFolder = [];

    /// <summary>How many of its newest segments an instance may keep. Its older ones are removed although they are not archived.</summary>
    public long Grant(string folder, long wantedSegments, LogLimits? limits)
    {
        var ownBytes = limits?.SizeBytes > 0 ? Math.Min(limits.SizeBytes, InstanceBytes) : InstanceBytes;
        var extra = Math.Min(wantedSegments, ownBytes / OutputLog.SegmentBytes) - LeastSegments;
        lock (_heldByFolder)
        {
            _heldByFolder.Remove(folder, out var before);
            if (extra <= 0)
                return LeastSegments;
            foreach (var forgotten in _heldByFolder.Keys.Where(other => !Directory.Exists(other)).ToList())
                _heldByFolder.Remove(forgotten);
            var others = _heldByFolder.Values.Sum();
            var freeBytes = roomOf(folder).FreeBytes + ((others + before) * OutputLog.SegmentBytes);
            var budget = Math.Min(NodeBytes, freeBytes / FreeShare) / OutputLog.SegmentBytes;
            extra = Math.Clamp(budget - others, 0, extra);
            _heldByFolder[folder] = extra;
            return LeastSegments + extra;
        }
    }
}
