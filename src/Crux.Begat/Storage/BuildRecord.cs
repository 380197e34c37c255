namespace Crux.Begat.Storage;

/// <summary>What a step made of certain inputs.</summary>
/// <param name="Key">The hash of the recipe and the inputs.</param>
/// <param name="Outputs">Digests, in the order of the step's outputs.</param>
/// <param name="Inputs">Names and digests in turn.</param>
internal sealed record BuildRecord(string Name, string Key, string[] Outputs, string[] Inputs)
{
    private const int MaxNamed = 3;

    public static BuildRecord? Read(string[] words) =>
        words is [var name, var key, var joined, .. var inputs]
        && inputs.Length % 2 == 0
        && joined.Split(' ') is var outputs
        && Array.TrueForAll(outputs, Digests.IsValid)
            ? new(name, key, outputs, inputs)
            : null;

    public string[] ToWords() => [Name, Key, string.Join(' ', Outputs), .. Inputs];

    /// <summary>How this differs from the step's last build.</summary>
    public string ExplainAgainst(BuildRecord? last)
    {
        if (last is null)
            return "it was never built here";
        var before = last.Inputs.Chunk(2).ToLookup(pair => pair[0], pair => pair[1]);
        var changes = Inputs
            .Chunk(2)
            .Where(pair => !before[pair[0]].Contains(pair[1]))
            .Select(pair => $"{pair[0]} {(before.Contains(pair[0]) ? "changed" : "is new")}")
            .Concat(before.Select(input => input.Key).Except(Inputs).Select(name => $"{name} is no input any more"))
            .ToList();
        return changes.Count == 0
            ? "its recipe or a tool changed"
            : string.Join(", ", changes.Take(MaxNamed))
                + (changes.Count > MaxNamed ? $", and {changes.Count - MaxNamed} more" : "");
    }
}
