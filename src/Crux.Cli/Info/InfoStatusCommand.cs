using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Info;
using Crux.Store;
using Command = System.CommandLine.Command;

namespace Crux.Cli.Info;

/// <summary><c>crux info status</c>: the store and its keepers.</summary>
internal static class InfoStatusCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand(
            "status",
            "Shows the store and its store nodes. Exit code 1 if it is unavailable.",
            Traits.OnlyReads
        )
        {
            Examples =
            [
                ("crux info status", "revision, size and store nodes"),
                ("crux info status --json | jq -r .leader", "the node that leads the store nodes"),
            ],
        };
        command
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(InfoStoreStatus.GetAsync, (screen, _, status) => Print(status, screen));
        return command;
    }

    public static void Print(InfoStatusJson status, Terminal terminal)
    {
        if (status.Store.Length > 0)
            terminal.Out.WriteLine($"store     {status.Store}");
        terminal.Out.WriteLine(
            status.Etcd is not null ? $"etcd      {status.Etcd}"
            : status.Available ? $"leader    {status.Leader}, term {status.Term}"
            : "leader    none reached"
        );
        if (status.Available)
        {
            terminal.Out.WriteLine(
                $"revision  {status.Revision}{(status.OldestRevision is { } oldest ? $"; a watch can start from {oldest}" : "")}"
            );
            terminal.Out.WriteLine(
                $"keys      {status.Keys}, using {(double?)status.SizeBytes / (1 << 20):0.0#} of {InfoLimits.MaxStoreBytes >> 20} MiB"
            );
        }
        if (status.Chosen.Count > 0)
            terminal.Out.WriteLine($"chosen    {new Cell(string.Join(", ", status.Chosen)).Text}");
        if (status.Keepers.Count == 0)
            return;
        terminal.Out.WriteLine();
        var table = new TextTable("NODE", "ADDRESS", "RACK", "ROLE", "BEHIND", "STATE");
        foreach (var keeper in status.Keepers)
        {
            var state =
                keeper.State == "away"
                    ? $"away for {SpanText.Brief(TimeSpan.FromSeconds(keeper.SilentSeconds ?? 0))}"
                    : keeper.State;
            table.Add(
                new Cell(keeper.Name, Tone.Strong),
                keeper.Address,
                keeper.Rack.Length > 0 ? keeper.Rack : "-",
                keeper.Role,
                keeper.Behind is { } behind ? $"{behind}" : "-",
                new Cell(state, keeper.State == "up" ? Tone.Good : Tone.Warn)
            );
        }
        table.Write(terminal);
        // For the other states the table says it all.
        foreach (var keeper in status.Keepers.Where(it => it.Problem is not null && it.State is not ("away" or "lost")))
            Paragraph.Write(
                terminal.Out,
                terminal,
                new Cell("!", Tone.Warn),
                new Cell($"{keeper.Name} {keeper.Problem}.").Text
            );
    }
}
