using Crux.Monitoring;

namespace Crux.Operations.Monitoring;

/// <summary>What a survey of the flock is limited to.</summary>
/// <param name="Service">Empty for all.</param>
/// <param name="Nodes">A set of nodes; null for all.</param>
public sealed record SurveyScope(string Service, string? Nodes, int Limit, long SinceUnixMs = 0)
{
    public Question ToQuestion(Topic topic) =>
        new()
        {
            Topic = topic,
            Service = Service,
            Limit = Limit,
            SinceUnixMs = SinceUnixMs,
        };
}
