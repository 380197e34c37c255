using System.CommandLine;
using Crux.Cli.Monitoring;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Monitoring;
using Crux.Protos;
using Google.Protobuf.WellKnownTypes;

namespace Crux.Cli.Commands;

/// <summary><c>crux log</c>: how much the running node logs, for a while.</summary>
internal static class LogCommand
{
    private const string Everything = "*";

    private static readonly string[] Levels = ["Trace", "Debug", "Information", "Warning", "Error", "Critical", "None"];
    private static readonly TimeSpan DefaultTime = TimeSpan.FromMinutes(10);

    public static Command Create(Terminal terminal, GlobalOptions options) => new TaughtCommand("log", "Changes the log levels of daemons or services temporarily.",
        Traits.InHorde)
    {
        CreateSet(terminal, options),
        CreateList(terminal, options),
    };

    private static TaughtCommand CreateSet(Terminal terminal, GlobalOptions options)
    {
        var words = new Argument<string[]>("CATEGORY=LEVEL [for TIME]")
        {
            Arity = new ArgumentArity(1, 3),
            Description = "A feature such as Crux.Flock, a category such as Microsoft.AspNetCore, or * for all; Trace, Debug, Information, Warning, Error, Critical or None; "
                + "for 1s to 24h, 10m by default",
        };
        var time = new Option<string?>("--for") { Description = "The same as 'for TIME'", HelpName = "TIME" };
        
        var command = new TaughtCommand("set", "Sets the log level of a category and its subcategories for a limited time.",
            Traits.OnNamedNode, checkWith: "crux log list")
        {
            Examples =
            [
                ("crux log set Crux.Flock=Debug for 10m", "see what the flock does"),
                ("crux log set '*=Warning' for 1h", "quiet"),
                ("crux log set Shop=Debug --service shop4 --for 10m", "in every instance of a service"),
                ("crux log set Crux.Picket=Debug --on 'rack == \"r7\"'", "in the daemons of one rack"),
            ],
        };
        command.Add(words);
        command.Add(time);
        var group = new GroupLogLevels(command);
        Bind(command.Reads(terminal, options, values => group.Read(values, ReadSetting(values.Get(words)!, values.Get(time)))));
        return command;
    }

    private static TaughtCommand CreateList(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("list", "Lists the temporary log levels and their remaining time.", Traits.OnlyReads);
        var group = new GroupLogLevels(command);
        Bind(command.Reads(terminal, options, values => group.Read(values, setting: null)));
        return command;
    }

    private static void Bind(Binding<LogLevelQuery> binding) =>
        binding.Answers(LogOverrides.AskNodeAsync, Write, when: query => !query.IsOfGroup).Answers(LogOverrides.AskGroupAsync, GroupLogLevels.Write);

    private static SetLogLevelRequest ReadSetting(string[] words, string? forOption)
    {
        words = forOption is null ? words : [.. words, "for", forOption];
        var equals = words.Length > 0 ? words[0].IndexOf('=', StringComparison.Ordinal) : -1;
        if (equals <= 0 || words.Length is 2 or > 3 || (words.Length == 3 && words[1] != "for"))
            throw Values.Misuse("Write CATEGORY=LEVEL, and for how long: 'crux log set Crux.Flock=Debug for 10m'.");

        var level = words[0][(equals + 1)..];
        var known = Levels.FirstOrDefault(it => string.Equals(it, level, StringComparison.OrdinalIgnoreCase));
        if (known is null)
        {
            var meant = Typos.Closest(level, Levels);
            throw Values.Misuse($"'{level}' is no log level{(meant is null ? "" : $". Did you mean '{meant}'?")} (levels: {string.Join(", ", Levels)}).");
        }

        var time = DefaultTime;
        if (words.Length == 3 && !SpanText.TryParse(words[2], out time, out var problem))
            throw Values.Misuse(problem);
        if (time < TimeSpan.FromSeconds(1) || time > TimeSpan.FromHours(24))
            throw Values.Misuse("A log level is set for 1s to 24h.");

        var category = words[0][..equals];
        return new() { Category = category == Everything ? "" : category, Level = known, ExpiresIn = Duration.FromTimeSpan(time) };
    }

    private static void Write(Terminal terminal, LogLevelQuery _, LogLevelsJson reply)
    {
            if (reply.Overrides.Count == 0)
            {
                terminal.Out.WriteLine("No log level is overridden: the node's configuration applies.");
                return;
            }
            var table = new TextTable("CATEGORY", "LEVEL", "FOR ANOTHER");
            foreach (var it in reply.Overrides)
                table.Add(new Cell(it.Category.Length > 0 ? it.Category : Everything, Tone.Strong), it.Level, SpanText.Brief(TimeSpan.FromSeconds(Math.Ceiling(it.ExpiresInSeconds))));
            table.Write(terminal);
    }
}
