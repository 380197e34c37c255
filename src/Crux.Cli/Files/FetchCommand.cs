using System.CommandLine;
using Crux.Pastiche;
using Grpc.Core;

namespace Crux.Cli.Files;

/// <summary><c>crux files fetch</c>: has one node download a URL.</summary>
internal static class FetchCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var (url, source) = (
            UnsetVariable.Refuse(
                new Argument<string>("URL") { Description = "https://..., http://... or s3://BUCKET/KEY" }
            ),
            new UrlOptions { Sum = { Required = true } }
        );
        var on = NodeChoice.Option("Also preload it on these nodes");
        return new TaughtCommand("fetch", "Has the node download a URL, and stores the file on three nodes.")
        {
            Arguments = { url },
            Options = { source.Sum, source.Endpoint, source.Ca, on },
            Examples =
            [
                ("crux files fetch https://example.org/m.bin --sha256 $sum", "one download"),
                ("crux files fetch s3://models/m.bin --sha256 $sum --on all", "then to every node"),
            ],
        }.Asking(terminal, options, async (run, node, token) =>
        {
            var request = await source.ReadAsync(run, run.Parsed.GetValue(url)!, token);
            var nodes = run.Parsed.GetValue(on) is { } set ? await NodeChoice.FindAsync(run, node, set, token) : [];
            var (sizeBytes, holders) = await FetchAsync(run, node, request, token);
            var outcomes =
                nodes.Count == 0
                    ? []
                    : (await FileTaskCommand.Preload.RunAsync(run, node, request.Checksum, nodes, token)).Nodes;
            var all = holders
                .Union(outcomes.Where(it => it.Problem.Length == 0).Select(it => it.Node))
                .Order(Text.NaturalOrder.Instance);
            run.Answer(
                () => new PutJson(request.Checksum, sizeBytes, [.. all]),
                screen => screen.Out.WriteLine(request.Checksum)
            );
            return FileTaskCommand.Conclude(outcomes);
        });
    }

    public static Task<(long SizeBytes, IReadOnlyList<string> Holders)> FetchAsync(
        CommandRun run,
        NodeConnection node,
        FetchRequest request,
        CancellationToken cancellationToken
    ) =>
        StallGuard.RunAsync(
            run,
            async (moved, token) =>
            {
                using var progress = new ProgressLine(run.Terminal);
                using var call = new FileDesk.FileDeskClient(node.Invoker).Fetch(request, cancellationToken: token);
                return await Upload.FollowAsync(run, call.ResponseStream.ReadAllAsync(token), progress, moved);
            },
            cancellationToken
        );
}
