namespace Crux.Placement.Lists;

/// <summary>How a list is signed.</summary>
public static class ListFormat
{
    /// <summary>The kind of its signed document.</summary>
    public const string Kind = "list";

    /// <summary>The value of <see cref="ListBody.Version"/>.</summary>
    public const uint Version = 1;
}
