namespace Crux.Compose.Reading;

/// <summary>Limits what one project may grow to. A few lines of aliases, variables or includes can describe gigabytes.</summary>
internal sealed class Budget
{
    public const int MaxFileBytes = 1 << 20,
        MaxDepth = 32,
        MaxValues = 200_000,
        MaxCharacters = 16 << 20,
        MaxFiles = 1_000;

    private long _values,
        _characters,
        _files;

    public void SpendFile(Place place)
    {
        if (++_files > MaxFiles)
            throw TooLarge(place, $"reads more than {MaxFiles} files");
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
        new(place, "too large", $"The project {what}. Use fewer aliases, variables or includes, or split it.");
}
