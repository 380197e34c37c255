using Crux.Contracts;
using Crux.Documents;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;

namespace Crux.Intent.History;

/// <summary>The revisions of one applied list, and what becomes of them when it is applied again.</summary>
/// <remarks>
/// Only an apply writes the history. Manifests and updates change between applies, and an earlier release wrote none.
/// So whatever runs now counts as a further revision if it is not the newest stored one, and the next apply stores it.
/// </remarks>
public sealed class HistoryBook
{
    public const uint Version = 1;

    /// <summary>So many revisions stay. Those of <c>crux scale</c> push out only each other.</summary>
    public const int KeptRevisions = 10;

    /// <summary>While the revisions of all lists take more than this, a list that is applied keeps only <see cref="KeptWhenFull"/>.</summary>
    public const int MaxBytes = 16 << 20;

    public const int KeptWhenFull = 2;

    private readonly IntentSnapshot _intent;
    private readonly AppliedList? _list;
    private readonly List<ServiceVersions> _services = [];
    private readonly List<ListRevision> _revisions;

    /// <param name="nameOf">The name of the operator who has a key.</param>
    public HistoryBook(IntentSnapshot intent, string name, Signatures signatures, Func<Id128, string> nameOf)
    {
        _intent = intent;
        _list = intent.Lists.GetValueOrDefault(name);
        _revisions = _list is null ? [] : [.. Read(intent, name)];
        if (_list is not { Document.Signed: not null })
            return;

        var resolver = new VersionResolver(intent, signatures);
        _services = [.. _list.Services.Select(resolver.VersionsOf)];
        var artifacts = _services
            .Where(it => it.Record is not { Overruled: true })
            .Select(it => it.Requested.Sources.Artifact);
        Present = new(intent, _list, [.. artifacts.OfType<Document>()]);
        IsPresentStored = _revisions.LastOrDefault()?.Contents == Present.Contents.Hash;
        if (!IsPresentStored)
            _revisions.Add(DescribePresent(nameOf));
        MarkFailure();
    }

    /// <summary>The oldest first. The last is <see cref="Present"/>.</summary>
    public IReadOnlyList<ListRevision> Revisions => _revisions;

    /// <summary>Null if the list is not applied.</summary>
    public RevisionDocuments? Present { get; }

    public bool IsPresentStored { get; }

    /// <summary>Whether the revisions of all lists exceed <see cref="MaxBytes"/>.</summary>
    public bool IsFull => _intent.Lists.Keys.SelectMany(name => Read(_intent, name)).Sum(it => it.Bytes) > MaxBytes;

    /// <summary>The stored revisions of a list; none if they can't be read.</summary>
    public static IReadOnlyList<ListRevision> Read(IntentSnapshot intent, string name) =>
        Parse(intent.Entries.GetValueOrDefault(IntentKeys.Histories + name)?.Value ?? default);

    public static IReadOnlyList<ListRevision> Parse(ReadOnlyMemory<byte> stored) =>
        ListHistory.Parser.TryParse(stored.Span) is { Version: Version } history ? history.Revisions : [];

    /// <summary>The stored revision that asks for this version of a service; 0 if a later manifest or update does.</summary>
    public static long NumberOf(IntentSnapshot intent, ListedService service)
    {
        var storedAt = intent.RevisionOf(IntentKeys.Histories + service.List);
        var isLater =
            service.Sources.Artifact is not null
            || intent.RevisionOf(IntentKeys.Lists + service.List) > storedAt
            || service.Sources.Manifests.Any(it => intent.RevisionOf(ManifestKeys.Current + it.App) > storedAt);
        return !isLater && Read(intent, service.List) is [.., var newest] ? newest.Number : 0;
    }

    /// <summary>The jobs that <see cref="ListRevision.FinishedJobs"/> is about.</summary>
    public static IEnumerable<ListedService> OnceJobsOf(IEnumerable<ListedService> services) =>
        services
            .Where(it => it is { IsJob: true, Statement.Schedule: null })
            .OrderBy(it => it.Name, StringComparer.Ordinal);

    /// <summary>Notes how the present revision stands as it is replaced, and returns the revisions.</summary>
    /// <param name="isDone">Whether a <c>once</c> job has succeeded.</param>
    public List<ListRevision> Close(Func<ListedService, bool> isDone)
    {
        var revisions = _revisions.ConvertAll(revision => revision.Clone());
        var finished = OnceJobsOf(_services.Select(it => it.Requested)).Select(isDone).ToList();
        foreach (var open in revisions.FindAll(revision => revision.ReplacedAt == 0))
        {
            var deploy = DeployOf(revisions, open);
            foreach (var revision in (ListRevision[])[open, deploy])
            {
                revision.ReplacedAt = _intent.Revision;
                revision.FinishedJobs.Clear();
                revision.FinishedJobs.AddRange(finished);
            }
            // If a later manifest or update has failed, the apply before it was good.
            if (open != revisions[^1])
                deploy.Failed = _services.Exists(it =>
                    it.Record is { Current.Cause: "apply" } and ({ Overruled: true } or { IsHalted: true })
                );
        }
        return revisions;
    }

