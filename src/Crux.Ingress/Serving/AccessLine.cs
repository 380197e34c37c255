namespace Crux.Ingress.Serving;

/// <summary>One request in the access log.</summary>
/// <param name="Path">Without the query, which often holds secrets.</param>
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
