using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Files;

namespace Crux.Cli.Files;

/// <summary><c>crux files fetch</c>: has one node download a URL.</summary>
internal static class FetchCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var (url, source) = (
            new Argument<string>("URL") { Description = "https://..., http://... or s3://BUCKET/KEY" },
            new UrlOptions { Sum = { Required = true } }
        );
        var on = NodeSetOption.Create("Also preload it on these nodes");
        var command = new TaughtCommand("fetch", "Has the node download a URL, and stores the file on three nodes.")
        {
            Arguments = { url },
            Options = { source.Sum, source.Endpoint, source.Ca, on },
            Examples =
            [
                ("crux files fetch https://example.org/m.bin --sha256 $sum", "one download"),
                ("crux files fetch s3://models/m.bin --sha256 $sum --on all", "then to every node"),
            ],
        };
        command
            .Reads(terminal, options, values => new UrlImport(
                source.Read(values, values.GetNonEmpty(url)!),
                values.GetNonEmpty(on)
            ))
            .Answers(UrlFetch.RunAsync, (screen, _, stored) => screen.Out.WriteLine(stored.Checksum));
        return command;
    }
}
