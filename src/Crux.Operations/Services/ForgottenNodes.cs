namespace Crux.Operations.Services;

/// <summary>The nodes that proctor no longer expects.</summary>
public sealed record ForgottenNodes(ChangeJson Change, List<string> Names);
