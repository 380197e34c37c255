using Crux.Operations;

namespace Crux.Cli.Json;

/// <summary><c>crux completion SHELL --json</c>.</summary>
[AnswerOf("completion")]
internal sealed record CompletionJson(string Shell, string Script);
