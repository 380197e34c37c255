namespace Crux.Operations.Flock;

/// <summary>From where datagrams came that could not be used.</summary>
public sealed record UnreadJson(string Address, ulong Count, string Why, double AgoSeconds);
