using Crux.Operations;

namespace Crux.Cli.Contexts;

/// <summary>All contexts.</summary>
[AnswerOf("context add", "context use", "context list", "context remove")]
internal sealed record ContextListingJson(string? Current, List<NamedContext> Contexts);
