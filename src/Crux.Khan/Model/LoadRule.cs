namespace Crux.Khan.Model;

/// <summary>What a block's <c>scale</c> and <c>sleep</c> lines say. Zero means that it has no such line.</summary>
public sealed record LoadRule
{
    /// <summary>That of a block without such lines.</summary>
    public static LoadRule None { get; } = new();

    /// <summary>The share of its <c>cpu</c> line that an instance should use.</summary>
    public int CpuPercent { get; init; }

    /// <summary>The open requests or connections that an instance should have.</summary>
    public int Requests { get; init; }

    /// <summary>How long the load must stay low before each step down.</summary>
    public TimeSpan DownAfter { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How long the service must have had no request before its instances stop.</summary>
    public TimeSpan SleepAfter { get; init; }

    /// <summary>Whether the load decides the count.</summary>
    public bool Scales => CpuPercent > 0 || Requests > 0;
}
