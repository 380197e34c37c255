namespace Crux.Machines.Health;

/// <summary>From when a service stood otherwise than before.</summary>
/// <param name="AtUnixMs">On the wall clock of the node that led then; for people.</param>
/// <param name="State">How it stood from then on.</param>
/// <param name="Reason">Why, in words; empty where it is up.</param>
/// <param name="FurtherUp">How many instances were up at that place besides the one that the state tells of.</param>
/// <param name="FurtherDown">How many were down besides that one.</param>
public readonly record struct HealthChange(long AtUnixMs, HealthState State, string Reason, int FurtherUp = 0, int FurtherDown = 0)
{
    /// <summary>The time of all its instances, if it lasts so long.</summary>
    internal HealthTally TallyOver(long ms) => new HealthTally(0, FurtherUp * ms, 0, FurtherDown * ms, 0).Plus(State, ms);

    internal bool StandsLike(HealthChange other) => (State, FurtherUp, FurtherDown) == (other.State, other.FurtherUp, other.FurtherDown);
}
