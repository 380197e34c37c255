using System.Collections.Concurrent;

namespace Crux.Placement.Commands;

/// <summary>Which nodes may read the secrets of a service that is not placed there, because an operator runs a one-off command of it.</summary>
/// <remarks>Thread-safe. It does no IO. Each entry needs a signed command, and expired ones go with the next.</remarks>
public sealed class SecretLoans
{
    public static readonly TimeSpan Length = TimeSpan.FromMinutes(1);

    /// <summary>So long after its place was chosen, a command is refused. A node that keeps it gets no later secret with it.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<(NodeId Node, string Service), long> _untilUnixMs = [];

    /// <summary>False unless it is a recent one-off command for the node that asks. The caller has checked its signature.</summary>
    public bool TryAdd(NodeCommand command, NodeId asker, long nowUnixMs)
    {
        if (
            command.OneOff is not { } place
            || !command.NodeId.Span.SequenceEqual(asker.ToArray())
            || Math.Abs((double)nowUnixMs - place.UnixMs) > MaxAge.TotalMilliseconds
        )
            return false;
        foreach (var expired in _untilUnixMs.Where(it => it.Value < nowUnixMs))
            _untilUnixMs.TryRemove(expired);
        _untilUnixMs[(asker, place.Service)] = nowUnixMs + (long)Length.TotalMilliseconds;
        return true;
    }

    public bool Has(NodeId node, string service, long nowUnixMs) =>
        _untilUnixMs.TryGetValue((node, service), out var until) && nowUnixMs <= until;
}
