namespace Crux.System.Tests.Guests;

/// <param name="Other">The other end of a cut.</param>
internal sealed record Fault(FaultKind Kind, Role Target = Role.Primary, Role Other = Role.Secondary)
{
    /// <summary>For so long it lasts at least. One of a single node also lasts until all workloads serve again.</summary>
    public TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>It is undone after its duration, also in the middle of a failover.</summary>
    public bool IsBrief { get; init; }

    public static Fault Draw(Random random)
    {
        var kind = random.GetItems(Enum.GetValues<FaultKind>(), 1)[0];
        Role[] nodes = [Role.Primary, Role.Secondary, Role.Third];
        random.Shuffle(nodes);
        var isOfLeader = kind is not (FaultKind.Cut or FaultKind.OneWayCut) && random.Next(4) == 0;
        return new(kind, isOfLeader ? Role.Leader : nodes[0], nodes[1])
        {
            Duration = TimeSpan.FromSeconds(1 + (random.NextDouble() * 12)),
            IsBrief = random.Next(3) == 0,
        };
    }

    public override string ToString() =>
        Kind switch
        {
            FaultKind.PowerCutOfAll => $"{Kind}",
            FaultKind.Cut or FaultKind.OneWayCut => $"{Kind} from {Target} to {Other}",
            _ => $"{Kind} of {Target}",
        };
}
