using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Files;

namespace Crux.Cli.Files;

/// <summary><c>crux muster rm</c>, <c>keep</c> and <c>approve</c>.</summary>
internal static class MusterChangeCommands
{
    public static Command CreateRemove(Terminal terminal, GlobalOptions options)
    {
        var instance = InstanceArgument();
        var command = new TaughtCommand("rm", "Removes a published version that nothing uses.")
        {
            Arguments = { instance },
            Examples = [("crux muster rm galumph2_3", "its files are deleted some minutes later")],
        };
        command
            .Reads(terminal, options, values => PublishCommand.ParseInstance(values.Get(instance)!))
            .Answers(MusterChanges.RemoveAsync, (screen, _, done) => screen.Out.WriteLine($"Removed {done.Instance}."));
        return command;
    }

    /// <param name="api">The option of <c>crux muster</c>, so that it counts before the word keep too.</param>
    public static Command CreateKeep(Terminal terminal, GlobalOptions options, Option<string?> api)
    {
        var count = new Argument<string?>("COUNT")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "A number, all, or default to drop the rule",
        };
        var command = new TaughtCommand("keep", "Shows or sets how many versions of each api stay published.")
        {
            Arguments = { count },
            Options = { api },
            Examples =
            [
                ("crux muster keep 10", "the newest ten, and those in use"),
                ("crux muster keep all --api db3", "an exception"),
            ],
        };
        command
            .Reads(terminal, options, values => new RetentionChange(values.Get(count), values.GetNonEmpty(api) ?? ""))
            .Answers(MusterChanges.KeepAsync, (screen, _, rules) => Write(rules, screen));
        return command;
    }

    public static Command CreateApprove(Terminal terminal, GlobalOptions options)
    {
        var instance = InstanceArgument();
        var command = new TaughtCommand("approve", "Signs a version that was uploaded through S3, so that it can run.")
        {
            Arguments = { instance },
            Examples = [("crux muster approve galumph2_4", "for an S3 key without --publish")],
        };
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => PublishCommand.ParseInstance(values.Get(instance)!))
            .Answers(
                MusterChanges.ApproveAsync,
                done => new MusterChangeJson(done.Instance, done.Removed),
                (screen, _, done) => Write(done, screen)
            );
        return command;
    }

    public static void WriteRemoved(IReadOnlyList<string> instances, Terminal terminal)
    {
        if (instances.Count > 0)
            terminal.Out.WriteLine($"The retention rule removed {new Cell(NameList.Brief(instances)).Text}.");
    }

    private static Argument<string> InstanceArgument() =>
        new("INSTANCE") { HelpName = "VERSION", Description = "Such as galumph2_3" };

    private static void Write(RetentionJson rules, Terminal terminal)
    {
        var table = new TextTable("API", "KEEPS");
        foreach (var (name, kept) in rules.Apis.Append(new("(default)", rules.Default)))
            table.Add(name, kept == 0 ? "all" : $"{kept}");
        table.Write(terminal);
        WriteRemoved(rules.Removed, terminal);
    }

    private static void Write(ApprovedUpload done, Terminal terminal)
    {
        terminal.Out.WriteLine(
            done.IsNew
                ? $"Approved {done.Instance} from {new Cell(done.Publisher).Text}, {done.Checksum}."
                : $"An operator has signed {done.Instance} already."
        );
        WriteRemoved(done.Removed, terminal);
    }
}
