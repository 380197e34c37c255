using Crux.Linux;

namespace Crux.Begat.Storage;

/// <summary>What a build has asked of the machine besides a file's content, with the answer. NUL separates the words of both.</summary>
internal sealed record Lookup(LookupKind Kind, string Question, string Answer)
{
    public static Lookup OfFile(string name, bool exists) => new(LookupKind.File, name, exists ? name : "");

    public static Lookup OfGlob(IEnumerable<string> patterns, IEnumerable<string> matches) =>
        new(LookupKind.Glob, string.Join('\0', patterns), string.Join('\0', matches));

    /// <param name="searchPath">Null for this process's PATH.</param>
    public static Lookup OfTool(string tool, string? searchPath) =>
        new(
            LookupKind.Tool,
            searchPath is null ? tool : $"{tool}\0{searchPath}",
            Sandbox.FindProgram(tool, searchPath) ?? ""
        );

    /// <summary>Whether the answer is still the same.</summary>
    public bool HoldsIn(string root)
    {
        var words = Question.Split('\0');
        var now = Kind switch
        {
            LookupKind.File => OfFile(Question, Exists(Question)),
            LookupKind.Glob => OfGlob(words, GlobFolder.Match(root, words, Exists)),
            LookupKind.Tool => OfTool(words[0], words.ElementAtOrDefault(1)),
            _ => null,
        };
        return now == this;

        bool Exists(string name) => FileStamp.Of(root, name) is not null;
    }
}
