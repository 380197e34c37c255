namespace Crux.Operations.Services;

/// <summary>Which copy of a volume is to serve.</summary>
/// <param name="IsForced">Without it, the operator only learns what would be lost.</param>
public sealed record PromotionRequest(string Volume, string Node, bool IsForced, WaitChoice Wait);
