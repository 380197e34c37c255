namespace Crux.Ingress.Addresses;

/// <summary>How well a node can serve at a shared address now.</summary>
/// <param name="CanHold">Its ports are open, its launcher answers, and it has a link to the address's network.</param>
/// <param name="IsDraining">An operator has drained it.</param>
/// <param name="LeaderSeen">When its daemon last had an elected leader; null if it never has.</param>
/// <param name="LastRequest">Null if it has had none.</param>
internal readonly record struct AddressFitness(
    bool CanHold,
    bool IsDraining,
    Instant? LeaderSeen,
    Instant? LastRequest
);
