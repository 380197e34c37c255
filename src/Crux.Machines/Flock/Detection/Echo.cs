namespace Crux.Machines.Flock.Detection;

/// <summary>What became of probes to members that are well: so much, at least, this node's own line lets through.</summary>
/// <param name="Asked">Probes sent.</param>
/// <param name="Answered">Those of them that were answered.</param>
/// <param name="Unasked">Probes for which there was nobody: all others were in doubt.</param>
internal readonly record struct Echo(long Asked, long Answered, long Unasked = 0)
{
    /// <summary>The part of those sent that was answered; null where none was sent.</summary>
    public double? Part => Asked == 0 ? null : (double)Answered / Asked;

    /// <summary>The same had all that were not sent been lost, 0 to 1.</summary>
    public double LeastPart => Asked == 0 ? 0 : Math.Min(1, (double)Answered / (Asked + Unasked));

    public Echo Since(Echo before) => new(Asked - before.Asked, Answered - before.Answered, Unasked - before.Unasked);
}
