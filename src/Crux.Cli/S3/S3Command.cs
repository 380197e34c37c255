using System.CommandLine;
using Crux.Cli.Files;
using Crux.Cli.Text;
using Crux.Pastiche.S3;
using Crux.Pastiche.S3.Keys;

namespace Crux.Cli.S3;

/// <summary><c>crux s3</c>: the flock's S3 endpoints and their keys.</summary>
internal static class S3Command
{
    public static Command Create(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand("s3", "Manages the keys of the flock's S3 endpoints.")
        {
            CreateEndpoints(terminal, options),
            new TaughtCommand("key", "Makes, lists and removes S3 keys.")
            {
                CreateNew(terminal, options),
                CreateList(terminal, options),
                CreateShare(terminal, options),
                CreateRemove(terminal, options),
            },
        };

    private static Argument<string> NameArgument() =>
        UnsetVariable.Refuse(new Argument<string>("NAME") { Description = "The key's name, such as ci" });

    private static Option<string[]> OnOption() =>
        new("--on")
        {
            Description =
                "A node whose endpoint accepts the key; can be repeated. Default: all, or for a key that publishes, the node that is asked",
            HelpName = "NODE",
        };

    private static List<string> ItemsOf(CommandRun run, Option<string[]> option) =>
        [
            .. (run.Parsed.GetValue(option) ?? [])
                .SelectMany(text => text.Split(',', StringSplitOptions.TrimEntries))
                .Distinct(),
        ];

    private static TaughtCommand CreateEndpoints(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand("endpoints", "Lists the nodes that serve S3.", Traits.OnlyReads)
        {
            Examples = [("crux s3 endpoints", "ends with 1 if there is none")],
        }.Asking(terminal, options, async (run, node, token) =>
        {
            var reply = await new S3Desk.S3DeskClient(node.Invoker).ListEndpointsAsync(
                new S3Empty(),
                node.WithinElection(token)
            );
            var endpoints = reply
                .Endpoints.Select(it => new S3EndpointsJson.Endpoint(it.Node, it.Url))
                .OrderBy(it => it.Node, NaturalOrder.Instance)
                .ToList();
            if (endpoints.Count == 0)
                throw new Failure(ExitCode.No, KeyIssuer.NoEndpoint);
            var table = new TextTable("NODE", "URL");
            endpoints.ForEach(endpoint => table.Add(endpoint.Node, endpoint.Url));
            run.Answer(() => new S3EndpointsJson(endpoints), screen => table.Write(screen));
            return ExitCode.Ok;
        });

    private static TaughtCommand CreateNew(Terminal terminal, GlobalOptions options)
    {
        var (name, on, readOnly) = (
            NameArgument(),
            OnOption(),
            new Option<bool>("--read-only") { Description = "The key may only list and download" }
        );
        var publish = new Option<string[]>("--publish")
        {
            Description = "An api that the key may publish without approval; can be repeated",
            HelpName = "API",
        };
        var command = new TaughtCommand("new", "Makes a key, and shows its secret once.")
        {
            Arguments = { name },
            Options = { publish, readOnly, on },
            Examples =
            [
                ("crux s3 key new backup --json", "accessKey and secretKey"),
                ("crux s3 key new ci --publish web --on node1", "for a build machine"),
            ],
        };
        command.NeedKey(options);
        return command.Asking(terminal, options, async (run, node, token) =>
        {
            using var own = OperatorOrders.Read(run.Parsed.GetValue(options.OperatorKey)!);
            var key = await new KeyIssuer(node, own, token).CreateAsync(
                run.Parsed.GetValue(name)!,
                ItemsOf(run, publish),
                run.Parsed.GetValue(readOnly),
                ItemsOf(run, on)
            );
            run.Answer(
                () => key,
                screen =>
                {
                    screen.Out.WriteLine(
                        $"Made the S3 key {key.Name} for {new Cell(string.Join(", ", key.Nodes)).Text}. Its secret is not shown again."
                    );
                    screen.Out.WriteLine(
                        $"  endpoint    {new Cell(key.Endpoint!).Text}\n  access key  {key.AccessKey}\n  secret key  {key.SecretKey}"
                    );
                }
            );
            return ExitCode.Ok;
        });
    }

    private static TaughtCommand CreateShare(Terminal terminal, GlobalOptions options)
    {
        var (name, on) = (NameArgument(), OnOption());
        var command = new TaughtCommand("share", "Has further endpoints accept a key.")
        {
            Arguments = { name },
            Options = { on },
            Examples = [("crux s3 key share ci --on node7", "after node7 got an endpoint")],
        };
        command.NeedKey(options);
        return command.Asking(terminal, options, async (run, node, token) =>
        {
            using var own = OperatorOrders.Read(run.Parsed.GetValue(options.OperatorKey)!);
            var key = await new KeyIssuer(node, own, token).ShareAsync(run.Parsed.GetValue(name)!, ItemsOf(run, on));
            run.Answer(() => key, screen => Write([key], screen));
            return ExitCode.Ok;
        });
    }

    private static TaughtCommand CreateList(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand("ls", "Lists the keys, without their secrets.", Traits.OnlyReads)
        {
            Examples = [("crux s3 key ls", "by name")],
        }.Asking(terminal, options, async (run, node, token) =>
        {
            var reply = await new S3Desk.S3DeskClient(node.Invoker).ListKeysAsync(
                new S3Empty(),
                node.WithinElection(token)
            );
            var found = reply
                .Keys.SelectMany(signed =>
                    KeyFormat.TryRead(signed.Document.Memory, out _, out var key)
                        ? new[] { (Key: S3KeyJson.Of(key), signed.Problem) }
                        : []
                )
                .ToList();
            var keys = found.Select(it => it.Key).OrderBy(key => key.Name, NaturalOrder.Instance).ToList();
            run.Answer(() => new S3KeyJson.Listing(keys), screen => Write(keys, screen));
            foreach (var (key, problem) in found.Where(it => it.Problem.Length > 0))
                run.Warn(
                    $"The key {key.Name} is not accepted: {problem}. Run 'crux s3 key rm {key.Name}', and make a new one."
                );
            return ExitCode.Ok;
        });

    private static TaughtCommand CreateRemove(Terminal terminal, GlobalOptions options)
    {
        var name = NameArgument();
        return new TaughtCommand("rm", "Removes a key. What it has stored and published stays.")
        {
            Arguments = { name },
            Examples = [("crux s3 key rm ci", "its presigned URLs stop working too")],
        }.Asking(terminal, options, async (run, node, token) =>
        {
            var request = new KeyName { Name = run.Parsed.GetValue(name)! };
            await new S3Desk.S3DeskClient(node.Invoker).RemoveKeyAsync(request, node.WithinElection(token));
            run.Answer(
                () => new S3KeyJson.Removal(request.Name),
                screen => screen.Out.WriteLine($"Removed the S3 key {request.Name}.")
            );
            return ExitCode.Ok;
        });
    }

    private static void Write(List<S3KeyJson> keys, Terminal terminal)
    {
        if (keys.Count == 0)
        {
            terminal.Out.WriteLine("There is no S3 key. Make one with 'crux s3 key new NAME'.");
            return;
        }
        var table = new TextTable("NAME", "ACCESS KEY", "ACCESS", "PUBLISHES", "ON");
        foreach (var key in keys)
            table.Add(
                new Cell(key.Name, Tone.Strong),
                key.AccessKey,
                key.ReadOnly ? "read" : "read, write",
                string.Join(", ", key.Publishes.DefaultIfEmpty("-")),
                string.Join(", ", key.Nodes)
            );
        table.Write(terminal);
    }
}
