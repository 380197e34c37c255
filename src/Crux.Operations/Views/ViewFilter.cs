namespace Crux.Cli.Dashboard;

/// <summary>What a view is limited to. An empty text means all.</summary>
internal sealed record ViewFilter(string Service, string Node, string List, int? Limit);
