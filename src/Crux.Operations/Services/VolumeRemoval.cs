using Crux.Scheduling;
using Crux.Scheduling.Replication;
using Crux.Scheduling.Volumes;

namespace Crux.Operations.Services;

/// <summary>The arguments of <c>crux volume rm</c>, and which volume they mean.</summary>
public sealed record VolumeRemoval(string Id, string? Node = null, bool IsLost = false, bool UsesOrphan = false)
{
    /// <exception cref="Failure">They don't name one volume that may be removed.</exception>
    public VolumeState Choose(IEnumerable<VolumeState> volumes)
    {
        var copies = volumes.Where(it => it.Id == Id).ToList();
        var named = copies.FindAll(it => it.Node == (Node ?? it.Node));
        // A reinstalled node has its old name and a new id. Only the new id reports data.
        if (named.Count > 1 && named.TrueForAll(it => it.Node == named[0].Node))
            named = named.FindAll(it => IsLost ? it.Path.Length == 0 : it.Path.Length > 0) is [var meant]
                ? [meant]
                : named;
        var replicas = copies.Select(it => it.Replicas).FirstOrDefault(it => it is not null);
        var other = replicas?.Copies.FirstOrDefault(it => !it.Primary);
        var volume = named switch
        {
            [] when other is not null && other.Node == Node => throw new Failure(
                ExitCode.Refused,
                $"{Node} has the second copy of {Id}, which can't be deleted by itself. To keep only one copy, remove 'copies 2' from the list."
            ),
            [{ State: VolumeStates.Unknown } away] when other is { State: not CopyStates.Away } && !IsLost =>
                throw new Failure(
                    ExitCode.Refused,
                    $"{Id} is on {away.Node}, which is away, and {other.Node} has a copy. See 'crux volume promote {Id} --node {other.Node}'. "
                        + "To give up both, add --lost."
                ),
            [] => throw new Failure(
                ExitCode.No,
                $"There is no volume '{Id}'{(Node is null ? "" : $" on {Node}")}. 'crux volume ls' lists them."
            ),
            [{ State: VolumeStates.InUse, Move.Record: { } move }] when move.IsUnderWay() => throw new Failure(
                ExitCode.Refused,
                $"{Id} is moving. Wait for that, or run 'crux volume move {Id} --cancel'."
            ),
            [{ State: VolumeStates.InUse }] => throw new Failure(
                ExitCode.Refused,
                $"An instance uses {Id}. Stop it first, by changing or deleting its list."
            ),
            [{ State: VolumeStates.Asleep }] => throw new Failure(
                ExitCode.Refused,
                $"The service that uses {Id} is only asleep. Stop it first, by changing or deleting its list."
            ),
            [{ State: VolumeStates.Unknown } away] when !IsLost => throw new Failure(
                ExitCode.Refused,
                $"{Id} is on {away.Node}, which is away. If that node is gone for good, 'crux volume restore {Id} --lost --to NODE' brings back a snapshot. "
                    + "To start without the data, add --lost."
            ),
            [{ Path.Length: > 0 } present] when IsLost => throw new Failure(
                ExitCode.Refused,
                $"{Id} is not lost: {present.Node} has it. To delete its data, leave out --lost."
            ),
            [var one] => one,
            _ => throw new Failure(
                ExitCode.Usage,
                $"{Id} is on {string.Join(" and ", named.Select(it => it.Node))}. Choose one with --node."
            ),
        };
        // Proctor binds any reported copy of a volume that has no binding.
        if (
            volume.State != VolumeStates.Orphaned
            && !UsesOrphan
            && copies.Find(it => it.State == VolumeStates.Orphaned) is { } orphan
        )
        {
            throw new Failure(
                ExitCode.Refused,
                $"{orphan.Node} has an orphaned copy of {Id}, which its instance would then use. To allow that, add --use-orphan. Otherwise delete the copy first: crux volume rm {Id} --node {orphan.Node}"
            );
        }
        return volume;
    }
}
