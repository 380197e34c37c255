using System.CommandLine;
using Crux.Cli.Files;
using Crux.Cli.Text;
using Crux.Monitoring;

namespace Crux.Cli.Monitoring;

/// <summary><c>crux top</c>: CPU and memory of instances and nodes.</summary>
internal static class TopCommand
{
    private static readonly TimeSpan WatchPeriod = TimeSpan.FromSeconds(2);

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var service = new Argument<string?>("SERVICE")
        {
            Description = "Only this service",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var (on, limit) = (NodeSetOption.Create("Only these nodes"), MonitorClient.LimitOption("How many lines", 20));
        var sort = new Option<string>("--sort")
        {
            Description = "What the busiest means",
            DefaultValueFactory = _ => "cpu",
        }.AcceptOnlyFromAmong("cpu", "memory");
        var nodes = new Option<bool>("--nodes") { Description = "Show whole machines instead of instances" };
        var watch = new Option<bool>("--watch") { Description = "Show it again every two seconds, until Ctrl-C" };
        var command = new TaughtCommand(
            "top",
            "Shows the CPU and memory of the busiest instances or nodes.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Arguments = { service },
            Options = { on, sort, limit, nodes, watch },
            Examples =
            [
                ("crux top --watch", "of the whole flock"),
                ("crux top web1 --sort memory", "of one service"),
                ("crux top --nodes", "of the machines"),
            ],
        };
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                var question = new Question
                {
                    Topic = Topic.Usage,
                    Service = parsed.GetValue(service) ?? "",
                    Limit = parsed.GetValue(limit),
                    ByMemory = parsed.GetValue(sort) == "memory",
                };
                if (parsed.GetValue(nodes) && question.Service.Length > 0)
                    return Task.FromResult(
                        run.Fail(ExitCode.Usage, "--nodes takes no service. Choose nodes with --on.")
                    );
                Task<int> AskAsync(CancellationToken end) =>
                    run.AskAsync(
                        async (node, stop) =>
                            await ShowAsync(
                                run,
                                await MonitorClient.OnAsync(run, node, parsed.GetValue(on), stop),
                                question,
                                parsed.GetValue(nodes),
                                parsed.GetValue(watch),
                                stop
                            ),
                        end
                    );
                return parsed.GetValue(watch) ? run.FollowAsync(AskAsync, token) : AskAsync(token);
            }
        );
        return command;
    }

    private static async Task<int> ShowAsync(
        CommandRun run,
        MonitorClient client,
        Question question,
        bool ofNodes,
        bool watches,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            var reply = await client.AskAsync(question, cancellationToken);
            var busiest = reply
                .Nodes.OrderByDescending(it =>
                    question.ByMemory ? (double)it.MemoryBytes / it.MemoryTotalBytes : it.Cpu / it.Cores
                )
                .Take(question.Limit);
            var top = new TopJson(
                [
                    .. reply.Instances.Select(it => new TopInstanceJson(
                        it.Service,
                        it.Instance,
                        it.Index,
                        it.Id,
                        it.Node,
                        it.Cpu,
                        it.CpuLimit > 0 ? it.CpuLimit : null,
                        it.MemoryBytes,
                        it.MemoryLimitBytes > 0 ? it.MemoryLimitBytes : null
                    )),
                ],
                [.. busiest.Select(ToJson)],
                ofNodes ? reply.Nodes.Count > question.Limit : reply.Truncated,
                reply.Missing
            );
            if (!watches)
            {
                run.Answer(() => top, screen => Write(screen, top, ofNodes));
                client.Warn(reply);
                return ExitCode.Ok;
            }
            run.Tell(
                () => top,
                screen =>
                {
                    screen.Out.Write(
                        screen.Width is not null && screen.Variable("TERM") is not (null or "dumb") ? "\e[H\e[J" : "\n"
                    );
                    Write(screen, top, ofNodes);
                    client.Warn(reply);
                }
            );
            await Task.Delay(WatchPeriod, cancellationToken);
        }
    }

    private static TopNodeJson ToJson(NodeUsage node)
    {
        var json = new TopNodeJson(
            node.Name,
            node.Cpu,
            node.Cores,
            node.MemoryBytes,
            node.MemoryTotalBytes,
            node.Instances,
            null,
            null
        );
        return node.DiskTotalBytes > 0
            ? json with
            {
                DiskFreeBytes = node.DiskFreeBytes,
                DiskTotalBytes = node.DiskTotalBytes,
            }
            : json;
    }

    private static void Write(Terminal terminal, TopJson top, bool ofNodes)
    {
        if (!ofNodes && top.Instances.Count == 0)
        {
            terminal.Out.WriteLine("No matching instance is running. See 'crux ps'.");
            return;
        }
        var table = ofNodes
            ? new TextTable("NODE", "CPU", "CORES", "MEMORY", "TOTAL", "INSTANCES", "FREE DISK")
            : new TextTable("NAME", "INSTANCE", "NODE", "CPU", "LIMIT", "MEMORY", "LIMIT");
        foreach (var it in ofNodes ? top.Nodes : [])
        {
            table.Add(
                new Cell(it.Name, Tone.Strong),
                Use($"{it.Cpu:0.00}", it.Cpu / it.Cores),
                $"{it.Cores}",
                Memory(it.MemoryBytes, it.MemoryTotalBytes),
                Size(it.MemoryTotalBytes),
                $"{it.Instances}",
                Use(Size(it.DiskFreeBytes), 1 - ((double?)it.DiskFreeBytes / it.DiskTotalBytes))
            );
        }
        foreach (var it in ofNodes ? [] : top.Instances)
        {
            table.Add(
                new Cell($"{it.Name}.{it.Index}", Tone.Strong),
                it.Instance,
                it.Node,
                Use($"{it.Cpu:0.00}", it.Cpu / it.CpuLimit),
                it.CpuLimit is null ? "-" : $"{it.CpuLimit:0.00}",
                Memory(it.MemoryBytes, it.MemoryLimitBytes),
                Size(it.MemoryLimitBytes)
            );
        }
        table.Write(terminal);
        if (top.Truncated)
            terminal.Out.WriteLine("There are more; raise --limit.");
    }

    private static Cell Memory(long bytes, long? limit) => Use(Size(bytes), (double)bytes / limit);

    private static Cell Use(string text, double? share) => new(text, share >= 0.9 ? Tone.Warn : Tone.Plain);

    // In the units in which lists state limits.
    private static string Size(long? bytes) =>
        bytes is null ? "-"
        : bytes >= 1L << 30 ? $"{bytes / (double)(1L << 30):0.0} GiB"
        : $"{bytes / (double)(1 << 20):0.0} MiB";
}
