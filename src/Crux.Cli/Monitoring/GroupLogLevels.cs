using System.CommandLine;
using Crux.Cli.Files;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Monitoring;
using Crux.Operations.Services;

namespace Crux.Cli.Monitoring;

/// <summary>The options with which <c>crux log</c> reaches services and other nodes.</summary>
internal sealed class GroupLogLevels
{
    private readonly Option<string?> _service = new Option<string?>("--service")
    {
        Description = "The instances of this service, instead of the daemon",
        HelpName = "API",
    };
    private readonly Option<string?> _on = NodeSetOption.Create("On these nodes");

    public GroupLogLevels(Command command)
    {
        command.Add(_service);
        command.Add(_on);
    }

    public LogLevelQuery Read(Values values, Protos.SetLogLevelRequest? setting) =>
        new(setting, values.GetNonEmpty(_service), values.GetNonEmpty(_on));

    public static void Write(Terminal terminal, LogLevelQuery query, GroupLevelsJson reply)
    {
        if (reply.Overrides.Count == 0)
        {
            terminal.Out.WriteLine(
                $"No log level is overridden on the {PlacementText.Count(reply.Nodes, "node")} that answered."
            );
            return;
        }
        var table = new TextTable("CATEGORY", "LEVEL", "FOR ANOTHER", "NODES");
        foreach (var it in reply.Overrides)
            table.Add(
                new Cell(it.Category.Length > 0 ? it.Category : "*", Tone.Strong),
                it.Level,
                SpanText.Brief(TimeSpan.FromSeconds(Math.Ceiling(it.ExpiresInSeconds))),
                $"{it.Nodes}"
            );
        table.Write(terminal);
        if (reply.Processes > 0)
            terminal.Out.WriteLine(
                $"This applies to {PlacementText.Count(reply.Processes, "running instance")} of {query.Service}, and to those that start meanwhile."
            );
    }
}
