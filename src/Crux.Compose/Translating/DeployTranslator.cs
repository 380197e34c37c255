using System.Text.RegularExpressions;
using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Translates <c>deploy</c>, and the older keys for the same things.</summary>
internal static class DeployTranslator
{
    private static readonly Regex Constraint = new(
        @"^\s*([A-Za-z0-9_.-]+)\s*(==|!=)\s*(.*?)\s*\z",
        RegexOptions.NonBacktracking
    );

    public static void ReadCount(Statement statement)
    {
        var deploy = statement.Service.Take("deploy");
        statement.With("scale", count => statement.Count = Units.Whole(count, "scale"));
        statement.With(deploy, "replicas", count => statement.Count = Units.Whole(count, "replicas"));
        statement.With(deploy, "mode", mode =>
        {
            if (mode.Text is not ("replicated" or "global" or "replicated-job" or "global-job"))
                throw mode.Wrong("mode", "replicated, global, replicated-job or global-job");
            statement.IsJob |= mode.Text.EndsWith("-job", StringComparison.Ordinal);
            statement.Count = mode.Text.StartsWith("global", StringComparison.Ordinal) ? null : statement.Count;
        });
    }

    public static void Translate(Statement statement)
    {
        var (service, deploy) = (statement.Service, statement.Service["deploy"]);
        ResourceTranslator.Translate(statement);
        statement.With(deploy, "placement", placement => Placement(statement.Main ?? statement, placement));
        statement.With(deploy, "update_config", update => Update(statement, update));
        // The file does not say which of the node's ports such a program takes, and two can't have the same.
        if (
            statement is { IsOnHostNetwork: true, IsJob: false, Main: null }
            && deploy?["update_config"]?["order"] is null
        )
            statement.Add(service, "stop-first", "the old instance may hold ports of the node");
    }

    private static void Placement(Statement statement, Node placement)
    {
        foreach (var constraint in placement.Take("constraints")?.AsList("constraints") ?? [])
            statement.Try(() => Condition(statement, constraint));
        if (placement.Take("max_replicas_per_node") is not { } most)
            return;
        if (Units.Whole(most, "max_replicas_per_node") == 1)
            statement.Clauses.Add("apart node");
        else
            statement.Note(
                most,
                "max_replicas_per_node",
                "'max_replicas_per_node' is ignored. A new instance goes to the node that has the fewest."
            );
    }

    private static void Condition(Statement statement, Node constraint)
    {
        var parts = Constraint.Match(constraint.AsPlain("constraints")).Groups;
        var (key, value) = (parts[1].Value, parts[3].Value);
        if (key is "node.role" or "node.platform.os")
        {
            statement.Note(
                constraint,
                "constraints",
                $"'{constraint.Text}' is ignored: all nodes run Linux, and have the same role."
            );
            return;
        }
        var attribute = key.Split('.', 3) switch
        {
            ["node", "hostname"] => "name",
            ["node", "platform", "arch"] => "arch",
            ["node" or "engine", "labels", [var first, ..] label] when char.IsAsciiLetter(first) => label,
            _ => throw constraint.Wrong(
                "constraints",
                "a comparison with == or != of node.hostname, node.labels.KEY or node.platform.arch"
            ),
        };
        var wanted = attribute == "arch" ? ImageTranslator.FindArch(value) ?? value : value;
        statement.Conditions.Add($"{attribute} {parts[2].Value} {KhanText.Quote(wanted)}");
    }

    private static void Update(Statement statement, Node update)
    {
        if (statement.IsJob)
        {
            statement.Service["deploy"]!.TakeAll("update_config");
            statement.Note(update, "update_config", "'update_config' is ignored: a job has no rollout.");
            return;
        }
        var count = update.Take("parallelism") is { } given ? Units.Whole(given, "parallelism") : 1;
        var delay = update.Take("delay") is { } time ? Units.Milliseconds(time, "delay") : 0;
        statement.Add(
            update,
            $"update {(count == 0 ? "all" : $"{count}")}{(delay > 0 ? $" for {Units.DurationText(delay)}" : "")}"
        );
        if (update.Take("monitor") is { } monitor)
            statement.Add(monitor, $"watch {Units.DurationText(Units.Milliseconds(monitor, "monitor"))}");
        if (update.Take("order") is { Text: not "start-first" } order)
            statement.Add(
                order,
                order.Text == "stop-first" ? "stop-first" : throw order.Wrong("order", "start-first or stop-first")
            );
        if (update.Take("failure_action") is { Text: not "rollback" } action)
            statement.Note(action, "update_config", "An update that fails is always reverted.");
    }
}
