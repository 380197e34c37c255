namespace Crux.Operations.Trust;

/// <summary>A call that is asked about, with its parties as they were written.</summary>
/// <param name="Method">Null for any method that no rule names.</param>
public sealed record SupposedCall(string From, string To, string? Method);
