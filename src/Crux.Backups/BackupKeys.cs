namespace Crux.Backups;

/// <summary>The names that backups use in group info and in signatures.</summary>
public static class BackupKeys
{
    /// <summary>The version of all records.</summary>
    public const uint Version = 1;

    /// <summary>The subject that is no instance.</summary>
    public const string Site = "site";

    /// <summary>The kind of a signed <see cref="Backups.Target"/>.</summary>
    public const string TargetKind = "backup target v1";

    /// <summary>The kind of a signed <see cref="RestoreOrder"/>.</summary>
    public const string RestoreKind = "volume restore v1";

    /// <summary>The kind of a signed <see cref="AttributeOrder"/>.</summary>
    public const string AttributesKind = "node attributes v1";

    /// <summary>The id of the site's snapshot that this store was restored from.</summary>
    public const string Restored = Prefix + "restored";

    /// <summary>The first word of the step that a node reports before it writes a snapshot to its disk.</summary>
    public const string RestoringStep = "Restoring";

    /// <summary>Parts that have a record and no snapshots.</summary>
    internal const string Verify = "verify",
        Restore = "restore",
        Cleanup = "cleanup";

    /// <summary>Whose secret the credentials are. No service can have this name.</summary>
    internal const string App = "crux.backup";

    internal const string Prefix = "crux/backup/",
        Target = Prefix + "target",
        Parts = Prefix + "parts/";
}
