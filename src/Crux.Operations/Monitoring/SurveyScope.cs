using Crux.Monitoring;

namespace Crux.Operations.Monitoring;

/// <summary>What a survey of the flock is limited to.</summary>
/// <param name="Service">Empty for all.</param>
/// <param name="Nodes">A set of nodes; null for all.</param>
public sealed record SurveyScope(string Service, string? Nodes, int Limit, long SinceUnixMs = 0)
{
    /// <summary>The last time that counts; 0 for none.</summary>
    public long UntilUnixMs { get; init; }

    /// <summary>What an event must mention.</summary>
    public string Text { get; init; } = "";

    public Question ToQuestion(Topic topic) =>
        new()
        {
            Topic = topic,
            Service = Service,
            Limit = Limit,
            SinceUnixMs = SinceUnixMs,
            UntilUnixMs = UntilUnixMs,
            Text = Text,
        };
}
