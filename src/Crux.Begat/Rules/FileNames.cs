using Crux.Khan.Syntax;

namespace Crux.Begat.Rules;

/// <summary>The names of inputs and outputs: relative, with / between folders, and with a last / for a folder.</summary>
internal static class FileNames
{
    public const string CacheFolder = ".begat";

    public static string Normalize(string name) =>
        string.Join('/', name.Split('/').Where(part => part is not ("" or "."))) + (name.EndsWith('/') ? "/" : "");

    /// <summary>The normal form of a name that stays inside the project.</summary>
    public static string Check(string name, Token at)
    {
        if (
            name is [not ('.' or '/'), ..]
            && !name.Contains("/.", StringComparison.Ordinal)
            && !name.Contains("//", StringComparison.Ordinal)
        )
            return name;
        var parts = Normalize(name).Split('/');
        return name.StartsWith('/') || parts[0] is "" or CacheFolder or ".git" || parts.Contains("..")
            ? throw new SyntaxException(
                at,
                $"'{name}' is not a file of the project.",
                "Name one below the folder in which begat runs. For an installed program, use 'tool'."
            )
            : Normalize(name);
    }

    /// <summary>The folders above a name, each with its last /.</summary>
    public static IEnumerable<string> FoldersAbove(string name)
    {
        for (
            var end = name.IndexOf('/', StringComparison.Ordinal) + 1;
            end > 0 && end < name.Length;
            end = name.IndexOf('/', end) + 1
        )
            yield return name[..end];
    }
}
