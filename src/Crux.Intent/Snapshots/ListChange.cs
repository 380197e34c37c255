using Crux.Contracts.Info;
using Crux.Intent.Lists;
using Crux.Khan.Model;
using Google.Protobuf;

namespace Crux.Intent.Snapshots;

/// <summary>Decides what applying or deleting a list writes to group info.</summary>
public sealed class ListChange
{
    /// <summary>Layers that one change releases, and restart marks that it deletes. Further layers stay until 'crux files rm'.</summary>
    private const int MaxCleanups = 100;

    private readonly IntentSnapshot _before;
    private readonly AppliedList? _old;

    private ListChange(IntentSnapshot before, string name, AppliedList? list)
    {
        _before = before;
        Name = name;
        _old = before.Lists.GetValueOrDefault(name);
        List = list;
        After = list is null ? before with { Lists = before.Lists.Remove(name) } : before.With(list);
    }

    public string Name { get; }

    /// <summary>Null for a deletion.</summary>
    public AppliedList? List { get; }

    /// <summary>The full name of the service whose count is all that changes; empty for an apply. See <see cref="Retries"/>.</summary>
    public string Scaled { get; set; } = "";

    /// <summary>The full names of the services that are applied; empty for all. Nothing that has failed in the others is tried again.</summary>
    public IReadOnlyCollection<string> Only { get; set; } = [];

    /// <summary>Whether it only gives the list and its manifests another signer. Nothing that has failed is tried again.</summary>
    public bool TakesOver { get; set; }

    /// <summary>The intent with the change.</summary>
    public IntentSnapshot After { get; }

    /// <summary>The new manifests that commit with the list.</summary>
    public IReadOnlyList<Document> Manifests { get; init; } = [];

    /// <summary>One for each service with a new statement or manifest, or the whole list if it has no table.</summary>
    public IEnumerable<Document> ChangedDocuments =>
        DocumentsOf(List)
            .Except(DocumentsOf(_old))
            .Union((List?.Services ?? []).Where(HasNewManifest).Select(service => service.Sources.List!));

    /// <summary>The services that the list no longer has.</summary>
    public IEnumerable<string> Dropped =>
        (_old?.Services ?? []).Select(it => it.Name).Except((List?.Services ?? []).Select(it => it.Name));

    private HashSet<string> ManifestApps => field ??= [.. Manifests.Select(it => it.Manifest!.App)];

    private IEnumerable<ListedService> Applied =>
        (List?.Services ?? []).Where(it => IsMeant(it.Name) && Scaled.Length == 0);

    private string OrderKey => $"{IntentKeys.StopOrders}list-{Name}";

    public static ListChange Delete(IntentSnapshot intent, string name) => new(intent, name, list: null);

    /// <param name="table">Null stores the list whole, with its one signature.</param>
    /// <param name="manifests">New manifests of its services. The caller adds their writes to the transaction.</param>
    public static ListChange Apply(
        IntentSnapshot intent,
        Document document,
        ServiceTable? table,
        IReadOnlyList<Document>? manifests = null
    )
    {
        var list = default(AppliedList);
        if (table is not null && document.Parse(ListBody.Parser) is { } body)
        {
            var old = intent.Lists.GetValueOrDefault(HordeNames.Qualify(body.Horde, body.Name));
            var kept = ServiceTables.KeepSignatures(document, table, old, service =>
                RunsAsListed(intent, old!, service)
            );
            list = ServiceTables.Split(document, kept, old);
        }
        list ??= document.List;
        return new(intent.WithManifests(manifests ?? []), list.Name, list) { Manifests = manifests ?? [] };
    }

    /// <summary>Whether the same list is stored, and applying it again would change nothing.</summary>
    public bool ChangesNothing(Signatures signatures) =>
        _old is not null
        && Manifests.Count == 0
        && !TakesOver
        && _old.Body.Equals(List?.Body)
        && signatures.CheckList(_old) is null
        && Applied.All(service => RunsAsListed(_before, _old, service.Name))
        && !Retries.OfJobs(_before, Applied).Any()
        && !List!.Services.Any(service => service.Name == Scaled && Retries.NeedsCount(_before, service));

    /// <summary>Whether the operator's command is about this service, by its full name.</summary>
    public bool IsMeant(string service) =>
        !TakesOver && (Scaled.Length > 0 ? service == Scaled : Only.Count == 0 || Only.Contains(service));

