namespace Crux.Store;

/// <summary>The prefixes in group info that the role view can't read, because they hold the arguments of <c>crux exec</c>.</summary>
public static class AuditKeys
{
    /// <summary>The audit trail of commands in the flock's own group.</summary>
    public const string Commands = InfoLimits.ReservedPrefix + "commands/v1/entries/";

    /// <summary>The audit trails of hordes.</summary>
    public const string HordeActions = InfoLimits.ReservedPrefix + "horde-audit/v1/entries/";

    /// <summary>The number of entries in <see cref="Commands"/>. Every role can read it.</summary>
    public const string CommandCount = InfoLimits.ReservedPrefix + "commands/v1/count";

    /// <summary>The numbers of entries in <see cref="HordeActions"/>. Every role can read them.</summary>
    public const string HordeCounts = InfoLimits.ReservedPrefix + "horde-audit/v1/counts/";

    /// <summary>Whether a listing of the whole store counts entries and has none.</summary>
    public static bool AreLeftOut(IReadOnlyCollection<string> keys) =>
        !keys.Any(Contains)
        && keys.Any(key => key == CommandCount || key.StartsWith(HordeCounts, StringComparison.Ordinal));

    internal static bool Contains(string key) =>
        key.StartsWith(Commands, StringComparison.Ordinal) || key.StartsWith(HordeActions, StringComparison.Ordinal);
}
