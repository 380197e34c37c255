namespace Crux.Cli.Monitoring;

/// <summary>One line of an instance's output.</summary>
/// <param name="UnixMs">By its node's clock; 0 if unknown.</param>
internal sealed record LogLine(long UnixMs, string Id, int Index, string Node, string Text);
