namespace Crux.Backups.Repository;

/// <summary>One command of restic.</summary>
/// <param name="Limit">How long it may run without progress.</param>
internal sealed record ResticRun(string[] Arguments, TimeSpan Limit)
{
    /// <summary>Its working folder; null for the root.</summary>
    public string? Folder { get; init; }

    public ReadOnlyMemory<byte> Input { get; init; }
}
