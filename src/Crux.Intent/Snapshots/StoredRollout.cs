using Crux.Contracts.Info;
using Google.Protobuf;

namespace Crux.Intent.Snapshots;

/// <summary>A service's record as group info holds it. Nobody changes <paramref name="Record"/>; a change is made on a clone.</summary>
/// <param name="Record">Null if this daemon can't read it.</param>
public sealed record StoredRollout(RolloutRecord? Record, long Revision)
{
    public const uint Version = 1;

    public static StoredRollout Read(InfoEntry entry)
    {
        try
        {
            var record = RolloutRecord.Parser.ParseFrom(entry.Value.Span);
            var isValid =
                record is { Version: Version, Requested: not null, Target: not null, Current: not null }
                && record.Hosts.All(host => host.Id.Length == NodeId.SizeBytes);
            return new(isValid ? record : null, entry.Revision);
        }
        catch (InvalidProtocolBufferException)
        {
            return new(null, entry.Revision);
        }
    }
}