    /// <param name="allowsStop">Whether instances of the covered services may stop without a replacement.</param>
    public InfoTransaction ToTransaction(bool allowsStop, DateTimeOffset now)
    {
        List<InfoWrite> writes =
        [
            new(IntentKeys.Lists + Name, List?.Document?.Raw.ToArray()),
            new(IntentKeys.ListsLock, []),
        ];
        if (List?.Table is not null || _before.RevisionOf(IntentKeys.Tables + Name) > 0)
            writes.Add(new(IntentKeys.Tables + Name, List?.Table?.ToByteArray()));
        if (List is null && _before.RevisionOf(IntentKeys.Histories + Name) > 0)
            writes.Add(new(IntentKeys.Histories + Name, null));
        if (allowsStop)
            writes.Add(AllowStops());
        // An order that proctor has not finished was meant for the earlier list, and must not cover this one.
        else if (
            _before.StopOrders.GetValueOrDefault(OrderKey) is { } order
            && (order.Nodes.Count == 0 || List is null)
        )
            writes.Add(new(OrderKey, null));

        var marks = _before.Restarts.Keys.Except(After.Services.Select(service => service.Name));
        var cleanups = RecordsOfDropped()
            .Concat(_old?.ReleaseImages(After.Services, now) ?? [])
            .Concat(marks.Select(it => new InfoWrite(IntentKeys.Restarts + it, null)));
        var reverts = List is null ? new([], []) : Retries.KeepReverts(_before, List, IsMeant, Scaled);
        return new(
            [new(IntentKeys.ListsLock, _before.ListsLock), .. reverts.Conditions],
            [.. writes, .. reverts.Writes, .. Retries.OfJobs(_before, Applied), .. cleanups.Take(MaxCleanups)]
        );
    }

    /// <summary>The same with further writes, which take the place of its own to the same keys.</summary>
    public InfoTransaction ToTransaction(bool allowsStop, DateTimeOffset now, IReadOnlyList<InfoWrite> further)
    {
        var own = ToTransaction(allowsStop, now);
        // A job whose record is settled here must not also be asked to run.
        var settled = further
            .Select(write => IntentKeys.Split(write.Key))
            .Where(key => key.Folder == IntentKeys.Jobs)
            .Select(key => IntentKeys.JobRequests + key.Name);
        return own with
        {
            Writes = [.. further.UnionBy(own.Writes.ExceptBy(settled, write => write.Key), write => write.Key)],
        };
    }

    /// <summary>The services that <c>--allow-stop</c> covers: those that change, or all if none changes or is dropped.</summary>
    public List<string> ListCovered()
    {
        var services = (List?.Services ?? []).Where(service => Only.Count == 0 || IsMeant(service.Name)).ToList();
        var documents = ChangedDocuments.ToHashSet();
        var earlier = (_old?.Services ?? []).ToDictionary(service => service.Name);
        var changed = services
            .Where(service =>
                documents.Contains(service.Sources.List!) && MayDiffer(service, earlier.GetValueOrDefault(service.Name))
            )
            .ToList();
        var coversAll = changed.Count == 0 && !Dropped.Any();
        return [.. (coversAll ? services : changed).Select(service => service.Name)];
    }

    /// <summary>The write that lets proctor stop the covered services' instances that are out of place.</summary>
    public InfoWrite AllowStops() =>
        new(OrderKey, new StopOrder { Version = StopOrderRules.Version, Services = { ListCovered() } }.ToByteArray());

    private List<InfoWrite> RecordsOfDropped()
    {
        var names = Dropped.ToHashSet();
        var dropped = (_old?.Services ?? []).Where(service => names.Contains(service.Name)).ToList();
        var images = dropped
            .Where(service =>
                service.Statement.Program is { HasStorage: true, Image: [not ('.' or '/'), ..] }
                || ChangeRules.FindOlderImage(_before, service.Name) is not null
            )
            .Select(service => new InfoWrite(IntentKeys.LastImages + service.Name, LastImageOf(service).ToByteArray()));

        // As after 'docker compose down', such a job runs again when its list returns. The lock fails a late write of proctor.
        var jobs = dropped
            .Where(service => service.Statement is { Schedule: null, Program.RerunsOnChange: true })
            .Select(job => new InfoWrite(IntentKeys.Jobs + job.Name, null))
            .ToList();
        return jobs.Count == 0 ? [.. images] : [new(IntentKeys.RolloutsLock, []), .. jobs, .. images];
    }

    private LastImage LastImageOf(ListedService service) =>
        new()
        {
            Version = 1,
            Image = service.Statement.Program.Image ?? "",
            Checksum = service.Artifact.Checksum,
            OlderChecksum = ChangeRules.FindOlderImage(_before, service.Name) ?? "",
        };

    // In a list without a table, all services share one document. A named set may have changed outside the statement.
    private bool MayDiffer(ListedService service, ListedService? old) =>
        old is null
        || HasNewManifest(service)
        || old.Digest != service.Digest
        || !old.Lines.SequenceEqual(service.Lines)
        || service.Statement.Sets().OfType<NodeSet.Named>().Any()
        || !RunsAsListed(_before, _old!, service.Name);

    private bool HasNewManifest(ListedService service) => ManifestApps.Contains(service.Name);

    private static IEnumerable<Document> DocumentsOf(AppliedList? list) =>
        (list?.Services ?? []).Select(service => service.Sources.List!);

    // After an update, a revert or a refusal, applying the same statement again is a change.
    private static bool RunsAsListed(IntentSnapshot intent, AppliedList list, string name)
    {
        if (
            intent.Updates.GetValueOrDefault(name)?.Update is { } update
            && (
                update.List == list.Document?.Hash
                || list.Services.Any(it => it.Name == name && it.Sources.List?.Hash == update.List)
            )
        )
        {
            return false;
        }
        return intent.Rollouts.GetValueOrDefault(name)?.Record
            is null
                or { Overruled: false, Refusal: "", Requested.Artifact: "" };
    }
}
