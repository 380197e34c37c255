using System.Text.RegularExpressions;
using Crux.Ingress;
using Crux.Operations.Services;
using Crux.Placement;

namespace Crux.Operations.Ingress;

/// <summary><c>crux logs --access</c>: the requests that the ingress nodes have served.</summary>
public static class AccessLogs
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    /// <summary>The request may name no service.</summary>
    public static async Task<int> ReadAsync(
        Session session,
        LogRequest asked,
        Action<AccessEntry> tell,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var pattern = Compile(asked.Grep);
        var request = new AccessRequest
        {
            Service = asked.Service,
            SinceUnixMs = asked.SinceUnixMs,
            Tail = asked.TailLines,
        };
        for (List<string> warned = []; ; await Task.Delay(Period, cancellationToken))
        {
            var reply = await IngressRoutes
                .CallsOf(client)
                .ReadAccessLogAsync(request, client.Options(cancellationToken));
            foreach (
                var entry in reply.Entries.Where(entry =>
                    (asked.Node.Length == 0 || entry.Node == asked.Node) && pattern.IsMatch(TextOf(entry))
                )
            )
                tell(entry);
            foreach (var warning in reply.Warnings.Except(warned))
                session.Caller.LogWarning(warning);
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

    public static string TextOf(AccessEntry entry) =>
        $"{entry.Client} {entry.Method} {entry.Host}{entry.Path} {entry.Status} {entry.Milliseconds:0.0} ms {entry.Instance}".TrimEnd();
}
