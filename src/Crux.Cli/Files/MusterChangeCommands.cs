using System.CommandLine;
using System.Globalization;
using Crux.Cli.Text;
using Crux.Intent.Muster;
using Crux.Placement.Muster;
using Google.Protobuf;

namespace Crux.Cli.Files;

/// <summary><c>crux muster rm</c>, <c>keep</c> and <c>approve</c>.</summary>
internal static class MusterChangeCommands
{
    public static Command CreateRemove(Terminal terminal, GlobalOptions options)
    {
        var instance = InstanceArgument();
        return new TaughtCommand("rm", "Removes a published instance that nothing uses.")
        {
            Arguments = { instance },
            Examples = [("crux muster rm galumph2_3", "its files are deleted some minutes later")],
        }.Asking(terminal, options, async (run, node, token) =>
        {
            var name = run.Parsed.GetValue(instance)!.ToString();
            var reply = await new MusterDesk.MusterDeskClient(node.Invoker).RemoveAsync(
                new RemoveRecordRequest { Instance = name },
                node.WithinElection(token)
            );
            run.Answer(
                () => new MusterChangeJson(name, reply.Instances),
                screen => screen.Out.WriteLine($"Removed {name}.")
            );
            return ExitCode.Ok;
        });
    }

    /// <param name="api">The option of <c>crux muster</c>, so that it counts before the word keep too.</param>
    public static Command CreateKeep(Terminal terminal, GlobalOptions options, Option<string?> api)
    {
        var count = new Argument<string?>("COUNT")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "A number, all, or default to drop the rule",
        };
        return new TaughtCommand("keep", "Shows or sets how many instances of each api stay published.")
        {
            Arguments = { count },
            Options = { api },
            Examples =
            [
                ("crux muster keep 10", "the newest ten, and those in use"),
                ("crux muster keep all --api db3", "an exception"),
            ],
        }.Asking(terminal, options, async (run, node, token) =>
        {
            var desk = new MusterDesk.MusterDeskClient(node.Invoker);
            var removed = run.Parsed.GetValue(count) is { } text
                ? (
                    await desk.SetRetentionAsync(
                        RuleOf(text, run.Parsed.GetValue(api) ?? ""),
                        node.WithinElection(token)
                    )
                ).Instances
                : [];
            var rules = (
                await desk.ListRetentionAsync(new ListRetentionRequest(), node.WithinElection(token))
            ).Rules.ToDictionary(rule => rule.Api, rule => rule.Count);
            rules.Remove("", out var fallback);
            run.Answer(
                () => new RetentionJson(fallback, rules, removed),
                screen =>
                {
                    var table = new TextTable("API", "KEEPS");
                    foreach (var (name, kept) in rules.Append(new("(default)", fallback)))
                        table.Add(name, kept == 0 ? "all" : $"{kept}");
                    table.Write(screen);
                    WriteRemoved(removed, screen);
                }
            );
            return ExitCode.Ok;
        });
    }

    public static Command CreateApprove(Terminal terminal, GlobalOptions options)
    {
        var instance = InstanceArgument();
        var command = new TaughtCommand(
            "approve",
            "Signs an instance that was uploaded through S3, so that it can run."
        )
        {
            Arguments = { instance },
            Examples = [("crux muster approve galumph2_4", "for an S3 key without --publish")],
        };
        command.NeedKey(options);
        return command.Asking(terminal, options, async (run, node, token) =>
        {
            var (name, keyPath) = (
                run.Parsed.GetValue(instance)!.ToString(),
                run.Parsed.GetValue(options.OperatorKey)!
            );
            if (
                await MusterLookup.ListAsync(node, new ListMusterRequest { Instance = name }, token)
                is not [var (record, document, entry), ..]
            )
                throw new Failure(ExitCode.No, $"{name} is not published. See 'crux muster'.");
            await MusterLookup.DemandSignatureAsync(node, keyPath, document, record, token);
            using var key = OperatorOrders.Read(keyPath);
            var reply = await Publisher.SignAsync(
                node,
                key,
                new MusterRecord(record) { Delegation = ByteString.Empty },
                token
            );
            run.Answer(
                () => new MusterChangeJson(name, reply.Removed),
                screen =>
                {
                    screen.Out.WriteLine(
                        reply.Created
                            ? $"Approved {name} from {new Cell(entry.Publisher).Text}, {record.Checksum}."
                            : $"An operator has signed {name} already."
                    );
                    WriteRemoved(reply.Removed, screen);
                }
            );
            return ExitCode.Ok;
        });
    }

    public static void WriteRemoved(IReadOnlyList<string> instances, Terminal terminal)
    {
        if (instances.Count > 0)
            terminal.Out.WriteLine($"The retention rule removed {new Cell(FilesCommand.Brief(instances)).Text}.");
    }

    private static Argument<InstanceName?> InstanceArgument() =>
        new("INSTANCE") { Description = "Such as galumph2_3", CustomParser = PublishCommand.ParseInstance };

    private static RetentionRule RuleOf(string text, string api) =>
        text.ToLowerInvariant() switch
        {
            "default" => new() { Api = api },
            "all" => new() { Api = api, Count = 0 },
            _ when uint.TryParse(text, CultureInfo.InvariantCulture, out var count) && count > 0 => new()
            {
                Api = api,
                Count = count,
            },
            _ => throw new Failure(
                ExitCode.Usage,
                $"'{text}' is not a count. Write a number from 1 up, all, or default."
            ),
        };
}
