namespace Crux.Compose.Reading;

/// <summary>The folder and the variables with which files are read. An included project has its own.</summary>
/// <param name="Find">The value of a variable; null if it is not set.</param>
/// <param name="Open">The files that lead here, to find a cycle.</param>
internal sealed record Scope(string Folder, Func<string, Node?> Find, IReadOnlyList<string> Open)
{
    /// <summary>The scope one step further in.</summary>
    /// <param name="name">Identifies that step.</param>
    public Scope Enter(string name, Place at, string key) =>
        Open.Contains(name) || Open.Count == Budget.MaxDepth
            ? throw new ComposeException(
                at,
                key,
                $"'{key}' leads back to itself, or through more than {Budget.MaxDepth} steps. Remove the cycle."
            )
            : this with
            {
                Open = [.. Open, name],
            };
}
