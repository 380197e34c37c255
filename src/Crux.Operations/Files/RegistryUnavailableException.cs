namespace Crux.Operations.Files;

/// <summary>A registry is down or limits requests, so a later try may succeed.</summary>
internal sealed class RegistryUnavailableException(string message) : IOException(message)
{
    public const string RateLimit = "The registry limits pulls (429 Too Many Requests).";
}
