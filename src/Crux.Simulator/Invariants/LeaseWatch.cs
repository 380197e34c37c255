using System.Globalization;

namespace Crux.Simulator.Invariants;

/// <summary>
/// Looks for a leader that is elected in its own eyes only. All name it, so the world seems at rest; but nobody attends its steward, and
/// while its voters support it no other is elected.
/// </summary>
/// <param name="world">What is looked at.</param>
/// <param name="patience">For how long of an undisturbed time that may be.</param>
internal sealed class LeaseWatch(FlockSimulation world, TimeSpan patience)
{
    /// <summary>A look asks every machine.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private TimeSpan _due;
    private TimeSpan _wellAt;

    public void Look(TimeSpan disturbedAt)
    {
        if (world.Now < _due)
            return;
        _due = world.Now + Period;
        if (world.Rest.Parts().Select(part => Unfollowed(part.ConvertAll(node => world.Nodes[node]))).FirstOrDefault(it => it is not null) is not { } what)
            _wellAt = world.Now;
        else if (world.Now - _wellAt >= patience && world.Now - disturbedAt >= patience)
        {
            _due = TimeSpan.MaxValue;
            world.Broken(Invariant.LeaseFollowed, string.Create(CultureInfo.InvariantCulture, $"Nothing happened for {patience.TotalSeconds} s, and all that time {what}."));
        }
    }

    private string? Unfollowed(List<SimulatedNode> part) =>
        part.Find(node => node.ClockAt(world.Now.Ticks) < node.Machine!.FencedUntil) is { } holder
        && part.Find(node => node.Fence is not { } fence || fence.Leader != holder.Id || fence.Term != holder.Fence?.Term) is { } other
            ? $"{holder.Name} held a lease, and {other.Name} did not follow it as elected"
            : null;
}
