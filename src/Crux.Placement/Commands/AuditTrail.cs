namespace Crux.Placement.Commands;

/// <summary>The parts of a horde's audit trail. Each has its own limit, so frequent actions don't push rare ones out.</summary>
public static class AuditTrail
{
    public const string Settings = "settings",
        Work = "work",
        Connections = "connections";

    /// <summary>The header of a call that is a signed action, and is recorded as such.</summary>
    public const string ActionHeader = "crux-action-bin";
}
