using Crux.Machines.Flock;

namespace Crux.Services.Operator;

/// <summary>Why datagrams were not read, for people: the name that metrics and JSON have, and what it means.</summary>
public static class UnreadReasons
{
    /// <summary>Of a reason as a node names it; one that is no <see cref="RejectReason"/> of this version stays as it is.</summary>
    public static string Explain(string name) => Enum.TryParse<RejectReason>(name, out var reason) ? Explain(reason) : name;

    /// <summary>Such as <c>Length (too short or too long)</c>.</summary>
    public static string Explain(RejectReason reason) => MeaningOf(reason) is { } meaning ? $"{reason} ({meaning})" : reason.ToString();

    private static string? MeaningOf(RejectReason reason) => reason switch
    {
        RejectReason.Length => "too short or too long",
        RejectReason.Version => "another protocol or version",
        RejectReason.ForeignFlock => "another secret, name or bloc",
        RejectReason.Echo => "claims to come from this node",
        RejectReason.TooManySenders => "more new senders than can be checked",
        RejectReason.NotAuthentic => "for another address or boot, damaged or forged",
        RejectReason.Replay => "seen before, or too old to tell",
        RejectReason.Malformed => "garbled, or a late or refused handshake",
        RejectReason.Stranger => "not in the view; usual while a node joins",
        RejectReason.UnknownKey => "a key that this node lacks; usual while it joins",
        RejectReason.StaleKey => "a key that is too old or too new",
        RejectReason.WrongTier => "no member's key; usual while a node joins",
        RejectReason.NotAdmitted => "shut out, or not approved yet",
        _ => null,
    };
}
