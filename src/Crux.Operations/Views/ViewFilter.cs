namespace Crux.Operations.Views;

/// <summary>What a view is limited to. An empty text means all.</summary>
public sealed record ViewFilter(string Service, string Node, string List, int? Limit)
{
    /// <summary>Only the events that have this text, in any case.</summary>
    public string Text { get; init; } = "";

    public bool OnlyProblems { get; init; }

    /// <summary>Only the events up to this time; 0 for all.</summary>
    public long UntilUnixMs { get; init; }
}
