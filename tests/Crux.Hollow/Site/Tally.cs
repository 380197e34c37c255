namespace Crux.Hollow.Site;

/// <summary>What the pickets of hollow nodes have seen. It does not depend on what proctor says.</summary>
internal sealed record Tally
{
    /// <summary>The nodes that are switched on.</summary>
    public int On { get; init; }

    /// <summary>Those whose reeve has the whole registry from the steward.</summary>
    public int Connected { get; init; }

    /// <summary>Those that have a connection to each voter.</summary>
    public int Linked { get; init; }

    /// <summary>The instances that are not stopped.</summary>
    public int Live { get; init; }

    public int Serving { get; init; }

    /// <summary>The sum of a hash of each serving instance's node and id. It stays the same if the same instances serve on the same nodes.</summary>
    public long Placement { get; init; }

    /// <summary>This and the following count since the process began.</summary>
    public long Starts { get; init; }

    public long Stops { get; init; }

    /// <summary>How often an exclusive instance ended because its lease did.</summary>
    public long Lapses { get; init; }

    /// <summary>What proctor and the steward have sent to the nodes that are on, without leases and headers.</summary>
    public long ReceivedBytes { get; init; }

    public Tally Plus(Tally other) =>
        new()
        {
            On = On + other.On,
            Connected = Connected + other.Connected,
            Linked = Linked + other.Linked,
            Live = Live + other.Live,
            Serving = Serving + other.Serving,
            Placement = Placement + other.Placement,
            Starts = Starts + other.Starts,
            Stops = Stops + other.Stops,
            Lapses = Lapses + other.Lapses,
            ReceivedBytes = ReceivedBytes + other.ReceivedBytes,
        };
}
