namespace Crux.Operations.Trust;

/// <summary>A rule to add, with its parties as they were written.</summary>
/// <param name="Methods">Empty for all.</param>
public sealed record NewRule(TrustEffect Effect, string From, string To, string[] Methods);
