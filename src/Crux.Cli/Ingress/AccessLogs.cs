using System.Text.RegularExpressions;
using Crux.Cli.Placement;
using Crux.Cli.Text;
using Crux.Ingress;
using Crux.Placement;

namespace Crux.Cli.Ingress;

/// <summary><c>crux logs --access</c>: the requests that the ingress nodes have served.</summary>
internal static class AccessLogs
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    /// <param name="asked">Its service may be empty.</param>
    public static async Task<int> ShowAsync(
        PlacementClient client,
        LogRequest asked,
        CancellationToken cancellationToken
    )
    {
        var pattern = Compile(asked.Grep);
        var request = new AccessRequest
        {
            Service = asked.Service,
            SinceUnixMs = asked.SinceUnixMs,
            Tail = asked.TailLines,
        };
        for (List<string> warned = []; ; await Task.Delay(Period, cancellationToken))
        {
            var reply = await IngressCommand
                .CallsOf(client)
                .ReadAccessLogAsync(request, client.Options(cancellationToken));
            foreach (
                var entry in reply.Entries.Where(entry =>
                    (asked.Node.Length == 0 || entry.Node == asked.Node) && pattern.IsMatch(TextOf(entry))
                )
            )
                Write(client.Run, entry);
            foreach (var warning in reply.Warnings.Except(warned))
                Paragraph.Write(client.Run.Terminal.Error, client.Run.Terminal, new Cell("!", Tone.Warn), warning);
            if (!asked.Follow)
                return ExitCode.Ok;
            warned = [.. reply.Warnings];
            foreach (var (node, position) in reply.Positions)
                request.After[node] = position;
        }
    }

    private static Regex Compile(string pattern)
    {
        try
        {
            return new Regex(pattern, RegexOptions.NonBacktracking);
        }
        catch (Exception problem) when (problem is ArgumentException or NotSupportedException)
        {
            throw new Failure(ExitCode.Usage, $"--grep can't use this pattern: {problem.Message}");
        }
    }

    private static string TextOf(AccessEntry entry) =>
        $"{entry.Client} {entry.Method} {entry.Host}{entry.Path} {entry.Status} {entry.Milliseconds:0.0} ms {entry.Instance}".TrimEnd();

    // Clients choose the text, so it is never written as it is.
    private static void Write(CommandRun run, AccessEntry entry) =>
        run.Tell(
            () =>
                new AccessJson(
                    Words.At(entry.UnixMs),
                    entry.Node,
                    entry.Client,
                    entry.Method,
                    entry.Host,
                    entry.Path,
                    entry.Status,
                    entry.Milliseconds,
                    entry.Service,
                    entry.Instance
                ),
            terminal =>
                terminal.Out.WriteLine(
                    $"{new Cell($"{Words.At(entry.UnixMs)} {entry.Node} |", Tone.Faint).For(terminal)} {new Cell(TextOf(entry)).Text}"
                )
        );
}
