using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Copying;

namespace Crux.Cli.Placement;

/// <summary><c>crux cp</c>: copies files between this machine and an instance.</summary>
internal static class CopyCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var source = new Argument<string>("SOURCE")
        {
            Description =
                "A local path, or SERVICE:PATH. FOLDER/. is a folder's content, and - a tar archive on standard input",
        };
        var destination = new Argument<string>("DESTINATION")
        {
            Description =
                "The other of the two. A folder that exists gets the source; - writes a tar archive to standard output",
        };
        var followLink = new Option<bool>("--follow-link", "-L")
        {
            Description = "If the source is a symbolic link, copy what it leads to",
        };
        var archive = new Option<bool>("--archive", "-a")
        {
            Description = "Give the files to the container's user, instead of keeping their numeric owners",
        };
        var node = new Option<string?>("--node") { Description = "Only an instance on this node", HelpName = "NODE" };
        var command = new TaughtCommand(
            "cp",
            "Copies files and folders between this machine and a running instance.",
            Traits.InHorde
        )
        {
            Arguments = { source, destination },
            Options = { followLink, archive, node },
            Examples =
            [
                ("crux cp db1:/backup/dump.sql .", "from its first instance"),
                ("crux cp -a ./uploads/. web1.0:/srv/media", "a folder's content, for its user"),
                ("crux cp web1:/var/log - | gzip > logs.tgz", "as a tar archive"),
            ],
        };
        command.NeedKey(options);
        command
            .Reads(terminal, options, values =>
                CopyOrder.Of(values.GetNonEmpty(source)!, values.GetNonEmpty(destination)!) with
                {
                    Node = values.Get(node) ?? "",
                    FollowsLink = values.Get(followLink),
                    IsForUser = values.Get(archive),
                }
            )
            .Replies<CopyJson>(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(
        Session session,
        CopyOrder order,
        IReply reply,
        CancellationToken cancellationToken
    )
    {
        var writesArchive = order is { IsInward: false, Outside: CopyOrder.Stream };
        if (writesArchive && reply is CommandRun { IsJson: true } or CommandRun { Terminal.Width: not null })
            throw new Failure(ExitCode.Usage, "The archive needs a pipe or a file as standard output, and no --json.");

        var copying = InstanceCopy.RunAsync(session, order, reply.OpenOutput, cancellationToken);
        if (
            writesArchive
            && reply is CommandRun run
            && await Task.WhenAny(copying, run.Terminal.ReaderLeaves()) != copying
        )
            return ExitCode.Ok;
        var done = await copying;
        if (!writesArchive)
        {
            var direction = order.IsInward ? "to" : "from";
            var text = $"Copied {Words.Bytes((ulong)done.ArchiveBytes)} {direction} {done.Instance} on {done.Node}.";
            reply.Answer(() => done, screen => screen.Out.WriteLine(text));
        }
        return ExitCode.Ok;
    }
}
