using Crux.Protos;

namespace Crux.Services.Operator;

/// <summary>What an operator should know without having asked. Each sentence ends in the command that tells more.</summary>
internal static class OperatorWarnings
{
    /// <summary>What a member lacks of its flock.</summary>
    /// <param name="lastToLeave">The last member to leave the view that is not back; null where none is known.</param>
    public static IEnumerable<string> OfFlock(GetStatusReply status, string ownName, IReadOnlyList<BootStep> boot, IReadOnlyList<string> unreachable, Member? lastToLeave)
    {
        // First, because most of the others follow from it.
        if (status.Unelected.Length > 0)
            yield return status.Unelected;
        if (!status.Booted && boot.FirstOrDefault(step => step.State is BootState.Waiting or BootState.Starting) is { } current)
            yield return $"Start-up is not done: '{current.Name}' {(current.WaitsFor.Length > 0 ? $"waits for {current.WaitsFor}" : "is starting")}. See 'crux boot'.";
        if (status.Node.Name != ownName)
            yield return $"Another node is called '{ownName}' too, so this one is listed as '{status.Node.Name}': give each a --name of its own. See 'crux members'.";
        if (status.LeaderId.IsEmpty)
            yield return "There is no leader. See 'crux leader'.";
        else if (!status.LeaderFenced && status.Unelected.Length == 0)
            yield return "The leader is provisional: the voters have not elected one. See 'crux leader'.";
        if (!status.Settled)
            yield return "The view has not settled yet. See 'crux watch'.";
        if (status.MembersUnreachable > 0)
        {
            var some = unreachable.Count == 0 ? "" : $" ({string.Join(", ", unreachable.Take(3))}{(status.MembersUnreachable > Math.Min(3, unreachable.Count) ? ", …" : "")})";
            yield return $"{Count((int)status.MembersUnreachable, "member is", "members are")} unreachable{some}. See 'crux members'.";
        }
        if (status is { Settled: true, MembersAlive: 1, MembersUnreachable: 0 })
        {
            yield return lastToLeave is null
                ? "This node is alone in its flock: other nodes need the same flock file, name and bloc, and an address in its range. See 'fulcrum check'."
                : $"This node has lost all its peers: they have stopped, or it is cut off from them. See 'crux doctor {lastToLeave.Name}'.";
        }
        if (status.Steward == StewardState.Absent)
            yield return "The registry is unreachable: look-ups are answered from this node's cache. See 'crux leader'.";
        if (status.Steward == StewardState.Rebuilding)
            yield return "The leader is rebuilding the registry: its entries are correct, but some may be missing. See 'crux services'.";
    }

    /// <summary>What is wrong with the node itself, be it a member or not.</summary>
    public static IEnumerable<string> OfNode(Traffic ofLate, IReadOnlyList<BootStep> boot, int logOverrides)
    {
        foreach (var step in boot.Where(step => step.State == BootState.Failed))
            yield return $"Start-up step '{step.Name}' failed: {step.Problem} See 'crux boot'.";
        if (Slowness.OfQueue(ofLate) is { } full)
            yield return $"{full.What} See 'crux doctor'.";
        if (logOverrides > 0)
            yield return $"{Count(logOverrides, "log level is", "log levels are")} temporarily overridden. See 'crux log list'.";
    }

    private static string Count(int count, string one, string many) => $"{count} {(count == 1 ? one : many)}";
}
