namespace Crux.System.Tests.Guests;

internal enum FaultKind
{
    PowerCut,

    /// <summary>The node's kernel stops, and later goes on, as a paused virtual machine does.</summary>
    Freeze,

    /// <summary>The node reaches no other node. The clients still reach it.</summary>
    Isolation,

    /// <summary>Two nodes don't reach each other.</summary>
    Cut,

    /// <summary>The packets from one node to the other are lost.</summary>
    OneWayCut,
    DaemonKill,
    LauncherKill,
    PowerCutOfAll,
}
