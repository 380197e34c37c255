using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Translates the command, its user, its directory and its standard streams.</summary>
internal static class ProcessTranslator
{
    public const string Script = "COMPOSE_COMMAND";

    public static void Translate(Statement statement)
    {
        statement.Add(statement.Service, "like docker");
        statement.Try(() => Command(statement));
        foreach (var (key, setting) in new[] { ("user", "user"), ("working_dir", "workdir") })
        {
            statement.With(key, value =>
            {
                if (value.AsText(key) is not ("" or ":"))
                    statement.Add(value, $"{setting} {value.AsString(key)}");
            });
        }
        statement.WithEach("group_add", group => statement.Add(group, $"group {group.AsString("group_add")}"));
        foreach (var (key, line) in new[] { ("stdin_open", "stdin open"), ("tty", "terminal") })
        {
            statement.With(key, flag =>
            {
                if (flag.AsFlag(key))
                    statement.Add(flag, line);
            });
        }
    }

    private static void Command(Statement statement)
    {
        var (entrypoint, command) = (statement.Service.Take("entrypoint"), statement.Service.Take("command"));
        var arguments = command?.AsList("command") ?? [];
        if (entrypoint is null)
        {
            if (arguments.Count > 0)
                statement.Add(
                    command!,
                    $"args {CommandText.Of(statement, arguments, "command", Script, hasProgram: false)}"
                );
            return;
        }
        List<Node> words =
        [
            .. entrypoint.AsList("entrypoint") is [{ Text: "" }] ? [] : entrypoint.Items!,
            .. arguments,
        ];
        if (words.Count == 0)
            throw new ComposeException(
                entrypoint.Place,
                "entrypoint",
                "With an empty 'entrypoint' it needs a 'command'. Add one."
            );
        var key = arguments.Count > 0 ? "command" : "entrypoint";
        var texts = CommandText.WordsOf(statement, words, key, Script, hasProgram: true);
        // A one-off command follows 'entrypoint', and replaces 'exec' and 'args'.
        var own = words.Count - arguments.Count;
        if (own == 0)
        {
            statement.Add(entrypoint, $"exec {string.Join(' ', texts)}");
            return;
        }
        statement.Add(entrypoint, $"entrypoint {string.Join(' ', texts[..own])}");
        if (arguments.Count > 0)
            statement.Add(command!, $"args {string.Join(' ', texts[own..])}");
    }
}
