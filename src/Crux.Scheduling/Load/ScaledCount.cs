using Crux.Khan.Model;

namespace Crux.Scheduling.Load;

/// <summary>What its load means for the plan of a service.</summary>
/// <param name="Count">0 while it is asleep.</param>
/// <param name="Node">The node on which it last fell asleep. That keeps its files, and gets its first instance again.</param>
public sealed record ScaledCount(int Count, NodeId? Node = null)
{
    /// <summary>The statement with this count. The planner keeps that between <c>min</c> and <c>max</c>.</summary>
    public Service ApplyTo(Service statement) =>
        Count == 0 && statement.Sleeps ? statement with { Count = new Count.Number(0), Min = 0 }
        : statement.Program.Load.Scales ? statement with { Count = new Count.Number(Math.Max(1, Count)) }
        : statement;
}
