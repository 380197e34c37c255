using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.S3;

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
        new Argument<string>("NAME") { Description = "The key's name, such as ci" };

    private static Option<string[]> OnOption() =>
        new("--on")
        {
            Description =
                "A node whose endpoint accepts the key; can be repeated. Default: all, or for a key that publishes, the node that is asked",
            HelpName = "NODE",
        };

    private static List<string> ItemsOf(Values values, Option<string[]> option) =>
        [.. (values.Get(option) ?? []).SelectMany(text => text.Split(',', StringSplitOptions.TrimEntries)).Distinct()];

    private static TaughtCommand CreateEndpoints(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("endpoints", "Lists the nodes that serve S3.", Traits.OnlyReads)
        {
            Examples = [("crux s3 endpoints", "ends with 1 if there is none")],
        };
        command
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(S3Access.ListEndpointsAsync, (screen, _, found) => WriteEndpoints(found, screen));
        return command;
    }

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
        command
            .Reads(terminal, options, values => new NewS3Key(
                values.GetNonEmpty(name)!,
                ItemsOf(values, publish),
                values.Get(readOnly),
                ItemsOf(values, on)
            ))
            .Answers(S3Access.CreateKeyAsync, (screen, _, key) => WriteNew(key, screen));
        return command;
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
        command
            .Reads(terminal, options, values => new S3KeySharing(values.GetNonEmpty(name)!, ItemsOf(values, on)))
            .Answers(S3Access.ShareKeyAsync, (screen, _, key) => Write([key], screen));
        return command;
    }

    private static TaughtCommand CreateList(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("ls", "Lists the keys, without their secrets.", Traits.OnlyReads)
        {
            Examples = [("crux s3 key ls", "by name")],
        };
        command
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(S3Access.ListKeysAsync, (screen, _, listing) => Write(listing.Keys, screen));
        return command;
    }

    private static TaughtCommand CreateRemove(Terminal terminal, GlobalOptions options)
    {
        var name = NameArgument();
        var command = new TaughtCommand("rm", "Removes a key. What it has stored and published stays.")
        {
            Arguments = { name },
            Examples = [("crux s3 key rm ci", "its presigned URLs stop working too")],
        };
        command
            .Reads(terminal, options, values => values.GetNonEmpty(name)!)
            .Answers(S3Access.RemoveKeyAsync, (screen, _, key) =>
                screen.Out.WriteLine($"Removed the S3 key {key.Name}.")
            );
        return command;
    }

    private static void Write(IReadOnlyList<S3KeyJson> keys, Terminal terminal)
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

    private static void WriteEndpoints(S3EndpointsJson found, Terminal terminal)
    {
        var table = new TextTable("NODE", "URL");
        foreach (var endpoint in found.Endpoints)
            table.Add(endpoint.Node, endpoint.Url);
        table.Write(terminal);
    }

    private static void WriteNew(S3KeyJson key, Terminal terminal)
    {
        terminal.Out.WriteLine(
            $"Made the S3 key {key.Name} for {new Cell(string.Join(", ", key.Nodes)).Text}. Its secret is not shown again."
        );
        terminal.Out.WriteLine(
            $"  endpoint    {new Cell(key.Endpoint!).Text}\n  access key  {key.AccessKey}\n  secret key  {key.SecretKey}"
        );
    }
}
