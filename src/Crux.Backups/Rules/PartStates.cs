namespace Crux.Backups.Rules;

/// <summary>The states that <c>crux backup status</c> shows.</summary>
public static class PartStates
{
    /// <summary>Its last backup succeeded, and the next is not overdue.</summary>
    public const string Ok = "ok";

    /// <summary>Its first backup is not overdue yet.</summary>
    public const string Pending = "pending";

    /// <summary>A scheduled time has passed long ago, with no backup since.</summary>
    public const string Late = "late";

    /// <summary>Its last attempt failed.</summary>
    public const string Failed = "failed";

    /// <summary>Nothing schedules it.</summary>
    public const string Unscheduled = "unscheduled";

    /// <summary>It has <c>snapshot never</c>.</summary>
    public const string Unwanted = "never";
}
