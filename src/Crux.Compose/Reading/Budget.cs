namespace Crux.Compose.Reading;

/// <summary>Limits what one project may grow to. A few lines of aliases, variables or includes can describe gigabytes.</summary>
internal sealed class Budget
{
    public const int MaxFileBytes = 1 << 20,
        MaxDepth = 32,
        MaxValues = 200_000,
        MaxCharacters = 16 << 20,
        MaxFiles = 1_000,
        MaxMerged = 1_000_000;

    /// <summary>What the long form of a port, a volume or a device adds: a map and at least two values.</summary>
    public const int ValuesOfShortForm = 3;

    private long _values,
        _characters,
        _files,
        _merged;

    public void SpendFile(Place place)
    {
        if (++_files > MaxFiles)
            throw TooLarge(place, $"reads more than {MaxFiles} files");
    }

    /// <summary>A merge also goes through the entries that were there before, so many small files can cost more than one large one.</summary>
    public void SpendOnMerge(Place place, int entries)
    {
        if ((_merged += entries) > MaxMerged)
            throw TooLarge(place, $"merges more than {MaxMerged} values");
    }

    public void Spend(Place place, int values, int characters)
    {
        if ((_values += values) > MaxValues)
            throw TooLarge(place, $"expands to more than {MaxValues} values");
        if ((_characters += characters) > MaxCharacters)
            throw TooLarge(place, $"expands to more than {MaxCharacters >> 20} MiB of text");
    }

    /// <summary>A copy, paid for before it is made.</summary>
    public Node Copy(Node node, Place place)
    {
        foreach (var part in node.Descend())
            Spend(place, 1, part.Text?.Length ?? 0);
        return node.Copy();
    }

    private static ComposeException TooLarge(Place place, string what) =>
        ComposeException.TooLarge(place, $"The project {what}. Use fewer aliases, variables or includes, or split it.");
}
