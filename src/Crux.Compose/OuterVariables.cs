using Crux.Compose.Reading;

namespace Crux.Compose;

/// <summary>The variables that a project's files read from the shell or from <c>.env</c>.</summary>
/// <remarks>
/// The list names those that had a value. Without one of them the same file would mean something else, such as a port on all addresses.
/// </remarks>
public sealed class OuterVariables
{
    private const string Heading = "# Variables:";

    private readonly SortedSet<string> _given = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, Place> _unset = new(StringComparer.Ordinal);

    /// <summary>The line for the list; null if no variable has a value.</summary>
    internal string? Comment => _given.Count == 0 ? null : $"{Heading} {string.Join(' ', _given)}";

    /// <summary>An error for each variable that had a value when this list was written, and is not set now.</summary>
    public IEnumerable<Message> FindLostSince(string appliedList)
    {
        foreach (var name in _unset.Keys.Intersect(ListGivenIn(appliedList)).Except(_given))
        {
            var text =
                $"{name} is not set, but had a value when the project was last applied. "
                + "Bring .env along. If the change is meant, set the variable to nothing.";
            yield return new(MessageKind.Error, _unset[name], "", "variable would be lost", text);
        }
    }

    /// <summary>Those that had a value when this list was written.</summary>
    internal static string[] ListGivenIn(string list) =>
        list.Split('\n')
            .FirstOrDefault(line => line.StartsWith(Heading, StringComparison.Ordinal))
            ?[Heading.Length..].Split(' ')
        ?? [];

    internal bool WasRead(string name) => _given.Contains(name);

    /// <summary>Notes what a variable is, and returns that.</summary>
    internal Node? Note(string name, Node? value, Place file)
    {
        if (value is null)
            _unset.TryAdd(name, file);
        else if (value is { IsFromOutside: true, Text.Length: > 0 })
            _given.Add(name);
        return value;
    }
}
