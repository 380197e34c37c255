namespace Crux.Machines.Flock.Detection;

/// <summary>For a while a member's answers were lost on their way to this node, and those of others were not.</summary>
/// <param name="From">That member.</param>
/// <param name="At">When it was over.</param>
public sealed record LinkOutage(NetAddress From, Instant At)
{
    /// <summary>For so long afterwards this node asks longer before it alarms. Where outages are rarer than that, two hardly ever meet.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(10);
}
