using Crux.Contracts.Instances;
using Crux.Intent.Hordes;
using Crux.Intent.Lists;

namespace Crux.Scheduling.Dean;

/// <summary>
/// A node's share of the lists. Proctor says only which service runs here; the program and its settings come from a list whose signature is checked here.
/// Immutable.
/// </summary>
/// <param name="Stored">The accepted assignments.</param>
/// <param name="Refused">The others of proctor's last share.</param>
public sealed record DeanShare(StoredShare Stored, IReadOnlyList<(Assignment Assignment, string Reason)> Refused)
{
    public const uint Version = 1;

    /// <summary>The most instances on one node.</summary>
    public const int MaxInstances = Assignments.MaxPerNode;

    /// <summary>The share after <paramref name="offer"/>; null if the offer is older than this one.</summary>
    public DeanShare? Take(Share offer, Signatures signatures)
    {
        if ((offer.Epoch, offer.Generation).CompareTo((Stored.Epoch, Stored.Generation)) < 0)
            return null;
        signatures = signatures.With(HordeBook.Of(offer.Hordes));
        var known = Stored.Assignments.ToDictionary(it => it.Spec.Id);
        var offered = offer.Lists.Select(raw => new Document(raw.Memory).List).ToList();
        var networks = offer.Networks.Select(raw => new Document(raw.Memory)).ToList();
        var stored = new StoredShare
        {
            Version = Version,
            Epoch = offer.Epoch,
            Generation = offer.Generation,
            Duties = offer.Duties,
            StoreId = offer.StoreId,
        };
        var refused = new List<(Assignment, string)>();
        var assignments = offer.Assignments.DistinctBy(assignment => assignment.Id).ToList();
        stored.Assignments.AddRange(
            assignments.Select(assignment => known.GetValueOrDefault(assignment.Id)).OfType<StoredAssignment>()
        );
        stored.Manifests.Add(
            Stored
                .Manifests.Where(it => stored.Assignments.Any(kept => kept.Assignment.Digest == it.Key.Split('/')[0]))
                .ToDictionary()
        );
        TakeFiles(stored, offer, offered, networks, signatures);
        foreach (
            var alike in assignments
                .Where(assignment => !known.ContainsKey(assignment.Id))
                .GroupBy(assignment => (assignment.Service, assignment.Digest))
        )
        {
            var (service, reason) = Resolve(alike.First(), offered, networks, offer, signatures);
            foreach (var assignment in alike)
            {
                if (service is null || assignment.Index < 0 || stored.Assignments.Count >= MaxInstances)
                {
                    refused.Add(
                        (
                            assignment,
                            service is null ? reason : $"A node runs at most {MaxInstances} instances, numbered from 0."
                        )
                    );
                    continue;
                }
                stored.Assignments.Add(
                    new StoredAssignment { Assignment = assignment, Spec = SpecOf(service, assignment) }
                );
                if (stored.Assignments[^1].Spec.Secrets.Count > 0)
                    KeepManifests(stored, service);
            }
        }
        return new DeanShare(stored, refused);
    }

    /// <summary>This share with the assignments refused that <paramref name="before"/> lacks.</summary>
    public DeanShare RefuseNew(DeanShare before, string reason)
    {
        var known = before.Stored.Assignments.Select(it => it.Spec.Id).ToHashSet();
        var isKnown = Stored.Assignments.ToLookup(it => known.Contains(it.Spec.Id));
        var kept = Stored.Clone();
        kept.Assignments.Clear();
        kept.Assignments.AddRange(isKnown[true]);
        return new DeanShare(kept, [.. Refused, .. isKnown[false].Select(it => (it.Assignment, reason))]);
    }

    /// <summary>The key in <see cref="StoredShare.Manifests"/> of the manifest that has an assignment's secrets of one owner.</summary>
    public static string ManifestKeyOf(Assignment assignment, string owner) =>
        owner == assignment.Service ? assignment.Digest : $"{assignment.Digest}/{owner}";

