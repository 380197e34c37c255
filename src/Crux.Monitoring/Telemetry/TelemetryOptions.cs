using System.Net;
using Crux.Node;

namespace Crux.Monitoring.Telemetry;

/// <summary>Which exporters are on. Deciding that loads no OpenTelemetry library; those read the other <c>OTEL_*</c> variables themselves.</summary>
internal sealed record TelemetryOptions(IPEndPoint? Listen, bool PushesMetrics, bool PushesTraces)
{
    /// <summary>The instances' output. It needs no OpenTelemetry library, so it does not count for <see cref="IsOn"/>.</summary>
    public bool PushesLogs { get; init; }

    public bool IsOn => Listen is not null || PushesMetrics || PushesTraces;

    /// <exception cref="NodeStartException">A setting is not valid.</exception>
    public static TelemetryOptions Read(string? listen, Func<string, string?> variable)
    {
        string? Value(string name) => variable(name)?.Trim().ToLowerInvariant() is { Length: > 0 } value ? value : null;

        // The exporter would silently use its default instead. The value is not shown, because a URL can hold a password.
        bool HasUrl(string name) =>
            Value(name) is { } url
            && (
                Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
                    ? true
                    : throw new NodeStartException(
                        $"{name} must be a URL that starts with http:// or https://, such as http://10.0.0.9:4317."
                    )
            );

        bool Pushes(string signal)
        {
            var chosen = Value($"OTEL_{signal}_EXPORTER")?.Split(',', StringSplitOptions.TrimEntries).Contains("otlp");
            return chosen != false
                && (
                    HasUrl($"OTEL_EXPORTER_OTLP_{signal}_ENDPOINT")
                    || HasUrl("OTEL_EXPORTER_OTLP_ENDPOINT")
                    || chosen == true
                );
        }

        IPEndPoint? endpoint = null;
        if (
            !string.IsNullOrWhiteSpace(listen)
            && (!IPEndPoint.TryParse(listen.Trim(), out endpoint) || endpoint.Port == 0)
        )
            throw new NodeStartException(
                $"--metrics is '{listen}': write an IP address and a port, such as 127.0.0.1:9464, or 0.0.0.0:9464 for all addresses."
            );
        if (Value("OTEL_SDK_DISABLED") != "true")
            return new(endpoint, Pushes("METRICS"), Pushes("TRACES")) { PushesLogs = Pushes("LOGS") };
        return endpoint is null
            ? new(null, false, false)
            : throw new NodeStartException(
                "--metrics needs OpenTelemetry, and OTEL_SDK_DISABLED turns that off. Remove one of them."
            );
    }
}