    /// <summary>The history after a change, which has become <paramref name="next"/>.</summary>
    /// <param name="closed">From <see cref="Close"/>.</param>
    public ListHistory Append(List<ListRevision> closed, ListChange change, ListRevision next)
    {
        // To try the same again is no new revision.
        var last = closed.LastOrDefault();
        var isRepeated =
            change is { Manifests.Count: 0, Scaled: "", TakesOver: false }
            && last?.Cause != RevisionCauses.Scale
            && Present?.Artifacts.Count == 0
            && _list!.Body.Equals(change.List!.Body);
        var added = isRepeated
            ? new ListRevision(last)
            {
                Contents = next.Contents,
                ReplacedAt = 0,
                Failed = false,
            }
            : new ListRevision(next) { Number = (last?.Number ?? 0) + 1 };
        added.FinishedJobs.Clear();
        added.Scaled.Clear();
        added.Scaled.AddRange(ListScaled(last, change, next.Cause));

        List<ListRevision> all = [.. closed.SkipLast(isRepeated ? 1 : 0), added];
        var count = IsFull ? KeptWhenFull : KeptRevisions;
        var kept = all.Where(it => it.Cause != RevisionCauses.Scale).TakeLast(count).Union(all.TakeLast(count));
        return new() { Version = Version, Revisions = { kept.OrderBy(revision => revision.Number) } };
    }

    // A scale changes only a count, so what fails or finishes after it belongs to the revision before.
    private static ListRevision DeployOf(List<ListRevision> revisions, ListRevision revision) =>
        revisions.FindLast(it => it.Number <= revision.Number && it.Cause != RevisionCauses.Scale) ?? revision;

    // Only an apply of a service gives it the count of its file again.
    private static IEnumerable<string> ListScaled(ListRevision? last, ListChange change, string cause) =>
        from service in change.List!.Services
        let name = HordeNames.LocalOf(service.Name)
        let keepsCount = cause == RevisionCauses.Rollback || !change.IsMeant(service.Name)
        where service.Name == change.Scaled || (keepsCount && last?.Scaled.Contains(name) == true)
        select name;

    private void MarkFailure()
    {
        var last = _revisions[^1];
        var deploy = DeployOf(_revisions, last);
        var isOfScale = _services.Where(HasFailed).ToLookup(IsRefusedCount);
        foreach (var scale in _revisions.Where(it => it.Number > deploy.Number))
            scale.Failed = scale == last && isOfScale.Contains(true);
        deploy.Failed = isOfScale.Contains(false);

        bool IsRefusedCount(ServiceVersions service) =>
            last != deploy
            && service.Record is { Overruled: false, Refusal.Length: > 0 }
            && last.Scaled.Contains(HordeNames.LocalOf(service.Name));
    }

    private bool HasFailed(ServiceVersions service) =>
        service.Listed.IsJob
            ? _intent.Jobs.GetValueOrDefault(service.Name) is { HasFailed: true }
            : service
                is { HasRequest: false, Record: { Overruled: true } or { IsHalted: true } or { Refusal.Length: > 0 } };

    // The document that was written last says who has made it.
    private ListRevision DescribePresent(Func<Id128, string> nameOf)
    {
        var changes = _services
            .SelectMany(LastChangesOf)
            .Prepend(
                (
                    _intent.RevisionOf(IntentKeys.Lists + _list!.Name),
                    RevisionCauses.Apply,
                    _list.Document!,
                    AppliedUnixMs()
                )
            );
        var (_, cause, document, unixMs) = changes.MaxBy(change => change.Item1);
        // Then the list is as it was stored, so a manifest was deleted or an update was reverted.
        var isUnknown =
            cause == RevisionCauses.Apply && _list.Revision == _intent.RevisionOf(IntentKeys.Histories + _list.Name);
        return new()
        {
            Number = (_revisions.LastOrDefault()?.Number ?? 0) + 1,
            UnixMs = isUnknown ? 0 : unixMs,
            Signer = isUnknown || document.Signed is null ? "" : nameOf(document.Signed.Signer),
            Cause = isUnknown ? RevisionCauses.Settings : cause,
            Contents = Present!.Contents.Hash,
            Scaled = { cause == RevisionCauses.Apply && !isUnknown ? [] : _revisions.LastOrDefault()?.Scaled ?? [] },
        };
    }

    private long AppliedUnixMs() =>
        _services
            .Select(it => it.Record?.Current is { Cause: "apply" } rollout ? rollout.StartedUnixMs : 0)
            .DefaultIfEmpty()
            .Max();

    private IEnumerable<(long Revision, string Cause, Document Document, long UnixMs)> LastChangesOf(
        ServiceVersions service
    )
    {
        if (_intent.Manifests.GetValueOrDefault(service.Name) is { Manifest: { } manifest } document)
            yield return (
                _intent.RevisionOf(ManifestKeys.Current + service.Name),
                RevisionCauses.Settings,
                document,
                manifest.ChangedUnixMs
            );
        if (service.Requested.Sources.Artifact is not { } artifact || service.Record is { Overruled: true })
            yield break;
        // A followed build has no key of its own here.
        var key = artifact.Published is null ? IntentKeys.Updates + service.Name : IntentKeys.Documents + artifact.Hash;
        yield return (
            _intent.RevisionOf(key),
            RevisionCauses.Update,
            artifact,
            service.Record?.Current.StartedUnixMs ?? 0
        );
    }
}
