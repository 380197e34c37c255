using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the lines <c>snapshot</c> and <c>before snapshot</c>.</summary>
internal sealed class SnapshotParser(TokenReader tokens, ValueParser values)
{
    private const int MaxKeep = 1_000,
        MaxWords = 256;
    private const string RuleExample = "snapshot every \"0 3 * * *\" keep 14";
    private const string CommandExample = "before snapshot \"./dump.sh\" within 10m";

    /// <summary>For a line that names no limit.</summary>
    private static readonly TimeSpan StatedFreezeLimit = TimeSpan.FromMinutes(1);

    public ProgramSettings ReadRule(ProgramSettings program)
    {
        if (tokens.TryTake("never"))
            return program with
            {
                Snapshots = program.Snapshots with { IsUnwanted = true, FreezeLimit = StatedFreezeLimit },
            };
        if (tokens.TryTake("freeze"))
            return program with { Snapshots = program.Snapshots with { FreezeLimit = FreezeLimit() } };
        tokens.Expect("every", RuleExample);
        var schedule = Schedule();
        tokens.Expect("keep", RuleExample);
        var keep = values.Whole(1, MaxKeep, "a number of snapshots", RuleExample);
        var freezeLimit = tokens.TryTake("freeze") ? FreezeLimit() : StatedFreezeLimit;
        return program with
        {
            Snapshots = program.Snapshots with { Schedule = schedule, Keep = keep, FreezeLimit = freezeLimit },
        };
    }

    public ProgramSettings ReadCommand(ProgramSettings program)
    {
        tokens.Expect("snapshot", CommandExample);
        var first = tokens.Next;
        List<string> command = [values.PlainString("a program in quotes", CommandExample)];
        while (tokens.Next.Kind == TokenKind.String)
            command.Add(values.PlainString("an argument in quotes", CommandExample));
        if (command[0].Length == 0 || command.Count > MaxWords)
            throw new SyntaxException(
                first,
                $"The command needs a program, and has at most {MaxWords} words.",
                $"Write: {CommandExample}"
            );
        var limit = tokens.TryTake("within")
            ? values.Duration(TimeSpan.FromSeconds(1), TimeSpan.FromDays(1), "from 1s to 1d")
            : program.Snapshots.CommandLimit;
        return program with { Snapshots = program.Snapshots with { Command = command, CommandLimit = limit } };
    }

    /// <summary>Reports what only the whole block shows.</summary>
    public void Check(ProgramSettings program, Token block)
    {
        var snapshots = program.Snapshots;
        if (snapshots == SnapshotSettings.Default || tokens.Errors.Count > 0)
            return;
        // A sidecar's mounts are in the snapshots of its main instance.
        var hasMounts =
            program.Container.Mounts.Any(mount => !mount.IsReadOnly)
            && (program.Beside is null || snapshots.IsUnwanted);
        if (program.Volumes.Count + program.NamedVolumes.Count == 0 && !hasMounts)
            tokens.Report(
                block,
                "This block has a line about snapshots, and no volume or writable mount of its own.",
                "Add a line such as: volume data"
            );
        else if (program.IsJob && snapshots.Command.Count > 0)
            tokens.Report(
                block,
                "A job has no 'before snapshot', because it does not run all the time.",
                "Remove the line."
            );
        else if (snapshots.FreezeLimit == TimeSpan.Zero && snapshots.Command.Count == 0)
            tokens.Report(
                block,
                "With 'freeze never', only what 'before snapshot' writes is consistent.",
                $"Add a line: {CommandExample}"
            );
    }

    private TimeSpan FreezeLimit() =>
        tokens.TryTake("never")
            ? TimeSpan.Zero
            : values.Duration(TimeSpan.FromSeconds(1), TimeSpan.FromHours(1), "from 1s to 1h");

    private Schedule Schedule()
    {
        var token = tokens.Next;
        var schedule = new Schedule(values.PlainString("a schedule in quotes", RuleExample));
        if (schedule.FindProblem() is { } problem)
        {
            const string Advice = "Write minute, hour, day, month and weekday, such as \"0 3 * * *\".";
            throw new SyntaxException(token, $"This schedule is not valid. {problem}", Advice);
        }
        return tokens.TryTake("in")
            ? schedule with
            {
                Zone = values.PlainString("a time zone in quotes", RuleExample),
            }
            : schedule;
    }
}
