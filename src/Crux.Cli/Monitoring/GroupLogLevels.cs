using System.CommandLine;
using Crux.Cli.Files;
using Crux.Cli.Placement;
using Crux.Cli.Text;
using Crux.Monitoring;

namespace Crux.Cli.Monitoring;

/// <summary>The options with which <c>crux log</c> reaches services and other nodes.</summary>
internal sealed class GroupLogLevels
{
    private readonly Option<string?> _service = UnsetVariable.Refuse(
        new Option<string?>("--service")
        {
            Description = "The instances of this service, instead of the daemon",
            HelpName = "API",
        }
    );
    private readonly Option<string?> _on = NodeSetOption.Create("On these nodes");

    public GroupLogLevels(Command command)
    {
        command.Add(_service);
        command.Add(_on);
    }

    public bool IsAsked(ParseResult parsed) => (parsed.GetValue(_service) ?? parsed.GetValue(_on)) is not null;

    /// <param name="request">Null to list only.</param>
    public async Task<int> RunAsync(
        CommandRun run,
        NodeConnection node,
        Protos.SetLogLevelRequest? request,
        CancellationToken cancellationToken
    )
    {
        var (client, service) = (
            await MonitorClient.OnAsync(run, node, run.Parsed.GetValue(_on), cancellationToken),
            run.Parsed.GetValue(_service) ?? ""
        );
        var setting = request is null
            ? null
            : new LevelSetting
            {
                Category = request.Category,
                Level = request.Level,
                LeftMs = (long)request.ExpiresIn.ToTimeSpan().TotalMilliseconds,
            };
        var reply = await client.AskAsync(
            new()
            {
                Topic = Topic.Levels,
                Service = service,
                SetLevel = setting,
            },
            cancellationToken
        );
        run.Answer(
            () =>
                new GroupLevelsJson(
                    [
                        .. reply.Levels.Select(it => new GroupLevelJson(
                            it.Category,
                            it.Level,
                            it.LeftMs / 1000.0,
                            it.Nodes
                        )),
                    ],
                    reply.Answered,
                    reply.Processes,
                    reply.Missing
                ),
            screen => Write(screen, reply, service)
        );
        client.Warn(reply);
        if (service.Length > 0 && reply.Processes == 0)
            run.Warn(
                $"No running instance of {service} follows log levels; only programs that use Crux.Client do. Check the name with 'crux services'."
            );
        return request is not null && reply.Warnings.Count > 0 ? ExitCode.No : ExitCode.Ok;
    }

    private static void Write(Terminal terminal, SurveyReply reply, string service)
    {
        if (reply.Levels.Count == 0)
        {
            terminal.Out.WriteLine(
                $"No log level is overridden on the {PlacementText.Count(reply.Answered, "node")} that answered."
            );
            return;
        }
        var table = new TextTable("CATEGORY", "LEVEL", "FOR ANOTHER", "NODES");
        foreach (var it in reply.Levels)
            table.Add(
                new Cell(it.Category.Length > 0 ? it.Category : "*", Tone.Strong),
                it.Level,
                SpanText.Brief(TimeSpan.FromSeconds(Math.Ceiling(it.LeftMs / 1000.0))),
                $"{it.Nodes}"
            );
        table.Write(terminal);
        if (reply.Processes > 0)
            terminal.Out.WriteLine(
                $"This applies to {PlacementText.Count(reply.Processes, "running instance")} of {service}, and to those that start meanwhile."
            );
    }
}
