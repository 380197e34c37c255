using Crux.Khan.Syntax;

namespace Crux.Begat.Rules;

/// <summary>One word of a variable, or one file of a rule.</summary>
/// <param name="IsPattern">Whether its <c>%</c> was typed in the Begatfile, and so is no part of a file's name.</param>
internal sealed record Item(string Text, Token At, bool IsPattern = false, bool IsGlobbed = false)
{
    /// <summary>What <c>%</c> stands for in <paramref name="name"/>; null if it doesn't match.</summary>
    public string? StemOf(string name)
    {
        var at = Text.IndexOf('%', StringComparison.Ordinal);
        return
            name.Length >= Text.Length
            && name.AsSpan().StartsWith(Text.AsSpan(0, at))
            && name.AsSpan().EndsWith(Text.AsSpan(at + 1))
            ? name.Substring(at, name.Length - Text.Length + 1)
            : null;
    }

    public string With(string? stem) =>
        IsPattern && stem is not null ? Text.Replace("%", stem, StringComparison.Ordinal) : Text;
}
