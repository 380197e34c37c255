using System.CommandLine;
using Crux.Cli.Text;
using Crux.Store.Wire;
using Grpc.Core;
using Command = System.CommandLine.Command;

namespace Crux.Cli.Info;

/// <summary><c>crux info get</c>, <c>list</c> and <c>watch</c>.</summary>
internal static class InfoReadCommands
{
    public static Command CreateGet(Terminal terminal, GlobalOptions options)
    {
        var key = InfoCommand.KeyArgument();
        var file = UnsetVariable.Refuse(
            new Option<string?>("--out")
            {
                Description = "Write the value's exact bytes to this file",
                HelpName = "FILE",
            }
        );
        var command = new TaughtCommand(
            "get",
            "Prints the value of a key. Exit code 1 if there is no such key.",
            Traits.OnlyReads
        )
        {
            Examples =
            [
                ("crux info get shop/motd", "the value"),
                ("crux info get shop/motd --json | jq .revision", "its revision, for --if-revision"),
            ],
        };
        command.Add(key);
        command.Add(file);
        return command.Asking(terminal, options, async (run, info, call) =>
        {
            var item = await FindAsync(info, run.Parsed.GetValue(key)!, call);
            if (run.Parsed.GetValue(file) is { } path)
            {
                Save(item, path);
                run.Answer(
                    () => InfoEntryJson.Of(item),
                    screen => screen.Out.WriteLine($"Wrote {Words.Bytes((ulong)item.Value.Length)} to {path}.")
                );
            }
            else
            {
                run.Answer(() => InfoEntryJson.Of(item), screen => Print(item, screen));
            }
            return ExitCode.Ok;
        });
    }

    public static Command CreateList(Terminal terminal, GlobalOptions options)
    {
        var prefix = PrefixArgument();
        var command = new TaughtCommand(
            "list",
            "Lists the keys that start with a prefix, all at one revision.",
            Traits.OnlyReads
        )
        {
            Examples = [("crux info list", "every key"), ("crux info list shop/ --json", "with whole values")],
        };
        command.Add(prefix);
        return command.Asking(terminal, options, async (run, info, call) =>
        {
            var listing = await info.ListAllAsync(run.Parsed.GetValue(prefix) ?? "", call);
            run.Answer(
                () => new InfoListJson(listing.Revision, [.. listing.Items.Select(InfoEntryJson.Of)]),
                screen => Print(listing, screen)
            );
            return ExitCode.Ok;
        });
    }

    public static Command CreateWatch(Terminal terminal, GlobalOptions options)
    {
        var prefix = PrefixArgument();
        var from = new Option<long?>("--from")
        {
            Description = "Start with the changes after this revision. Default: from now on",
            HelpName = "REVISION",
        };
        var command = new TaughtCommand(
            "watch",
            "Prints each change under a prefix. Ctrl-C ends it, with exit code 0.",
            Traits.OnlyReads
        )
        {
            Examples =
            [
                ("crux info watch shop/", "changes from now on"),
                ("crux info watch --from 41 --json", "revision 42 and all later ones"),
            ],
        };
        command.Add(prefix);
        command.Add(from);
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                var request = new WatchRequest { Prefix = parsed.GetValue(prefix) ?? "" };
                if (parsed.GetValue(from) is { } revision)
                    request.AfterRevision = revision;
                return run.FollowAsync(
                    end => run.AskAsync((node, stop) => FollowAsync(run, node, request, stop), end),
                    token
                );
            }
        );
        return command;
    }

    /// <exception cref="Failure">There is no such key.</exception>
    public static async Task<Item> FindAsync(Store.Wire.Info.InfoClient info, string key, CallOptions call) =>
        (await info.GetAsync(new KeyRequest { Key = key }, call)).Items.FirstOrDefault()
        ?? throw new Failure(ExitCode.No, $"There is no key '{key}'. See 'crux info list'.");

    private static Argument<string?> PrefixArgument() =>
        new("PREFIX") { Arity = ArgumentArity.ZeroOrOne, Description = "The start of the keys. Default: all keys" };

    private static void Save(Item item, string path)
    {
        try
        {
            File.WriteAllBytes(path, item.Value.Span);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{path} can't be written: {problem.Message.TrimEnd('.')}. Check the folder's permissions and free space."
            );
        }
    }

    private static void Print(Item item, Terminal terminal)
    {
        if (
            InfoValue.TextOf(item.Value) is not { } text
            || (terminal.Width is not null && !InfoValue.IsPrintable(text))
        )
            throw new Failure(
                ExitCode.Refused,
                $"The value of '{item.Key}' is binary ({Words.Bytes((ulong)item.Value.Length)}). Use --out FILE or --json."
            );
        terminal.Out.Write(text.EndsWith('\n') ? text : text + "\n");
    }

    private static void Print(Reply listing, Terminal terminal)
    {
        if (listing.Items.Count == 0)
        {
            terminal.Out.WriteLine($"No keys at revision {listing.Revision}.");
            return;
        }
        var table = new TextTable("KEY", "REVISION", "VALUE");
        foreach (var item in listing.Items)
            table.Add(new Cell(item.Key, Tone.Strong), $"{item.Revision}", InfoValue.Preview(item.Value));
        table.Write(terminal);
    }

    private static async Task<int> FollowAsync(
        CommandRun run,
        NodeConnection node,
        WatchRequest request,
        CancellationToken cancellationToken
    )
    {
        var info = new Store.Wire.Info.InfoClient(node.Invoker);
        // The stream has no deadline, so this call is the one that finds a store that is down.
        var status = await info.GetStatusAsync(new StatusRequest(), node.Within(cancellationToken));
        if (status.Problem.Length > 0)
            throw new Failure(ExitCode.Refused, status.Problem);
        if (!request.HasAfterRevision)
            request.AfterRevision = status.Revision;
        using var call = info.Watch(request, new CallOptions(cancellationToken: cancellationToken));
        if (!run.IsJson)
            await run.Terminal.Error.WriteLineAsync(
                $"Watching for changes after revision {request.AfterRevision}. Ctrl-C ends."
            );
        await foreach (var batch in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            foreach (var write in batch.Writes)
            {
                run.Tell(
                    () => InfoChangeJson.Of(batch.Revision, write),
                    screen =>
                        screen.Out.WriteLine(
                            write.HasValue
                                ? $"{batch.Revision}  put     {write.Key}  {InfoValue.Preview(write.Value).For(screen)}"
                                : $"{batch.Revision}  delete  {write.Key}"
                        )
                );
            }
            await run.Terminal.Out.FlushAsync(cancellationToken);
        }
        throw new Failure(ExitCode.Unreachable, "The node has stopped. See 'systemctl status fulcrum'.");
    }
}
