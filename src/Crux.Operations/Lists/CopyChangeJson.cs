using Crux.Khan.Syntax;
using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>What a list changes about the copies of one volume.</summary>
/// <param name="BeforeBytes">Null for one copy, and for a new volume.</param>
/// <param name="AfterBytes">Null for one copy.</param>
/// <param name="Stops">Whether the services of the volume stop for a moment.</param>
public sealed record CopyChangeJson(string Volume, long? BeforeBytes, long? AfterBytes, bool Stops, string Text)
{
    public static CopyChangeJson Of(CopyChange change)
    {
        long? before = change.BeforeBytes > 0 ? change.BeforeBytes : null;
        long? after = change.AfterBytes > 0 ? change.AfterBytes : null;
        var stops = change.HasData && (before is null || after is null);
        var size = CopiesParser.TextOf(change.AfterBytes);
        var what =
            after is null ? "loses its second copy"
            : before is null
                ? (change.HasData ? $"gains a second copy and a size of {size}" : $"gets two copies of {size}")
            : after > before ? $"grows from {CopiesParser.TextOf(change.BeforeBytes)} to {size}, without a stop"
            : $"counts with {size} in place of {CopiesParser.TextOf(change.BeforeBytes)}";
        var text = $"The volume {change.Volume} {what}{(stops ? ", with one short stop of its services" : "")}.";
        return new(change.Volume, before, after, stops, text);
    }
}
