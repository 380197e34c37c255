namespace Crux.Intent.History;

/// <summary>The values of <see cref="ListRevision.Cause"/>.</summary>
public static class RevisionCauses
{
    public const string Apply = "apply",
        Scale = "scale",
        Rollback = "rollback",
        TakeOver = "take-over",
        Update = "update",
        Settings = "settings";
}
