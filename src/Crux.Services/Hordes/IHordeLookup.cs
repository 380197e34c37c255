using Crux.Protos;

namespace Crux.Services.Hordes;

/// <summary>Answers the look-ups that come from a horde or name one.</summary>
/// <remarks>Thread-safe.</remarks>
public interface IHordeLookup
{
    /// <summary>Like <c>Reeve.Find</c>.</summary>
    Task<FindReply> FindAsync(HordeQuery query, bool explain, CancellationToken cancellationToken);

    /// <summary>Like <c>Reeve.Watch</c>.</summary>
    IAsyncEnumerable<FindReply> WatchAsync(HordeQuery query, CancellationToken cancellationToken);

    /// <summary>Refuses the key of a confined instance if its destination is in the flock's own group, and no rule allows the call.</summary>
    Task DemandRuleAsync(IdentityStatement statement, CancellationToken cancellationToken);

    /// <summary>Has another flock sign a caller's key, if its destination is there; otherwise returns null.</summary>
    Task<SignedStatement?> TrySignAbroadAsync(IdentityStatement statement, CancellationToken cancellationToken);
}
