namespace Crux.Operations.S3;

/// <summary>An S3 key, and the nodes whose endpoints are to accept it too.</summary>
public sealed record S3KeySharing(string Name, IReadOnlyList<string> Nodes);
