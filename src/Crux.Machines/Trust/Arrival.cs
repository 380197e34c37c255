namespace Crux.Machines.Trust;

/// <summary>How far a node that has entered a sealed flock is from knowing its rules.</summary>
public enum Arrival
{
    /// <summary>It has the flock's rules, or knows that there are none.</summary>
    Complete,

    /// <summary>It may lack orders, so the flock may have rules of which it has not heard.</summary>
    AwaitingOrders,

    /// <summary>It has all orders, and lacks the set that the newest names.</summary>
    AwaitingSet,
}
