using Crux.Operations;

namespace Crux.Cli.Contexts;

/// <summary>One context.</summary>
[AnswerOf("context show")]
internal sealed record ContextShownJson(NamedContext Context, bool Current);
