using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Info;
using Crux.Store;
using Command = System.CommandLine.Command;

namespace Crux.Cli.Info;

/// <summary><c>crux info put</c>, <c>delete</c> and <c>txn</c>.</summary>
internal static class InfoWriteCommands
{
    public static Command CreatePut(Terminal terminal, GlobalOptions options)
    {
        var (key, revision, force) = (InfoCommand.KeyArgument(), RevisionOption(), ForceOption());
        var value = new Argument<string?>("VALUE")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "The value, as text",
        };
        var file = new Option<string?>("--file") { Description = "Take the value from this file", HelpName = "FILE" };
        var command = new TaughtCommand("put", "Sets the value of a key.", checkWith: "crux info get KEY")
        {
            Examples =
            [
                ("crux info put shop/motd 'Closed on Monday'", "set or replace"),
                ("crux info put shop/owner ann --if-revision 0", "only if the key does not exist"),
                ("crux info put shop/logo --file logo.png", "any bytes, up to 512 KiB"),
            ],
        };
        command.Add(key);
        command.Add(value);
        command.Add(file);
        command.Add(revision);
        command.Add(force);
        command
            .Reads(terminal, options, values =>
                values.Has(value) == values.Has(file)
                    ? throw Values.Misuse("Give either a VALUE or --file FILE")
                    : new InfoPut(
                        new(values.GetNonEmpty(key)!, values.Get(revision), values.Get(force)),
                        values.Get(value),
                        values.GetNonEmpty(file)
                    )
            )
            .Answers(InfoWrites.PutAsync, JsonOf, (screen, put, result) =>
                Write(result, $"Stored {put.Target.Key}", screen)
            );
        return command;
    }

    public static Command CreateDelete(Terminal terminal, GlobalOptions options)
    {
        var (key, revision, force) = (InfoCommand.KeyArgument(), RevisionOption(), ForceOption());
        var command = new TaughtCommand(
            "delete",
            "Deletes a key. Exit code 1 if there is no such key.",
            checkWith: "crux info get KEY"
        )
        {
            Examples =
            [
                ("crux info delete shop/motd", "whatever its value"),
                ("crux info delete shop/owner --if-revision 7", "only if nobody has changed it since"),
            ],
        };
        command.Add(key);
        command.Add(revision);
        command.Add(force);
        command
            .Reads(terminal, options, values => new InfoWriteTarget(
                values.GetNonEmpty(key)!,
                values.Get(revision),
                values.Get(force)
            ))
            .Answers(InfoWrites.DeleteAsync, JsonOf, (screen, target, result) =>
                Write(result, $"Deleted {target.Key}", screen)
            );
        return command;
    }

    public static Command CreateTransaction(Terminal terminal, GlobalOptions options)
    {
        var conditions = new Option<string[]>("--if")
        {
            Description = "Only if the key was last written at this revision; 0 if it must not exist. Repeatable",
            HelpName = "KEY=REVISION",
        };
        var puts = new Option<string[]>("--put") { Description = "Set a key. Repeatable", HelpName = "KEY=VALUE" };
        var deletes = new Option<string[]>("--delete") { Description = "Delete a key. Repeatable", HelpName = "KEY" };
        var force = ForceOption();
        var command = new TaughtCommand(
            "txn",
            "Makes several changes at one revision if all conditions hold, and otherwise none.",
            checkWith: "crux info get KEY"
        )
        {
            Examples =
            [
                ("crux info txn --if shop/old=7 --if shop/new=0 --delete shop/old --put shop/new=ann", "rename a key"),
            ],
        };
        command.Add(conditions);
        command.Add(puts);
        command.Add(deletes);
        command.Add(force);
        command
            .Reads(terminal, options, values => new InfoChangeSet(
                values.Get(conditions) ?? [],
                values.Get(puts) ?? [],
                values.Get(deletes) ?? [],
                values.Get(force)
            ))
            .Answers(InfoWrites.TransactAsync, JsonOf, (screen, _, result) => Write(result, "Committed", screen));
        return command;
    }

    private static Option<long?> RevisionOption() =>
        new("--if-revision")
        {
            Description = "Only if the key was last written at this revision; 0 if it must not exist",
            HelpName = "N",
        };

    private static Option<bool> ForceOption() =>
        new("--force") { Description = $"Allow keys under {InfoLimits.ReservedPrefix}, which belong to Crux" };

    private static InfoOutcomeJson JsonOf(InfoWriteResult result) => new(result.Unmet is null, result.Revision);

    private static void Write(InfoWriteResult result, string done, Terminal terminal) =>
        terminal.Out.WriteLine(
            result.Unmet is null
                ? $"{done} at revision {result.Revision}."
                : $"Nothing was changed, because {result.Unmet}. See 'crux info list'."
        );
}
