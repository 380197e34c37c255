using Crux.Compose.Reading;
using Crux.Khan.Syntax;

namespace Crux.Compose.Translating;

/// <summary>Reports each key of a service that no translator has taken. It is an error, unless it is known to be harmless.</summary>
internal static class UnreadKeys
{
    private static readonly string[] Common =
    [
        "image",
        "build",
        "command",
        "entrypoint",
        "environment",
        "env_file",
        "ports",
        "expose",
        "volumes",
        "networks",
        "depends_on",
        "healthcheck",
        "restart",
        "deploy",
        "labels",
        "secrets",
        "configs",
        "container_name",
        "hostname",
        "user",
        "working_dir",
        "interval",
        "timeout",
        "retries",
    ];

    public static void Report(Statement statement)
    {
        // Its keys are judged one by one.
        statement.Service.Take("blkio_config");
        Walk(statement, statement.Service, "");
    }

    private static void Walk(Statement statement, Node node, string path)
    {
        foreach (var item in node.Items ?? [])
            Walk(statement, item, path);
        var holdsNames = KnownKeys.HoldsNames(path);
        foreach (
            var (key, value) in node.Fields?.Where(field =>
                holdsNames || !field.Key.StartsWith("x-", StringComparison.Ordinal)
            )
                ?? []
        )
        {
            // A dot in a key must not make it read as a known path.
            var part =
                holdsNames ? "*"
                : key.Contains('.', StringComparison.Ordinal) ? $"\"{key}\""
                : key;
            var inner = path.Length == 0 ? part : $"{path}.{part}";
            if (value.IsTaken || holdsNames)
                Walk(statement, value, inner);
            else if (!KnownKeys.IsSilent(inner))
                Judge(statement, value, inner, key);
        }
    }

    private static void Judge(Statement statement, Node value, string path, string key)
    {
        var harmless = KnownKeys.WhyHarmless(path);
        var refused = KnownKeys.WhyRefused(path);
        if ((harmless ?? refused) is null)
        {
            var advice =
                Spelling.Closest(key, Common) is { } meant && meant != key
                    ? $"Did you mean '{meant}'?"
                    : "Remove it, or check its indentation.";
            statement.Refuse(value, "unknown key", $"Crux knows no key '{path}'. {advice}");
            return;
        }
        if (value.IsNull || value.Items is [] || value.Fields is { Count: 0 } || KnownKeys.IsDefault(path, value.Text))
            return;
        if (refused is not null)
            statement.Refuse(value, key, $"'{path}' can't be translated. {refused}.");
        else
            statement.Note(value, key, $"'{path}' is ignored: {harmless}.");
    }
}
