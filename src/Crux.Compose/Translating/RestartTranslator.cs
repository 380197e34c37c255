using Crux.Compose.Reading;
using Crux.Khan.Syntax;

namespace Crux.Compose.Translating;

/// <summary>Translates <c>restart</c> and <c>restart_policy</c>, and decides whether two instances of a service may overlap.</summary>
/// <remarks>A file is written for one machine, on which a worker never runs twice, and a script runs once.</remarks>
internal sealed class RestartTranslator(Node root, IReadOnlyCollection<Statement> statements)
{
    private const int MaxRetries = 1_000;

    private readonly bool _isForSwarm = SwarmFile.Is(root);

    private ServingServices Serving => field ??= new(statements);

    /// <summary>Adds what the file says itself. Call it before <c>x-crux</c> is read, whose lines replace these.</summary>
    public static void TranslateExplicit(Statement statement)
    {
        var policy = statement.Service["deploy"]?.Take("restart_policy");
        var own = statement.Service.Take("restart");
        var rule = policy is null ? own : policy.Take("condition") ?? policy.With("any");
        var parts = rule?.AsText("restart").Split(':', 2) ?? [""];
        var attempts = policy?.Take("max_attempts") ?? (parts is [_, var count] ? rule!.With(count) : null);
        var setting = parts[0] switch
        {
            "" => null,
            "always" or "unless-stopped" or "any" => "always",
            "no" or "none" or "false" => "never",
            "on-failure" => "on-failure",
            _ => throw rule!.Wrong("restart", "no, always, on-failure or unless-stopped"),
        };
        var at = rule ?? statement.Service;
        int? limit = attempts is null ? null : Units.Whole(attempts, "restart");
        statement.HasRestartRule = setting is not null;
        if (statement.IsJob)
        {
            statement.Add(at, "rerun on change");
            if (setting is not (null or "never"))
                statement.Add(at, $"retry {Math.Min(limit ?? MaxRetries, MaxRetries)}");
        }
        else if (setting == "on-failure" && limit is > 0 and var retries)
        {
            statement.Add(at, $"restart on-failure attempts {Math.Min(retries, MaxRetries - 1) + 1} in all");
        }
        else if (setting is not (null or "always"))
        {
            statement.Add(at, $"restart {setting}");
        }
        else if (attempts is not null)
        {
            statement.Note(
                attempts,
                "restart attempts",
                "The number of restarts has no limit. Crux waits longer after each crash."
            );
        }
    }

    /// <summary>Adds what the file leaves open. Call it when all services have their other lines.</summary>
    public void TranslateDefaults(Statement statement)
    {
        var lines = statement.Lines.ConvertAll(line => Lexer.Split(line.Code));
        var hasOwnLine = lines.Exists(words =>
            words[0].Is("retry") || (words[0].Is("restart") && !words[1].Is("unhealthy"))
        );
        if (!statement.HasRestartRule && !hasOwnLine)
            AddRestart(statement);

        var hasOrder = lines.Exists(words => words[0].Is("stop-first") || words[0].Is("start-first"));
        if (statement.IsJob || hasOrder)
            return;
        var hasReplicas = statement.Count is null or > 1 || lines.Exists(words => words[0].Is("scale"));
        if (statement.Service["deploy"]?["update_config"]?["order"] is { Text: "start-first" } order)
            statement.Add(order, "start-first");
        // A sidecar is replaced together with its main service.
        else if (!hasReplicas && statement.Main is null && !Serving.Contains(statement))
            statement.Add(statement.Service, "stop-first", "nothing calls it, so it must not run twice");
    }

    private void AddRestart(Statement statement)
    {
        var at = statement.Service;
        if (statement.IsJob)
        {
            if (_isForSwarm)
                statement.Add(at, $"retry {MaxRetries} by default", "as in Swarm");
        }
        else if (_isForSwarm)
        {
            statement.Add(at, "restart always by default", "as in Swarm");
        }
        else if (Serving.Contains(statement))
        {
            statement.Add(at, "restart on-failure by default", "it serves");
        }
        else
        {
            statement.Add(at, "restart never by default", "nothing calls it, so it runs once");
        }
    }
}
