using Crux.Contracts.Info;
using Crux.Intent.History;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Jobs;

namespace Crux.Scheduling.Changes;

/// <summary>The list of a preview, as an apply of all or some of its services, a scale or a rollback would store it.</summary>
internal sealed class TriedChange
{
    private readonly Catalog _present;
    private readonly PreviewRequest _request;
    private readonly List<Document> _manifests;

    /// <exception cref="RefusalException">The list could not be applied.</exception>
    public TriedChange(Situation situation, PreviewRequest request)
    {
        _present = situation.Catalog;
        _request = request;
        // A horde's operator must not try manifests on the services of others.
        _manifests =
        [
            .. request
                .ListManifests.Select(raw => new Document(raw.Memory))
                .Where(it => it.Manifest is { } manifest && HordeNames.HordeOf(manifest.App) == request.List.Horde),
        ];
        var catalog = _present.WithManifests(_manifests);
        List = AppliedList.Of(request.List);
        if (List.Problem is { } problem)
            throw new RefusalException($"The list can't be used: {problem}.");
        if (catalog.Intent.FindConflict(List) is { } conflict)
            throw new RefusalException(conflict);

        Services = [.. catalog.Intent.Bound(List).Select(FindRunning)];
        Catalog = catalog.WithJobs(ListJobWrites(catalog.Intent.With(List), situation.NowUnixMs));
    }

    public AppliedList List { get; }

    /// <summary>The versions of its services that would run.</summary>
    public IReadOnlyList<ListedService> Services { get; }

    /// <summary>With its manifests and what it does to its jobs, and without the list itself.</summary>
    public Catalog Catalog { get; }

    /// <summary>Adds why it would be refused, and why a finished job would run again.</summary>
    public void AddTo(PreviewReply reply)
    {
        var objections = ChangeRules
            .Check(Catalog.Intent, List, name => _present.Services.GetValueOrDefault(name)?.Effective)
            .Where(it => it.Service.Length == 0 || IsMeant(it.Service));
        if (_request.RollbackTo > 0)
            objections = objections.Concat(
                RollbackRules.Check(_present.Intent, List, _manifests, _present.Services.GetValueOrDefault)
            );
        reply.Objections.AddRange(
            objections.Select(it => new ListObjection
            {
                Service = it.Service,
                Text = it.Text,
                Flag = it.Flag,
            })
        );

        var intent = Catalog.Intent.With(List);
        reply.Warnings.AddRange(
            Services
                .Where(job => job.IsJob && RestoredData.Of(job, intent).IsDue)
                .Select(job => $"{job.Name} runs again, because its data was restored from before its last run.")
        );
    }

    private bool IsMeant(string service)
    {
        var name = HordeNames.LocalOf(service);
        return _request.Scaled.Length > 0
            ? name == _request.Scaled
            : _request.Only.Count == 0 || _request.Only.Contains(name);
    }

    // What was reverted or refused stays so, unless the command applies that service.
    private ListedService FindRunning(ListedService listed)
    {
        if (_present.Services.GetValueOrDefault(listed.Name) is not { Effective: { } running } present)
            return listed;
        if (!IsMeant(listed.Name))
            return present.Record is { Overruled: true } or { Refusal.Length: > 0 } ? running : listed;
        return _request.Scaled.Length > 0 ? Retries.FindScaledRevert(present, listed) ?? listed : listed;
    }

    private List<InfoWrite> ListJobWrites(IntentSnapshot intent, long nowUnixMs)
    {
        var target = HistoryBook.Read(intent, List.Name).FirstOrDefault(it => it.Number == _request.RollbackTo);
        var finished = target is null ? null : new FinishedJobs(intent, List, target);
        var applied = Services
            .Where(service => _request.Scaled.Length == 0 && IsMeant(service.Name))
            .ExceptBy(finished?.Jobs.Select(job => job.Name) ?? [], service => service.Name);
        return [.. finished?.ToWrites(nowUnixMs) ?? [], .. Retries.OfJobs(intent, applied)];
    }
}
