using System.CommandLine;
using System.Globalization;
using Crux.Store;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;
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
        var file = UnsetVariable.Refuse(
            new Option<string?>("--file") { Description = "Take the value from this file", HelpName = "FILE" }
        );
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
        command.Validators.Add(result =>
        {
            if (result.GetResult(value) is { Tokens.Count: > 0 } == result.GetResult(file) is not null)
                result.AddError("Give either a VALUE or --file FILE");
        });
        return command.Asking(terminal, options, (run, info, call) =>
        {
            var bytes = run.Parsed.GetValue(file) is { } path
                ? Load(path)
                : ByteString.CopyFromUtf8(run.Parsed.GetValue(value));
            var write = new Write { Key = run.Parsed.GetValue(key)!, Value = bytes };
            return CommitAsync(
                run,
                info,
                Single(write, run.Parsed.GetValue(revision), run.Parsed.GetValue(force)),
                $"Stored {write.Key}",
                call
            );
        });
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
        return command.Asking(terminal, options, async (run, info, call) =>
        {
            var item = await InfoReadCommands.FindAsync(info, run.Parsed.GetValue(key)!, call);
            return await CommitAsync(
                run,
                info,
                Single(new Write { Key = item.Key }, run.Parsed.GetValue(revision), run.Parsed.GetValue(force)),
                $"Deleted {item.Key}",
                call
            );
        });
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
        return command.Asking(terminal, options, (run, info, call) =>
        {
            var request = new CommitRequest { Force = run.Parsed.GetValue(force) };
            request.Conditions.AddRange((run.Parsed.GetValue(conditions) ?? []).Select(ReadCondition));
            request.Writes.AddRange((run.Parsed.GetValue(puts) ?? []).Select(ReadPut));
            request.Writes.AddRange((run.Parsed.GetValue(deletes) ?? []).Select(key => new Write { Key = key }));
            return request.Writes.Count == 0
                ? throw new Failure(ExitCode.Usage, "Give at least one --put KEY=VALUE or --delete KEY.")
                : CommitAsync(run, info, request, "Committed", call);
        });
    }

    private static Option<long?> RevisionOption() =>
        new("--if-revision")
        {
            Description = "Only if the key was last written at this revision; 0 if it must not exist",
            HelpName = "N",
        };

    private static Option<bool> ForceOption() =>
        new("--force") { Description = $"Allow keys under {InfoLimits.ReservedPrefix}, which belong to Crux" };

    private static CommitRequest Single(Write write, long? revision, bool force)
    {
        var request = new CommitRequest { Writes = { write }, Force = force };
        if (revision is not null)
            request.Conditions.Add(new Condition { Key = write.Key, Revision = revision.Value });
        return request;
    }

    private static Condition ReadCondition(string text) =>
        text.LastIndexOf('=') is > 0 and var at
        && long.TryParse(text.AsSpan(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
            ? new Condition { Key = text[..at], Revision = revision }
            : throw new Failure(ExitCode.Usage, $"'{text}' is not a condition. Write --if KEY=REVISION.");

    private static Write ReadPut(string text) =>
        text.Split('=', 2) is [var key, var value]
            ? new Write { Key = key, Value = ByteString.CopyFromUtf8(value) }
            : throw new Failure(ExitCode.Usage, $"'{text}' has no value. Write --put KEY=VALUE.");

    private static ByteString Load(string path)
    {
        try
        {
            // A pipe has no length, so one byte more than the limit is read.
            using var file = File.OpenRead(path);
            var bytes = new byte[InfoLimits.MaxValueBytes + 1];
            var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return length < bytes.Length
                ? ByteString.CopyFrom(bytes, 0, length)
                : throw new Failure(
                    ExitCode.Refused,
                    $"{path} is larger than {InfoLimits.MaxValueBytes >> 10} KiB, the limit of a value. Store large data with 'crux files put'."
                );
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{path} can't be read: {problem.Message.TrimEnd('.')}. Check the path and its permissions."
            );
        }
    }

    private static async Task<int> CommitAsync(
        CommandRun run,
        Store.Wire.Info.InfoClient info,
        CommitRequest request,
        string done,
        CallOptions call
    )
    {
        var reply = await info.CommitAsync(request, call);
        run.Answer(
            () => new InfoOutcomeJson(reply.Succeeded, reply.Revision),
            terminal =>
                terminal.Out.WriteLine(
                    reply.Succeeded
                        ? $"{done} at revision {reply.Revision}."
                        : $"Nothing was changed, because {Unmet(request)}. See 'crux info list'."
                )
        );
        return reply.Succeeded ? ExitCode.Ok : ExitCode.No;
    }

    private static string Unmet(CommitRequest request) =>
        request.Conditions switch
        {
            [{ Revision: 0 } only] => $"{only.Key} already exists",
            [var only] => $"{only.Key} is not at revision {only.Revision}",
            _ => "a condition does not hold",
        };
}
