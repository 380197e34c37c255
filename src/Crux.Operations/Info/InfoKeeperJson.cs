namespace Crux.Operations.Info;

/// <summary>One keeper in <c>crux info status</c>.</summary>
public sealed record InfoKeeperJson(
    string Name,
    string Id,
    string Address,
    string Rack,
    string Role,
    string State,
    long? Behind,
    double? SilentSeconds,
    string? Problem
);
