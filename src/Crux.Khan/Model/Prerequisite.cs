namespace Crux.Khan.Model;

/// <summary>One item of <c>after</c>: a number or a percentage of another service's instances.</summary>
public sealed record Prerequisite(string Service, int Amount, bool IsPercent)
{
    /// <summary>The wait also ends when the other service has had a started instance for so long; null if it does not.</summary>
    public TimeSpan? Limit { get; init; }

    /// <summary>How many must be serving, of a service that should have <paramref name="wanted"/>. At least one.</summary>
    public int Needed(int wanted) => Math.Max(1, IsPercent ? ((wanted * Amount) + 99) / 100 : Amount);
}
