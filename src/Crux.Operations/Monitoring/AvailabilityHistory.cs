using Crux.Protos;
using Grpc.Core;

namespace Crux.Operations.Monitoring;

/// <summary>Reads who was up, when, and why not.</summary>
public static class AvailabilityHistory
{
    public static async Task<Outcome<HealthHistoryPage>> ReadAsync(
        Session session,
        HealthQuery query,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var (text, by) = (query.Selector, query.Level);
        var request = new ShowHealthRequest
        {
            SinceMs = (long)query.Since.TotalMilliseconds,
            Pieces = (uint)query.Pieces,
            Node = query.Node,
        };
        await NodeNames.DemandUnambiguousAsync(node, [request.Node], cancellationToken);
        if (text is not null)
            request.Selector = Read(text);
        request.Level = by ?? (text is null && request.Node.Length == 0 ? HealthLevel.Service : HealthLevel.Place);
        var parts = new List<ShowHealthReply>();
        using (var call = node.Health.Show(request, node.Within(cancellationToken)))
        {
            await foreach (var part in call.ResponseStream.ReadAllAsync(cancellationToken))
                parts.Add(part);
        }
        var window = parts[0];
        var lines = parts.SelectMany(part => part.Lines).ToList();
        var answer = new HealthHistoryPage(request.Level, window, lines);
        if (window.Note.Length > 0)
            session.Warn(
                $"{char.ToUpperInvariant(window.Note[0])}{window.Note[1..]}.{(window.Note.StartsWith("nobody leads", StringComparison.Ordinal) ? " See 'crux leader'." : "")}"
            );
        if (window.Omitted > 0)
            session.Warn($"{window.Omitted} more lines were left out: name a service or a node.");
        if (window.SinceUnixMs > window.FromUnixMs)
            session.Warn(
                $"The record begins {SpanText.Brief(TimeSpan.FromMilliseconds(window.UntilUnixMs - window.SinceUnixMs))} ago."
            );
        return new(answer, lines.Count > 0 ? ExitCode.Ok : ExitCode.No);
    }

    private static Protos.Selector Read(string text) =>
        Crux.Selector.TryParse(text, out var selector, out var problem)
            ? new Protos.Selector
            {
                Group = selector.Group,
                Api = selector.Api,
                Version = selector.Version ?? "",
            }
            : throw new Failure(ExitCode.Usage, problem);
}
