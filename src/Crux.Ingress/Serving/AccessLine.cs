namespace Crux.Ingress.Serving;

/// <summary>One request in the access log.</summary>
/// <param name="Path">Without the query, which often holds secrets.</param>
/// <param name="Instance">The one that was tried last, or else why a service that sleeps has none.</param>
internal readonly record struct AccessLine(
    string Client,
    string Method,
    string Host,
    string Path,
    int Status,
    double Milliseconds,
    string Service,
    string Instance
)
{
    public long UnixMs { get; } = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
}
