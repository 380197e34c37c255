namespace Crux.Operations.Files;

/// <summary>Shortens a list of names for a message or a table.</summary>
public static class NameList
{
    /// <summary>The first few names, and how many more there are.</summary>
    public static string Brief(IReadOnlyList<string> names, int unnamed = 0)
    {
        const int Shown = 5;
        var more = Math.Max(0, names.Count - Shown) + unnamed;
        return string.Join(", ", names.Take(Shown)) + (more > 0 ? $" and {more} more" : "");
    }
}
