using System.CommandLine;
using Crux.Cli.Text;
using Crux.Pastiche;
using Grpc.Core;

namespace Crux.Cli.Files;

/// <summary>A command that does one thing to one file on many nodes.</summary>
internal sealed record FileTaskCommand(string Name, FileAction Action, string Verb, string Description)
{
    private const int MaxNamedFailures = 5;

    public static FileTaskCommand Preload { get; } =
        new("preload", FileAction.Preload, "Copying", "Copies a file to many nodes at once.");

    public static FileTaskCommand Pin { get; } =
        new("pin", FileAction.Pin, "Pinning", "Protects copies of a file from eviction and removal.");

    public static FileTaskCommand Unpin { get; } =
        new("unpin", FileAction.Unpin, "Unpinning", "Lets copies of a file be evicted again.");

    public static FileTaskCommand Verify { get; } =
        new("verify", FileAction.Verify, "Verifying", "Checks the copies of a file, and replaces damaged ones.");

    public static FileTaskCommand Remove { get; } =
        new("rm", FileAction.Remove, "Removing", "Deletes a file that nothing uses, or some of its copies.");

    /// <summary>The exit code of success; a <see cref="Failure"/> if any node failed.</summary>
    public static int Conclude(IReadOnlyList<FileTaskJson.NodeOutcome> nodes) =>
        nodes.Where(it => it.Problem.Length > 0).ToList() is { Count: > 0 } failed
            ? throw new Failure(
                ExitCode.Refused,
                $"It failed on {failed.Count} of {nodes.Count} nodes. "
                    + string.Join(
                        ' ',
                        failed
                            .GroupBy(it => it.Problem, it => it.Node)
                            .Take(MaxNamedFailures)
                            .Select(alike => $"{FilesCommand.Brief([.. alike])}: {alike.Key}")
                    )
            )
            : ExitCode.Ok;

    public Command Create(Terminal terminal, GlobalOptions options)
    {
        var (sum, on, defaultSet) = (
            FilesCommand.SumArgument(),
            NodeChoice.Option("The nodes"),
            Action == FileAction.Preload ? "all" : null
        );
        return new TaughtCommand(Name, Description)
        {
            Arguments = { sum },
            Options = { on },
            Examples =
            [
                ($"crux files {Name} $sum", defaultSet is null ? "on every node that holds it" : "on every node"),
                ($"crux files {Name} $sum --on 'label(gpu)'", "on some nodes"),
            ],
        }.Asking(terminal, options, async (run, node, token) =>
        {
            var nodes = (run.Parsed.GetValue(on) ?? defaultSet) is { } set
                ? await NodeChoice.FindAsync(run, node, set, token)
                : [];
            var result = await RunAsync(run, node, run.Parsed.GetValue(sum)!.ToString(), nodes, token);
            run.Answer(() => result, screen => Write(result, screen));
            return Conclude(result.Nodes);
        });
    }

    /// <param name="nodes">Empty for the file's holders.</param>
    public Task<FileTaskJson> RunAsync(
        CommandRun run,
        NodeConnection node,
        string checksum,
        IReadOnlyList<Holder> nodes,
        CancellationToken cancellationToken
    ) =>
        StallGuard.RunAsync(
            run,
            async (moved, token) =>
            {
                var task = new FileTask
                {
                    Checksum = checksum,
                    Action = Action == FileAction.Remove && nodes.Count > 0 ? FileAction.Evict : Action,
                    Nodes = { nodes },
                };
                using var progress = new ProgressLine(run.Terminal);
                using var call = new FileDesk.FileDeskClient(node.Invoker).Run(task, cancellationToken: token);
                var (latest, first) = (new Dictionary<string, NodeProgress>(), (TaskProgress?)null);
                await foreach (var message in call.ResponseStream.ReadAllAsync(token))
                {
                    moved();
                    first ??= message;
                    foreach (var changed in message.Nodes)
                    {
                        // A node that finishes at once or fails has not moved the whole file, and must not inflate the rate.
                        changed.DoneBytes = Math.Max(
                            changed.DoneBytes,
                            latest.GetValueOrDefault(changed.NodeId)?.DoneBytes ?? 0
                        );
                        latest[changed.NodeId] = changed;
                    }
                    var skippedBytes = latest
                        .Values.Where(it => it.Outcome.Length > 0)
                        .Sum(it => first.SizeBytes - it.DoneBytes);
                    progress.Show(
                        Verb,
                        latest.Values.Sum(it => it.DoneBytes),
                        first.SizeBytes == 0 ? 0 : (first.SizeBytes * first.NodeCount) - skippedBytes,
                        $", {latest.Values.Count(it => it.Outcome.Length > 0)}/{first.NodeCount} nodes"
                    );
                }
                return new FileTaskJson(
                    checksum,
                    [
                        .. latest
                            .Values.OrderBy(it => it.Name, NaturalOrder.Instance)
                            .Select(it => new FileTaskJson.NodeOutcome(it.Name, it.Outcome, it.Problem)),
                    ]
                );
            },
            cancellationToken
        );

    private static void Write(FileTaskJson result, Terminal terminal)
    {
        var table = new TextTable("RESULT", "COUNT", "NODES");
        foreach (var alike in result.Nodes.GroupBy(it => it.Outcome, it => it.Node))
            table.Add(
                new Cell(
                    alike.Key,
                    alike.Key switch
                    {
                        "failed" => Tone.Bad,
                        "repaired" => Tone.Warn,
                        _ => Tone.Good,
                    }
                ),
                $"{alike.Count()}",
                FilesCommand.Brief([.. alike])
            );
        table.Write(terminal);
    }
}
