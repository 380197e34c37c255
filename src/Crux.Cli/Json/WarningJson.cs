namespace Crux.Cli.Json;

/// <summary>A line in a stream of the API that is no answer.</summary>
internal sealed record WarningJson(string Warning);
