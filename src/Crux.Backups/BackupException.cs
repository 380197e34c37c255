namespace Crux.Backups;

/// <summary>A backup or a restore failed or was refused. The message is for the operator, in sentences.</summary>
public sealed class BackupException(string message) : IOException(message);
