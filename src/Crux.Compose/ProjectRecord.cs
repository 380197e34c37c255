namespace Crux.Compose;

/// <summary>What the next translation of a project must know of this one. It stands in comments at the top of the list.</summary>
/// <param name="Name">The project's own, of which the list's name keeps only a part.</param>
public sealed record ProjectRecord(string Name)
{
    private const string OfName = "# Project: ",
        OfVolume = "# Volume: ",
        OfHeld = "# As applied: ";

    /// <summary>The <c>name</c> that Compose has for a volume, by the volume's name in the list.</summary>
    public IReadOnlyDictionary<string, string> Volumes { get; init; } = new Dictionary<string, string>();

    /// <summary>The services that keep the lines of an earlier release until they are replaced anyway.</summary>
    public IReadOnlyCollection<string> Held { get; init; } = [];

    public IEnumerable<string> Lines =>
        [
            OfName + Name,
            .. Volumes.OrderBy(it => it.Key, StringComparer.Ordinal).Select(it => $"{OfVolume}{it.Key} {it.Value}"),
            .. Held.Order(StringComparer.Ordinal).Select(service => OfHeld + service),
        ];

    /// <summary>Null if the text has none.</summary>
    public static ProjectRecord? Find(string text)
    {
        var lines = text.Split('\n');
        if (After(OfName).FirstOrDefault() is not { } name)
            return null;
        var volumes = After(OfVolume).Select(rest => rest.Split(' ', 2)).DistinctBy(words => words[0]);
        return new(name)
        {
            Volumes = volumes.ToDictionary(words => words[0], words => words[^1]),
            Held = [.. After(OfHeld)],
        };

        IEnumerable<string> After(string start) =>
            lines.Where(line => line.StartsWith(start, StringComparison.Ordinal)).Select(line => line[start.Length..]);
    }
}
