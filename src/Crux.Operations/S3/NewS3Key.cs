namespace Crux.Operations.S3;

/// <summary>An S3 key to make.</summary>
/// <param name="Apis">Those that it may publish without approval.</param>
/// <param name="Nodes">Those whose endpoints accept it; empty for the default.</param>
public sealed record NewS3Key(string Name, IReadOnlyList<string> Apis, bool IsReadOnly, IReadOnlyList<string> Nodes);
