using System.CommandLine;
using Crux.Cli.Files;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Monitoring;

namespace Crux.Cli.Monitoring;

/// <summary><c>crux top</c>: CPU and memory of instances and nodes.</summary>
internal static class TopCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var service = new Argument<string?>("SERVICE")
        {
            Description = "Only this service",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var (on, limit) = (NodeSetOption.Create("Only these nodes"), LimitOption.Create("How many lines", 20));
        var sort = new Option<string>("--sort")
        {
            Description = "What the busiest means",
            DefaultValueFactory = _ => "cpu",
        };
        sort.CompletionSources.Add("cpu", "memory");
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
        command
            .Reads(terminal, options, values => (Query: Read(values).Check(), Watches: values.Get(watch)))
            .Answers(
                (session, it, token) => ResourceUsage.MeasureAsync(session, it.Query, token),
                (screen, it, top) => Write(screen, top, it.Query.OfNodes),
                when: it => !it.Watches
            )
            .Streams<TopSample, TopJson>(
                (session, it, tell, token) => ResourceUsage.WatchAsync(session, it.Query, tell, token),
                sample => sample.Top,
                (screen, it, sample) => WriteAgain(screen, sample, it.Query.OfNodes),
                isEndless: _ => true
            );
        return command;

        UsageQuery Read(Values values) =>
            new(
                new(values.Get(service) ?? "", values.GetNonEmpty(on), LimitOption.Read(values, limit)),
                values.GetChoice(sort) == "memory",
                values.Get(nodes)
            );
    }

    private static void WriteAgain(Terminal terminal, TopSample sample, bool ofNodes)
    {
        terminal.Out.Write(
            terminal.Width is not null && terminal.Variable("TERM") is not (null or "dumb") ? "\e[H\e[J" : "\n"
        );
        Write(terminal, sample.Top, ofNodes);
        foreach (var warning in sample.Warnings.Where(text => text.Length > 0))
            Paragraph.Write(terminal.Out, terminal, new Cell("!", Tone.Warn), warning);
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
            : new TextTable("NAME", "VERSION", "NODE", "CPU", "LIMIT", "MEMORY", "LIMIT");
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
