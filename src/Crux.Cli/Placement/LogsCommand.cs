using System.CommandLine;
using Crux.Cli.Text;
using Crux.Placement;
using Grpc.Core;

namespace Crux.Cli.Placement;

/// <summary><c>crux logs</c>: the output of a service's instances, wherever they run.</summary>
internal static class LogsCommand
{
    private const int DefaultTail = 100;

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var name = UnsetVariable.Refuse(new Argument<string>("NAME") { Description = "A service, or one instance as 'crux ps' shows it: web1, web1.0" });
        var follow = new Option<bool>("--follow", "-f") { Description = "Go on with new output, and new instances, until Ctrl-C" };
        var tail = new Option<uint>("--tail") { Description = "How many earlier lines of each instance", HelpName = "N", DefaultValueFactory = _ => DefaultTail };
        var node = new Option<string?>("--node") { Description = "Only this node", HelpName = "NAME" };
        var all = new Option<bool>("--all", "-a") { Description = "Also the instances that were stopped recently" };
        var command = new TaughtCommand("logs", "Shows the output of a service's instances, from any node.")
        {
            Arguments = { name },
            Options = { follow, tail, node, all },
            Examples = [("crux logs web1 -f", "of all its instances"), ("crux logs web1.0 --tail 1000", "of one")],
        };
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            var (service, index) = Split(parsed.GetValue(name)!);
            var request = new LogRequest
            {
                Service = service,
                Node = parsed.GetValue(node) ?? "",
                TailLines = (int)Math.Min(parsed.GetValue(tail), int.MaxValue),
                Follow = parsed.GetValue(follow),
                IncludeStopped = parsed.GetValue(all),
            };
            return run.FollowAsync(end => run.AskAsync((connection, stop) => ShowAsync(new PlacementClient(run, connection), request, index, stop), end), token);
        });
        return command;
    }

    // 'web1_2.0' is a version, so only a name that has no version can carry an index.
    private static (string Service, int? Index) Split(string name) =>
        name.LastIndexOf('.') is > 0 and var dot && int.TryParse(name.AsSpan(dot + 1), out var index) && !InstanceName.TryParse(name[..dot], out _, out _) ? (name[..dot], index) : (name, null);

    private static async Task<int> ShowAsync(PlacementClient client, LogRequest request, int? index, CancellationToken cancellationToken)
    {
        var (run, name) = (client.Run, InstanceName.TryParse(request.Service, out var instance, out _) ? instance.Api : request.Service);
        using var call = client.Calls.ReadLogs(request, cancellationToken: cancellationToken);
        await foreach (var part in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            if (part.Warning.Length > 0)
                Paragraph.Write(run.Terminal.Error, run.Terminal, new Cell("!", Tone.Warn), part.Warning);
            if (part.Output.IsEmpty || (index is not null && part.Index != index))
                continue;
            var output = part.Output.ToStringUtf8();
            foreach (var line in (output.EndsWith('\n') ? output[..^1] : output).Split('\n'))
            {
                run.Tell(
                    () => new LogLineJson(name, part.Index, part.Id, part.Node, line),
                    terminal => terminal.Out.WriteLine($"{new Cell($"{name}.{part.Index} {part.Node} |", Tone.Faint).For(terminal)} {(terminal.Width is null ? line : PlacementText.Printable(line))}"));
            }
        }
        return ExitCode.Ok;
    }
}
