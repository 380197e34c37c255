namespace Crux.Monitoring.Shipping;

/// <summary>Where the instances' output goes, from the standard <c>OTEL_*</c> variables. It is no record, whose text would have the headers.</summary>
internal sealed class ShippingOptions
{
    private const int DefaultTimeoutMs = 10_000;

    public required Uri Endpoint { get; init; }

    public required bool IsGrpc { get; init; }

    public required TimeSpan Timeout { get; init; }

    public required IReadOnlyList<(string Key, string Value)> Headers { get; init; }

    public required IReadOnlyList<(string Key, string Value)> Attributes { get; init; }

    /// <summary>Call it only if the variables turn the export of logs on.</summary>
    public static ShippingOptions Read(Func<string, string?> variable)
    {
        string? Value(string name) => variable(name)?.Trim() is { Length: > 0 } value ? value : null;
        string? Setting(string name) => Value($"OTEL_EXPORTER_OTLP_LOGS_{name}") ?? Value($"OTEL_EXPORTER_OTLP_{name}");

        // As for the daemon's metrics and traces, whose library takes any other protocol for gRPC too.
        var isGrpc = Setting("PROTOCOL")?.StartsWith("http", StringComparison.OrdinalIgnoreCase) != true;
        var shared = Value("OTEL_EXPORTER_OTLP_ENDPOINT")
            ?? (isGrpc ? "http://localhost:4317" : "http://localhost:4318");
        return new()
        {
            Endpoint = new(
                Value("OTEL_EXPORTER_OTLP_LOGS_ENDPOINT") ?? (isGrpc ? shared : $"{shared.TrimEnd('/')}/v1/logs")
            ),
            IsGrpc = isGrpc,
            Timeout = TimeSpan.FromMilliseconds(
                int.TryParse(Setting("TIMEOUT"), out var ms) && ms > 0 ? ms : DefaultTimeoutMs
            ),
            Headers = PairsOf(Setting("HEADERS")),
            Attributes = PairsOf(Value("OTEL_RESOURCE_ATTRIBUTES")),
        };
    }

    private static List<(string, string)> PairsOf(string? text) =>
        [
            .. (text ?? "")
                .Split(',')
                .Select(pair => pair.Split('=', 2, StringSplitOptions.TrimEntries))
                .Where(parts => parts is [{ Length: > 0 }, _])
                .Select(parts => (parts[0], Uri.UnescapeDataString(parts[1]))),
        ];
}
