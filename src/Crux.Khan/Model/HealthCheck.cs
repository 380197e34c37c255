namespace Crux.Khan.Model;

/// <summary>A <c>check</c> line.</summary>
/// <param name="Kind"><c>http</c>, <c>tcp</c>, <c>grpc</c> or <c>exec</c>.</param>
/// <param name="Port">The name of a port; empty for <c>exec</c>.</param>
/// <param name="Path">The path of an <c>http</c> check.</param>
/// <param name="Command">The command of an <c>exec</c> check.</param>
/// <param name="Period">Zero if the line doesn't say.</param>
public sealed record HealthCheck(
    string Kind,
    string Port,
    string Path,
    IReadOnlyList<TemplateText> Command,
    TimeSpan Period
)
{
    /// <summary>How long one check may take; zero if the line doesn't say.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>So many failures in a row make the instance unhealthy; zero if the line doesn't say.</summary>
    public int Failures { get; init; }

    /// <summary>How long the program may need before the check passes for the first time; zero if the line doesn't say.</summary>
    public TimeSpan StartPeriod { get; init; }
}
