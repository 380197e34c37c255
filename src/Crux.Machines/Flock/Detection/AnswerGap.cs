namespace Crux.Machines.Flock.Detection;

/// <summary>What lay between two answers of a member in doubt, in turns of asking.</summary>
/// <param name="Unanswered">Turns whose probes have had no answer. One that only stood still leaves none: it answers them all, late.</param>
/// <param name="Unarrived">Those whose probes never came there, by its own count.</param>
/// <param name="Heard">Turns in which a control answered.</param>
internal readonly record struct AnswerGap(double Unanswered, double Unarrived, double Heard)
{
    /// <summary>So many turns in a row are an outage, and no chance: as many as the shortest asking has left after one of 1.6 s.</summary>
    public const int OutageTurns = 14;

    /// <summary>It answered, and that was lost while others were heard: the way back from it failed, and neither its ears nor this node's.</summary>
    public bool IsOutageBack => Math.Min(Unanswered, Heard) - Unarrived >= OutageTurns;
}
