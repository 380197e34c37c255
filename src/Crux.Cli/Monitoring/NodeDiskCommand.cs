using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Monitoring;
using Crux.Operations.Monitoring;

namespace Crux.Cli.Monitoring;

/// <summary><c>crux node disk</c>: what uses a node's disk, and the removal of what has ended.</summary>
internal static class NodeDiskCommand
{
    /// <summary>Further ones are summed up, unless the output is JSON.</summary>
    private const int MaxInstancesShown = 20;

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
        var command = new TaughtCommand(
            "disk",
            "Shows what uses a node's disk, and frees what has ended.",
            Traits.OnNamedNode
        )
        {
            Arguments = { name },
            Options = { prune },
            Examples =
            [
                ("crux node disk n2", "the largest users first"),
                ("crux node disk n2 --prune", "volumes and running instances stay"),
            ],
        };
        command
            .Reads(terminal, options, values => new DiskQuery(values.Get(name), values.Get(prune)))
            .Answers(DiskMeasurement.MeasureAsync, NodeDiskJson.Of, (screen, _, disk) =>
                Write(screen, disk.Reply, disk.IsPruned)
            );
        return command;
    }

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
