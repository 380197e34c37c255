namespace Crux.Cli.Files;

/// <summary>The answer of <c>crux files get</c>.</summary>
internal sealed record GetJson(string Checksum, long SizeBytes, string Path);
