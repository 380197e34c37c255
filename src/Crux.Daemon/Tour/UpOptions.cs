namespace Crux.Daemon.Tour;

/// <summary>What the user asked of <c>fulcrum up</c>.</summary>
internal sealed record UpOptions(int Nodes, bool Keep, bool Json)
{
    public const int FewestNodes = 1;
    public const int MostNodes = 50;

    /// <summary>With fewer nodes nobody is left over to lose.</summary>
    public const int FewestForLosingTheLeader = 3;

    /// <summary>The folder with the builds of Galumph to publish, or <see cref="PackagedSamples"/>; null to start Galumph in this process instead.</summary>
    public string? Samples { get; init; }

    /// <summary>The plugin with both versions of Galumph that the packages have beside <c>fulcrum</c>.</summary>
    public static string PackagedSamples { get; } = Path.Combine(AppContext.BaseDirectory, "tour", "Galumph.Tour.dll");

    /// <summary>The command <c>crux</c>.</summary>
    public string Crux { get; init; } = "crux";

    /// <summary>On how many nodes the first version of the service runs.</summary>
    public int FirstVersionPoints => Math.Min(3, Nodes);

    public bool LosesLeader => Nodes >= FewestForLosingTheLeader;
}
