using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Hordes;
using Crux.Operations.Lists;

namespace Crux.Cli.Hordes;

/// <summary><c>crux horde</c>: named parts of a flock.</summary>
internal static class HordeCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand("horde", "Manages hordes: named parts of the flock with their own quota and operators.")
        {
            CreateChange(terminal, options, isNew: true),
            CreateChange(terminal, options, isNew: false),
            CreateList(terminal, options),
            CreateShow(terminal, options),
            CreateDelete(terminal, options),
            GrantCommand.Create(terminal, options),
            PeerCommand.Create(terminal, options),
        };

    /// <summary>The operations that change a horde report what they did.</summary>
    public static void WriteNothing<TRequest>(Terminal terminal, TRequest request, HordeChangeJson answer) { }

    private static TaughtCommand CreateChange(Terminal terminal, GlobalOptions options, bool isNew)
    {
        var name = new Argument<string>("NAME") { Description = "The horde" };
        var command = isNew
            ? new TaughtCommand("create", "Creates a horde.")
            {
                Examples =
                [
                    ("crux horde create shop --nodes 'pool == \"web\"' --cpu 16", "see 'crux node assign'"),
                    ("crux horde create test --nodes all", "on every node"),
                ],
            }
            : new TaughtCommand("set", "Changes a horde's nodes, quota or rules.")
            {
                Examples =
                [
                    ("crux horde set shop --deny containers --warn no-limits", "for later lists"),
                    ("crux horde set shop --cpu 0", "no limit"),
                ],
            };
        command.Add(name);
        var settings = new SettingsOptions(command, isNew);
        command.Add(options.AllowStop);
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => settings.Read(values, values.Get(name)!))
            .Answers<HordeChangeJson>(isNew ? HordeEditing.CreateAsync : HordeEditing.SetAsync, WriteNothing);
        return command;
    }

    private static TaughtCommand CreateDelete(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string>("NAME") { Description = "The horde" };
        var command = new TaughtCommand(
            "delete",
            "Deletes a horde that runs nothing, with its operators, programs, manifests and secrets."
        )
        {
            Arguments = { name },
            Examples = [("crux horde delete test", "after its lists")],
        };
        command.NeedKey(options);
        command.Reads(terminal, options, values => values.Get(name)!).Answers(HordeEditing.DeleteAsync, WriteNothing);
        return command;
    }

    private static TaughtCommand CreateShow(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string?>("NAME")
        {
            Description = "Default: that of --horde",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new TaughtCommand(
            "show",
            "Shows a horde's nodes, rules and headroom.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Arguments = { name },
            Examples = [("crux horde show shop", "also what breaks a rule")],
        };
        command
            .Reads(terminal, options, values => values.Get(name))
            .InHorde(horde => horde)
            .Answers(
                (session, _, token) => HordeOverview.ShowAsync(session, default, token),
                (screen, _, shown) => WriteOne(screen, shown)
            );
        return command;
    }

    private static TaughtCommand CreateList(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("list", "Lists the hordes.", Traits.OnlyReads)
        {
            Examples = [("crux horde list", "with nodes and quotas")],
        };
        command.Reads(terminal, options, _ => default(NoRequest)).Answers(HordeOverview.ListAsync, WriteList);
        return command;
    }

    private static void WriteList(Terminal terminal, NoRequest _, HordeListJson answer)
    {
        var hordes = answer.Hordes;
        var table = new TextTable("HORDE", "NODES", "CPU", "MEMORY", "INSTANCES", "SET");
        foreach (var it in hordes)
            table.Add(
                new Cell(it.Name, Tone.Strong),
                $"{it.NodeCount}{(it.Exclusive ? " alone" : "")}",
                VerdictJson.Limit("cpu", it.CpuMillis),
                VerdictJson.Limit("memory", it.MemoryBytes),
                VerdictJson.Limit("instances", it.Instances),
                it.Set
            );
        if (hordes.Count > 0)
            table.Write(terminal);
        else
            terminal.Out.WriteLine("There is no horde. See 'crux horde create --help'.");
    }

    private static void WriteOne(Terminal terminal, HordeShownJson shown)
    {
        terminal.Out.WriteLine(new Cell(shown.Horde.Name, Tone.Strong).For(terminal));
        Line("set", [shown.Horde.Set + (shown.Horde.Exclusive ? " (exclusive)" : "")]);
        Line("nodes", shown.Nodes.DefaultIfEmpty("none"));
        Line("publishers", shown.Horde.Publishers.DefaultIfEmpty("any"));
        foreach (var mode in shown.Horde.Rules.GroupBy(it => it.Value, it => it.Key))
            Line(mode.Key, mode);
        shown.Admission?.Write(terminal, isChange: false);

        void Line(string title, IEnumerable<string> words) =>
            terminal.Out.WriteLine($"  {title, -12}{new Cell(string.Join(", ", words)).Text}");
    }
}
