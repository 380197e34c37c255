namespace Crux.Operations.Monitoring;

/// <summary>What takes space on a node's disk.</summary>
/// <param name="Bytes">With the logs and the volumes.</param>
public sealed record DiskUserJson(string Kind, string Name, long Bytes, long LogBytes, long VolumeBytes);
