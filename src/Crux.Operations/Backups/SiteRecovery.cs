namespace Crux.Operations.Backups;

/// <summary>Which backup of a site to restore, and what the operator has agreed to.</summary>
public sealed record SiteRecovery(TargetPlace Place)
{
    /// <summary>Null for the newest.</summary>
    public string? SnapshotId { get; init; }

    /// <summary>Whether it follows its plan without asking.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>Whether it restores operators and rules whose signatures can't be checked.</summary>
    public bool AcceptsUnsigned { get; init; }

    /// <summary>The new file that an export writes group info to.</summary>
    public string? ExportPath { get; init; }
}
