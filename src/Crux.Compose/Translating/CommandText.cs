using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Writes the words of a command, and keeps what may be secret out of the list.</summary>
internal static class CommandText
{
    /// <summary>One word for a shell.</summary>
    public static string Quote(string word) =>
        word.Length > 0
        && word.All(c => char.IsAsciiLetterOrDigit(c) || "-_./=:,@".Contains(c, StringComparison.Ordinal))
            ? word
            : $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    /// <summary>The words as strings of khan. A shell's script with a secret in it travels in the environment.</summary>
    /// <param name="variable">The name for that script, and the start of the keys of secret words.</param>
    /// <param name="hasProgram">Whether the first word is the program, which the list must show.</param>
    public static string Of(Statement statement, List<Node> words, string key, string variable, bool hasProgram) =>
        string.Join(' ', WordsOf(statement, words, key, variable, hasProgram));

    /// <summary>The same, with one string for each word.</summary>
    public static List<string> WordsOf(
        Statement statement,
        List<Node> words,
        string key,
        string variable,
        bool hasProgram
    )
    {
        var texts = words.Select(word => word.AsText(key)).ToList();
        // The words of one string share its text, which is split only once.
        var writtenWords = new Dictionary<string, HashSet<string>>(ReferenceEqualityComparer.Instance);
        foreach (
            var text in words.Select(word => word.Unfilled).OfType<string>().Where(it => !writtenWords.ContainsKey(it))
        )
            writtenWords[text] = [.. text.Split()];
        var isScript =
            texts is [var shell, .. var options, _]
            && IsShell(shell)
            && options.Count > 0
            && options.TrueForAll(IsOption);
        if (isScript && MayBeSecret(words[^1]))
        {
            statement.Add(
                words[^1],
                $"env {variable} = {Hide(words[^1], variable)}",
                $"the script of '{key}' holds a secret"
            );
            return [.. texts.SkipLast(1).Append($"eval \"${variable}\"").Select(KhanText.Quote)];
        }
        return [.. words.Select(Word)];

        string Word(Node word, int index) =>
            !MayBeSecret(word) ? KhanText.Quote(word.Text!)
            : index == 0 && hasProgram ? word.AsString(key)
            : $"exposed {Hide(word, $"{variable}_{index}")}";

        string Hide(Node word, string name) => statement.AddSecret(word, name, word.IsMissing ? null : word.Text);

        // The words of a command that was one string all have that string's marks. One that stands in the Compose file is no secret.
        bool MayBeSecret(Node word) =>
            (word.Secret is not null || word.IsFromOutside)
            && (word.Unfilled is null || !writtenWords[word.Unfilled].Contains(word.Text!));
    }

    private static bool IsShell(string program) => Path.GetFileName(program) is "sh" or "bash" or "ash" or "dash";

    private static bool IsOption(string word) =>
        word is ['-', _, ..] && word.Length <= 5 && word[1..].All("celux".Contains);
}
