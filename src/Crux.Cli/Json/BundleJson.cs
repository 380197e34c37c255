using Crux.Operations;

namespace Crux.Cli.Json;

/// <summary>The answer of <c>crux bundle</c>.</summary>
[AnswerOf("bundle")]
internal sealed record BundleJson(string Path, long SizeBytes, List<string> Files);
