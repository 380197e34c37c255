using System.Text;

namespace Crux.Compose.Reading;

/// <summary>Splits a command that is written as one string, as Compose does. No shell runs it.</summary>
internal static class ShellWords
{
    /// <summary>The words, and the operator at which Compose stops reading, if there is one.</summary>
    public static (List<string> Words, char? StoppedAt) Split(Node command)
    {
        var (text, words) = (command.Text!, new List<string>());
        StringBuilder? word = null;
        char? quote = null,
            stop = null;
        var isInSubstitution = false;
        for (var at = 0; at < text.Length && stop is null; at++)
        {
            var c = text[at];
            if (c == '\\' && quote != '\'')
            {
                var escaped = ++at < text.Length ? text[at] : throw Unfinished(command);
                (word ??= new()).Append(
                    escaped switch
                    {
                        'n' => '\n',
                        't' => '\t',
                        _ => escaped,
                    }
                );
            }
            else if (c == quote || (quote is null && !isInSubstitution && c is '"' or '\''))
            {
                quote = quote is null ? c : null;
                word ??= new();
            }
            else if (quote is null && !isInSubstitution && c is ' ' or '\t' or '\r' or '\n')
            {
                EndWord();
            }
            else if (quote is null && !isInSubstitution && c is ';' or '&' or '|' or '<' or '>')
            {
                stop = c;
                // The 2 of 2>file belongs to the operator.
                word = c == '>' && word is { Length: > 0 } && char.IsAsciiDigit(word[0]) ? null : word;
            }
            else
            {
                isInSubstitution ^=
                    quote is null
                    && (c == '`' || (isInSubstitution ? c == ')' : c == '(' && at > 0 && text[at - 1] == '$'));
                (word ??= new()).Append(c);
            }
        }
        EndWord();
        return quote is null && !isInSubstitution ? (words, stop) : throw Unfinished(command);

        void EndWord()
        {
            if (word is not null)
                words.Add(word.ToString());
            word = null;
        }
    }

    private static ComposeException Unfinished(Node command) =>
        new(
            command.Place,
            "invalid value",
            "This command has an unmatched quote, or ends with a backslash. Correct it, or write it as a list."
        );
}
