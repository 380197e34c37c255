namespace Crux.Cli.Info;

/// <summary>The answer of a write.</summary>
internal sealed record InfoOutcomeJson(bool Succeeded, long Revision);