    // The launcher checks that the main instance belongs to the service that the signed statement names.
    private static InstanceSpec SpecOf(ListedService service, Assignment assignment)
    {
        var spec = service.SpecFor(assignment.Id, assignment.Index);
        spec.Beside?.Id = assignment.Beside;
        spec.WasUp = assignment.WasUp;
        spec.Continues = assignment.Continues;
        spec.NewPaths.AddRange(assignment.NewPaths);
        spec.ReplicatedOwners.AddRange(assignment.ReplicatedOwners);
        spec.WatchedStorage.AddRange(assignment.WatchedStorage);
        // The launcher refuses a volume without an owner, and one outside the instance's horde.
        foreach (var volume in spec.NamedVolumes.Where(volume => volume.Owner.Length == 0))
            volume.Owner = assignment
                .NamedIds.Where(id => id.Name == volume.Name)
                .Select(id => id.Owner)
                .FirstOrDefault("");
        return spec;
    }

    private static void KeepManifests(StoredShare stored, ListedService service)
    {
        stored.Manifests[service.Digest] = Document.BytesOf(service.Sources.Manifest);
        foreach (var document in service.Sources.Shared)
            stored.Manifests[$"{service.Digest}/{document.Manifest!.App}"] = Document.BytesOf(document);
    }

    // Files that can't be verified stay as they are.
    private static void TakeFiles(
        StoredShare stored,
        Share offer,
        List<AppliedList> offered,
        List<Document> networks,
        Signatures signatures
    )
    {
        foreach (
            var (place, old) in stored
                .Assignments.Index()
                .Where(it => !IsWanted(offer, it.Item.Assignment, it.Item.Spec.FilesDigest))
                .ToList()
        )
        {
            if (Resolve(old.Assignment, offered, networks, offer, signatures).Service is not { } service)
                continue;
            stored.Assignments[place] = new StoredAssignment
            {
                Assignment = old.Assignment,
                Spec = SpecOf(service, old.Assignment),
            };
            KeepManifests(stored, service);
        }
    }

    private static bool IsWanted(Share offer, Assignment assignment, string filesDigest) =>
        (offer.Duties?.FilesDigests.GetValueOrDefault(assignment.Digest) ?? filesDigest) == filesDigest;

    private static (ListedService? Service, string Reason) Resolve(
        Assignment assignment,
        List<AppliedList> offered,
        List<Document> networks,
        Share offer,
        Signatures signatures
    )
    {
        // A share repeats the documents of all that the node has yet to report, so only those that are used are verified.
        var matches =
            from list in offered
            from alone in list.Services
            where alone.Name == assignment.Service
            from listed in networks.Select(alone.Joined).Where(it => it.Sources.Networks is not null).Append(alone)
            from version in offer
                .Supplements.Where(more => more.Service == listed.Name)
                .Select(more =>
                    listed.With(Document.Of(more.Artifact), Document.Of(more.Manifest), more.Shared.Select(Document.Of))
                )
                .Prepend(listed)
            where
                version.Problem is null
                && version.Digest == assignment.Digest
                && IsWanted(offer, assignment, version.FilesDigest)
            select (Service: (ListedService?)version, Problem: signatures.CheckList(list));
        var (service, problem) = matches.OrderBy(it => it.Problem is not null).FirstOrDefault();
        if (service is null && offered.Find(list => list.Name == assignment.List) is { } named)
            problem = signatures.CheckList(named);
        if (problem is not null)
            return (null, $"The list '{assignment.List}' is refused: {problem}. An operator must apply it again.");
        if (service is not null && signatures.CheckService(service) is { } unsigned)
            return (null, $"All {unsigned}.");
        if (service is { Horde.Length: > 0 } && !signatures.Hordes.Book.Map.Contains(service.Horde, signatures.Self))
            return (null, $"This node is not in the horde '{service.Horde}'.");
        return (service, "No signed list describes this instance.");
    }
}
