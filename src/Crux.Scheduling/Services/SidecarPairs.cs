using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Services;

/// <summary>
/// Pairs the instances of a sidecar with those of its main service. While a main instance is being replaced, an index has two.
/// Updates of the sidecar concern only the one that stays; the other keeps the sidecar that it has until it stops.
/// </summary>
public sealed class SidecarPairs
{
    private readonly IReadOnlyList<PlacedInstance> _main;
    private readonly Dictionary<(int Index, NodeId Node), string> _staying;
    private readonly Dictionary<string, ICollection<string>> _volumes;

    /// <param name="main">The instances of the main service, the newest first.</param>
    /// <param name="planned">Where that service's plan has its indexes.</param>
    public SidecarPairs(
        string service,
        IReadOnlyList<PlacedInstance> sidecars,
        IReadOnlyList<PlacedInstance> main,
        IEnumerable<Reservation> planned
    )
    {
        var places = planned.Select(it => (it.Index, it.Node)).ToHashSet();
        _main = main;
        _staying = main.Where(it => places.Contains(PlaceOf(it)))
            .DistinctBy(PlaceOf)
            .ToDictionary(PlaceOf, it => it.Assignment.Id);
        _volumes = main.DistinctBy(it => it.Assignment.Id)
            .ToDictionary(it => it.Assignment.Id, it => (ICollection<string>)it.Assignment.Volumes);
        // An instance of an earlier statement that had no such main service is replaced as in any update.
        var isPaired = sidecars.ToLookup(it =>
            it.Assignment.Beside.StartsWith($"{service}.", StringComparison.Ordinal)
        );
        Orphans = [.. isPaired[true].Where(it => !_volumes.ContainsKey(it.Assignment.Beside))];
        Reconciled = [.. sidecars.Except(isPaired[true].Where(it => it.Assignment.Beside != MainAt(it.Slot)))];
    }

    /// <summary>The sidecars that the plan and the rollout are about.</summary>
    public IReadOnlyList<PlacedInstance> Reconciled { get; }

    /// <summary>The sidecars whose main instance is no longer assigned.</summary>
    public IReadOnlyList<PlacedInstance> Orphans { get; }

    /// <summary>The id of the main instance that stays at a slot; null if there is none yet.</summary>
    public string? MainAt(Slot slot) => _staying.GetValueOrDefault((slot.Index, slot.Node));

    /// <summary>Whether a main instance has all volumes that a version of the sidecar mounts. One list may add a volume to both.</summary>
    public bool Suits(string main, ProgramSettings sidecar) =>
        sidecar.SharedVolumes.Count == 0
        || (
            _volumes.TryGetValue(main, out var names)
            && sidecar.SharedVolumes.All(volume => names.Contains(volume.Name))
        );

    /// <summary>The main instances that lack a sidecar, and that the reconciler gives none.</summary>
    /// <param name="isHeld">Whether a hold keeps the reconciler from starting any.</param>
    public IEnumerable<PlacedInstance> Alone(IEnumerable<PlacedInstance> sidecars, bool isHeld)
    {
        var paired = sidecars.Select(it => it.Assignment.Beside).ToHashSet();
        return _main.Where(it =>
            !paired.Contains(it.Assignment.Id)
            && it.Report is not null
            && (isHeld || MainAt(it.Slot) != it.Assignment.Id)
        );
    }

    private static (int, NodeId) PlaceOf(PlacedInstance instance) => (instance.Assignment.Index, instance.Node);
}
