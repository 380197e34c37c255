using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Writes the words of a command. A list's arguments can hold no secret.</summary>
internal static class CommandText
{
    /// <summary>One word for a shell.</summary>
    public static string Quote(string word) => word.Length > 0 && word.All(c => char.IsAsciiLetterOrDigit(c) || "-_./=:,@".Contains(c, StringComparison.Ordinal))
        ? word
        : $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    /// <summary>The words as strings of khan. A shell's script with a secret in it travels in the environment.</summary>
    /// <param name="variable">The name for that script.</param>
    public static string Of(Statement statement, List<Node> words, string key, string variable)
    {
        // Each word of a command that was one string counts as secret if any does.
        var texts = words.Select(word => word.AsText(key)).ToList();
        var isScript = texts is [var shell, .. var options, _] && IsShell(shell) && options.Count > 0 && options.TrueForAll(IsOption);
        var secret = words.Find(word => word.Secret is not null) ?? words.Find(word => isScript && word.IsFromOutside);
        if (secret is null)
            return string.Join(' ', words.Select(word => KhanText.Quote(word.Text!)));
        if (!isScript)
        {
            throw new ComposeException(secret.Place, "secret in command", $"'{key}' has the value of {secret.Secret}, which looks like a secret, and Crux puts none "
                + "on a command line. Pass it in 'environment' or 'secrets', or let a shell start the program: sh -c 'exec PROGRAM …'");
        }
        statement.Add(secret, $"env {variable} = {statement.AddSecret(secret, variable, secret.IsMissing ? null : texts[^1])}", $"the script of '{key}' holds a secret");
        return string.Join(' ', words.SkipLast(1).Select(word => word.Text!).Append($"eval \"${variable}\"").Select(KhanText.Quote));
    }

    private static bool IsShell(string program) => Path.GetFileName(program) is "sh" or "bash" or "ash" or "dash";

    private static bool IsOption(string word) => word is ['-', _, ..] && word.Length <= 5 && word[1..].All("celux".Contains);
}
