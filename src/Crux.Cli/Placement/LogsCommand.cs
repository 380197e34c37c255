using System.CommandLine;
using System.Text;
using Crux.Cli.Monitoring;
using Crux.Cli.Text;
using Crux.Placement;

namespace Crux.Cli.Placement;

/// <summary><c>crux logs</c>: the output of a service's instances, wherever they run.</summary>
internal static class LogsCommand
{
    private const int DefaultTail = 100;

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var name = UnsetVariable.Refuse(
            new Argument<string>("SERVICE")
            {
                Description = "A service, or one instance as 'crux ps' shows it: web1, web1.0",
            }
        );
        name.Arity = ArgumentArity.ZeroOrOne;
        var access = new Option<bool>("--access")
        {
            Description = "Show the requests that the ingress has served instead; SERVICE is then optional",
        };
        var follow = new Option<bool>("--follow", "-f")
        {
            Description = "Go on with new output, and new instances, until Ctrl-C",
        };
        var tail = new Option<uint>("--tail")
        {
            Description = "How many earlier lines of each instance",
            HelpName = "N",
            DefaultValueFactory = _ => DefaultTail,
        };
        var node = new Option<string?>("--node") { Description = "Only this node", HelpName = "NODE" };
        var all = new Option<bool>("--all", "-a") { Description = "Also the instances that were stopped recently" };
        var since = SinceOption.Create();
        var grep = new Option<string?>("--grep")
        {
            Description = "Only the lines that match this regular expression",
            HelpName = "PATTERN",
        };
        var times = new Option<bool>("--timestamps", "-t") { Description = "Show when each line was written" };
        var command = new TaughtCommand(
            "logs",
            "Shows the output of a service's instances, from any node.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Arguments = { name },
            Options = { follow, tail, node, all, since, grep, times, access },
            Examples =
            [
                ("crux logs web1 -f", "of all its instances"),
                ("crux logs web1.0 --tail 1000", "of one"),
                ("crux logs web1 --since 1h --grep '(?i)error'", "search"),
            ],
        };
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                if (parsed.GetValue(name) is null && !parsed.GetValue(access))
                    return Task.FromResult(
                        run.Fail(ExitCode.Usage, "Name a service; 'crux ps' lists them. See 'crux logs --help'.")
                    );
                var (service, index) = Split(parsed.GetValue(name) ?? "");
                var request = new LogRequest
                {
                    Service = service,
                    Node = parsed.GetValue(node) ?? "",
                    TailLines =
                        SinceOption.Read(parsed.GetValue(since)) > 0 && parsed.GetResult(tail) is not { Implicit: false }
                            ? int.MaxValue
                            : (int)Math.Min(parsed.GetValue(tail), int.MaxValue),
                    Follow = parsed.GetValue(follow),
                    IncludeStopped = parsed.GetValue(all),
                    SinceUnixMs = SinceOption.Read(parsed.GetValue(since)),
                    Grep = parsed.GetValue(grep) ?? "",
                };
                if (index is not null)
                    request.Index = index.Value;
                return run.FollowAsync(
                    end =>
                        run.AskAsync((connection, stop) => ReadAsync(new PlacementClient(run, connection), stop), end),
                    token
                );

                Task<int> ReadAsync(PlacementClient client, CancellationToken stop) =>
                    parsed.GetValue(access)
                        ? Ingress.AccessLogs.ShowAsync(client, request, stop)
                        : ShowAsync(client, request, parsed.GetValue(times), stop);
            }
        );
        return command;
    }

    // 'web1_2.0' is a version, so only a name that has no version can carry an index.
    public static (string Service, int? Index) Split(string name) =>
        name.LastIndexOf('.') is > 0 and var dot
        && int.TryParse(name.AsSpan(dot + 1), out var index)
        && !InstanceName.TryParse(name[..dot], out _, out _)
            ? (name[..dot], index)
            : (name, null);

    private static async Task<int> ShowAsync(
        PlacementClient client,
        LogRequest request,
        bool withTimes,
        CancellationToken cancellationToken
    )
    {
        var (run, name) = (
            client.Run,
            InstanceName.TryParse(request.Service, out var instance, out _) ? instance.Api : request.Service
        );
        await NodeNames.DemandUnambiguousAsync(client.Node, [request.Node], cancellationToken);
        void Warn(string text) => Paragraph.Write(run.Terminal.Error, run.Terminal, new Cell("!", Tone.Warn), text);
        await foreach (var lines in MergedLogs.ReadAsync(client.Calls, request, Warn, cancellationToken))
        {
            foreach (var line in lines)
            {
                var at = line.UnixMs == 0 ? null : Words.At(line.UnixMs);
                var origin = new Cell(
                    $"{(withTimes ? $"{at ?? "-"} " : "")}{name}.{line.Index} {line.Node} |",
                    Tone.Faint
                );
                run.Tell(
                    () =>
                        new LogLineJson(
                            name,
                            line.Index,
                            line.Id,
                            line.Node,
                            line.Text,
                            at,
                            line.Bytes is { } bytes ? Convert.ToBase64String(bytes) : null
                        ),
                    terminal => Write(terminal, origin, line)
                );
            }
        }
        return ExitCode.Ok;
    }

    private static void Write(Terminal terminal, Cell origin, LogLine line)
    {
        if (terminal.Width is not null || line.Bytes is null)
        {
            terminal.Out.WriteLine(
                $"{origin.For(terminal)} {(terminal.Width is null ? line.Text : Words.Printable(line.Text))}"
            );
            return;
        }
        terminal.Out.Flush();
        using var output = terminal.OpenOutput();
        output.Write([.. Encoding.UTF8.GetBytes(origin.For(terminal)), (byte)' ', .. line.Bytes, (byte)'\n']);
    }
}
