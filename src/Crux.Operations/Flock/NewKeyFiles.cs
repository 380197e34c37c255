namespace Crux.Operations.Flock;

/// <summary>The name of new key files, and the folder that gets them.</summary>
public sealed record NewKeyFiles(string Name, string Folder);
