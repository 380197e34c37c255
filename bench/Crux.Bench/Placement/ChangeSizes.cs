namespace Crux.Bench.Placement;

/// <summary>The numbers of services that <see cref="ChangeCost"/> compares.</summary>
/// <param name="Small">The baseline for one changed line.</param>
/// <param name="Medium">The baseline for a change of all lines.</param>
/// <param name="Large">What both are compared with.</param>
internal sealed record ChangeSizes(int Small, int Medium, int Large)
{
    public const string Variable = "CRUX_CHANGE_SIZES";

    private static readonly ChangeSizes Standard = new(10, 100, 1_000);

    /// <summary>The sizes of this run; null if the variable is not valid.</summary>
    public static ChangeSizes? Chosen { get; } =
        Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } text ? Parse(text) : Standard;

    /// <summary>Why the results of this run are not kept; null with the standard sizes.</summary>
    public static string? NotKept => Chosen == Standard ? null : $"Not kept, because {Variable} sets other sizes.";

    private static ChangeSizes? Parse(string text)
    {
        var sizes = text.Split(',').Select(word => int.TryParse(word, out var size) ? size : 0).ToList();
        return sizes is [> 0, > 0, > 0] ? new ChangeSizes(sizes[0], sizes[1], sizes[2]) : null;
    }
}
