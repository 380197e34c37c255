using System.CommandLine;
using System.Text.Json;
using Crux.Cli.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Monitoring;
using Grpc.Core;

namespace Crux.Cli.Monitoring;

/// <summary><c>crux node disk</c>: what uses a node's disk, and the removal of what has ended.</summary>
internal static class NodeDiskCommand
{
    /// <summary>Further ones are summed up, unless the output is JSON.</summary>
    private const int MaxInstancesShown = 20;

    /// <summary>On top of <c>--timeout</c>, because the node counts all its files.</summary>
    private static readonly TimeSpan CountLimit = TimeSpan.FromMinutes(5);

    /// <summary>Less is not worth a hint.</summary>
    private const long NotableBytes = 1 << 20;

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string?>("NODE")
        {
            Description = "A name, address or id; by default this node",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var prune = new Option<bool>("--prune")
        {
            Description = "First remove ended instances with their logs, and unused programs",
        };
        var command = new TaughtCommand("disk", "Shows what uses a node's disk, and frees what has ended.")
        {
            Arguments = { name },
            Options = { prune },
            Examples =
            [
                ("crux node disk n2", "the largest users first"),
                ("crux node disk n2 --prune", "volumes and running instances stay"),
            ],
        };
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                return run.AskAsync(
                    (node, stop) => ShowAsync(run, node, parsed.GetValue(name), parsed.GetValue(prune), stop),
                    token
                );
            }
        );
        return command;
    }

    private static async Task<int> ShowAsync(
        CommandRun run,
        NodeConnection node,
        string? name,
        bool prune,
        CancellationToken cancellationToken
    )
    {
        var request = new DiskRequest { Node = name is null ? null : await FindAsync(node, name, cancellationToken) };
        var calls = new MonitorDesk.MonitorDeskClient(node.Invoker);
        var within = new CallOptions(
            deadline: DateTime.UtcNow + run.Timeout + CountLimit,
            cancellationToken: cancellationToken
        );
        var reply = await (prune ? calls.PruneDiskAsync(request, within) : calls.GetDiskAsync(request, within));
        var use = reply.Use;
        run.Answer(
            () =>
                new NodeDiskJson(
                    reply.Node,
                    use.Folder,
                    use.TotalBytes,
                    use.FreeBytes,
                    prune ? use.FreedBytes : null,
                    [.. use.Users.Select(ToJson)]
                ),
            terminal => Write(terminal, reply, prune)
        );
        if (use.InodePercent > 0)
            run.Warn(
                $"{use.InodePercent}% of the inodes are used, so the disk counts as that full. See 'df -i' on {reply.Node}."
            );
        if (use.Problem.Length == 0)
            return ExitCode.Ok;
        run.Warn($"Not all of the disk was measured. {use.Problem}");
        return ExitCode.No;
    }

    private static async Task<SurveyNode> FindAsync(
        NodeConnection node,
        string name,
        CancellationToken cancellationToken
    )
    {
        var id = (await NodeNames.FindAsync(node, [name], cancellationToken))[0];
        var members = await node.Operator.ListMembersAsync(new(), node.Within(cancellationToken));
        return members.Members.FirstOrDefault(it => NodeId.Read(it.NodeId.Span) == id) is { } member
            ? new()
            {
                Id = id.ToString(),
                Name = member.Name,
                Address = member.Address,
            }
            : throw new Failure(ExitCode.Refused, $"{name} is not a member. See 'crux members'.");
    }

    private static DiskUserJson ToJson(DiskUser user) =>
        new(
            JsonNamingPolicy.KebabCaseLower.ConvertName(user.Kind.ToString()),
            user.Name,
            user.Bytes,
            user.LogBytes,
            user.VolumeBytes
        );

    private static void Write(Terminal terminal, DiskReply reply, bool isPruned)
    {
        var use = reply.Use;
        if (isPruned)
            terminal.Out.WriteLine($"Removed {DiskText.Size(use.FreedBytes)} of ended instances and unused programs.");
        terminal.Out.WriteLine(
            $"{reply.Node} has {DiskText.Size(use.FreeBytes)} of {DiskText.Size(use.TotalBytes)} free in {use.Folder}."
        );
        var further = use.Users.Where(user => user.Kind == DiskUserKind.Instance).Skip(MaxInstancesShown).ToList();
        var table = new TextTable("USED BY", "SIZE", "OF THAT LOGS", "OF THAT VOLUMES");
        foreach (var user in use.Users.Except(further))
            table.Add(new Cell(user.Name, Tone.Strong), Size(user.Bytes), Size(user.LogBytes), Size(user.VolumeBytes));
        if (further.Count > 0)
        {
            var (all, logs, volumes) = (
                further.Sum(it => it.Bytes),
                further.Sum(it => it.LogBytes),
                further.Sum(it => it.VolumeBytes)
            );
            table.Add($"{further.Count} more instances", Size(all), Size(logs), Size(volumes));
        }
        table.Write(terminal);
        var ended = use
            .Users.Where(user => user.Kind is DiskUserKind.Ended or DiskUserKind.UnusedPrograms)
            .Sum(user => user.Bytes);
        if (!isPruned && ended >= NotableBytes)
            terminal.Out.WriteLine($"'crux node disk {reply.Node} --prune' frees up to {DiskText.Size(ended)}.");
    }

    private static string Size(long bytes) => bytes < 1024 ? "-" : DiskText.Size(bytes);
}
