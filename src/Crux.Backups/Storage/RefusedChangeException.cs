namespace Crux.Backups.Storage;

/// <summary>A node has asked for a change of the repository that it may not make. The message is a sentence.</summary>
internal sealed class RefusedChangeException(string message) : IOException(message);
