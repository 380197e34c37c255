using Crux.Picket;
using Crux.Placement.Lists;

namespace Crux.Placement.Dean;

/// <summary>
/// A node's share of the lists. Proctor says only which service runs here; the program and its settings come from a list whose signature is checked here.
/// Immutable.
/// </summary>
/// <param name="Stored">The accepted assignments.</param>
/// <param name="Refused">The others of proctor's last share.</param>
internal sealed record DeanShare(StoredShare Stored, IReadOnlyList<(Assignment Assignment, string Reason)> Refused)
{
    public const uint Version = 1;

    /// <summary>The most instances on one node.</summary>
    public const int MaxInstances = 1_000;

    /// <summary>The share after <paramref name="offer"/>; null if the offer is older than this one.</summary>
    /// <param name="findProblem">Why a list must not run; null if an operator signed it.</param>
    public DeanShare? Take(Share offer, Func<AppliedList, string?> findProblem)
    {
        if ((offer.Epoch, offer.Generation).CompareTo((Stored.Epoch, Stored.Generation)) < 0)
            return null;
        var known = Stored.Assignments.ToDictionary(it => it.Spec.Id);
        var offered = offer.Lists.Select(raw => AppliedList.Read(raw.Memory)).Select(list => (List: list, Problem: findProblem(list))).ToList();
        var stored = new StoredShare { Version = Version, Epoch = offer.Epoch, Generation = offer.Generation };
        var refused = new List<(Assignment, string)>();
        var assignments = offer.Assignments.DistinctBy(assignment => assignment.Id).ToList();
        stored.Assignments.AddRange(assignments.Select(assignment => known.GetValueOrDefault(assignment.Id)).OfType<StoredAssignment>());
        foreach (var assignment in assignments.Where(assignment => !known.ContainsKey(assignment.Id)))
        {
            var (spec, reason) = stored.Assignments.Count < MaxInstances ? Resolve(assignment, offered) : (null, $"A node runs at most {MaxInstances} instances.");
            if (spec is null)
                refused.Add((assignment, reason));
            else
                stored.Assignments.Add(new StoredAssignment { Assignment = assignment, Spec = spec });
        }
        return new DeanShare(stored, refused);
    }

    /// <summary>This share with the assignments refused that <paramref name="before"/> lacks.</summary>
    public DeanShare RefuseNew(DeanShare before, string reason)
    {
        var known = before.Stored.Assignments.Select(it => it.Spec.Id).ToHashSet();
        var isKnown = Stored.Assignments.ToLookup(it => known.Contains(it.Spec.Id));
        return new DeanShare(
            new StoredShare { Version = Version, Epoch = Stored.Epoch, Generation = Stored.Generation, Assignments = { isKnown[true] } },
            [.. Refused, .. isKnown[false].Select(it => (it.Assignment, reason))]);
    }

    private static (InstanceSpec? Spec, string Reason) Resolve(Assignment assignment, List<(AppliedList List, string? Problem)> offered)
    {
        foreach (var (list, problem) in offered)
        {
            var service = list.Services.FirstOrDefault(it => it.Name == assignment.Service && it.Digest == assignment.Digest);
            if (problem is not null && (service is not null || list.Name == assignment.List))
                return (null, $"The list '{list.Name}' is refused: {problem}. An operator must apply it again.");
            if (service is not null && assignment.Index >= 0)
                return (service.SpecFor(assignment.Id, assignment.Index), "");
        }
        return (null, "No signed list describes this instance.");
    }
}
