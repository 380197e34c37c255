using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Translates <c>environment</c>. A value becomes a secret, as a whole, if it comes from outside the Compose file or looks like one.</summary>
internal static class EnvironmentTranslator
{
    public static void Translate(Statement statement)
    {
        if (statement.Service.TakeAll("environment") is not { } environment)
            return;
        var variables = environment.AsMap("environment");
        foreach (var (name, value) in variables.Where(it => !it.Value.IsNull))
            statement.Try(() => Variable(statement, name, value));
        // A variable without a value takes the image's away.
        var unset = variables
            .Where(it => it.Value.IsNull && IsName(it.Key))
            .Select(it => KhanText.Quote(it.Key))
            .ToList();
        if (unset.Count > 0)
            statement.Add(environment, $"unset {string.Join(' ', unset)}");
    }

    private static bool IsName(string name) =>
        name is [var first, ..]
        && (char.IsAsciiLetter(first) || first == '_')
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '-');

    private static void Variable(Statement statement, string name, Node value)
    {
        var text = value.AsText(name);
        if (!IsName(name))
        {
            const string Advice = "Use letters, digits, '_', '.' and '-', with a letter or '_' first.";
            throw new ComposeException(
                value.Place,
                "variable name",
                $"'{name}' can't be the name of a variable. {Advice}"
            );
        }
        if (text.Contains('\0', StringComparison.Ordinal))
            throw value.Wrong(name, "text without a NUL character");
        var isSecret =
            value.Secret is not null || (value.IsFromOutside && text.Length > 0) || SecretWords.IsSecret(name, text);
        if (value.Written is { } written && written != text)
        {
            var reading = isSecret ? "a number" : text;
            statement.Note(
                value,
                "unquoted number",
                $"Compose reads the value of {name} as {reading}, and so does Crux. To keep it as written, put it in quotes."
            );
        }
        statement.Add(
            value,
            $"env {name} = {(isSecret ? statement.AddSecret(value, name, value.IsMissing ? null : text) : KhanText.Quote(text))}"
        );
    }
}
