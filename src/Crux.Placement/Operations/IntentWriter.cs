using System.Text;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Placement.Muster;
using Crux.Scheduling;
using Crux.Scheduling.Volumes;
using Crux.Store;
using Crux.Store.Manifests;
using Google.Protobuf;

namespace Crux.Placement.Operations;

/// <summary>Checks what an operator asks for, and writes it to group info. It needs the keepers, and no proctor.</summary>
internal sealed class IntentWriter(NodeContext node)
{
    /// <summary>How often a change is tried again when another operator changed a list at the same time.</summary>
    private const int MaxAttempts = 32;

    /// <summary>Layers that one change releases, and restart marks that it deletes. Further layers stay until 'crux files rm', and further marks until the next change.</summary>
    private const int MaxCleanups = 100;

    private readonly IGroupInfo _store = node.Get<IGroupInfo>();

    public async Task<IntentSnapshot> ReadAsync(CancellationToken cancellationToken) => IntentSnapshot.Of(await ListAsync(cancellationToken));

    public string? FindProblem(AppliedList list, IntentSnapshot intent) => Signatures.Of(node).With(intent.Hordes).CheckList(list);

    public Task<IntentReply> ApplyAsync(byte[] document, CancellationToken cancellationToken)
    {
        var list = new Document(document).List;
        return ChangeListAsync(list.Name, list, cancellationToken);
    }

    public async Task<IntentReply> UpdateAsync(byte[] raw, CancellationToken cancellationToken)
    {
        var (document, intent) = (new Document(raw), await ReadAsync(cancellationToken));
        if ((document.Update is null ? "it is malformed" : Signatures.Of(node).With(intent.Hordes).CheckArtifact(document)) is { } unsigned)
            throw PlacementFault.Refused($"The update is refused: {unsigned}. See 'crux operator list' for who may update services.");
        var service = Find(intent, ServiceNames.ApiOf(document.Update!.Artifact.Instance));
        if (service.With(document, intent.Manifests.GetValueOrDefault(service.Name)).Problem is { } problem)
            throw PlacementFault.Refused($"The update is refused: {problem}.");
        var warnings = await new HordeAdmission(node).AdmitAsync(service.Horde, [service.With(document, manifest: null)], intent, cancellationToken);
        var outcome = await _store.CommitAsync(new([new(IntentKeys.Lists + service.List, intent.Lists[service.List].Revision)], [new(IntentKeys.Updates + service.Name, raw)]), cancellationToken);
        if (!outcome.Succeeded)
            throw PlacementFault.Refused($"The list '{service.List}' was changed at the same time. Try again.");
        return new IntentReply
        {
            Changed = true,
            Revision = outcome.Revision,
            Warnings = { service.Statement.Instance is { } named && named.ToString() != document.Update.Artifact.Instance ? [$"The list '{service.List}' names {named}, so applying it again goes back to that."] : Array.Empty<string>(), warnings },
        };
    }

    public async Task<IntentReply> ControlAsync(ControlRequest request, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var intent = await ReadAsync(cancellationToken);
            var name = Find(intent, request.Service).Name;
            if (Find(intent, name).IsJob)
                throw PlacementFault.Refused($"{name} is a job, which has no rollout. To change what it runs, use 'crux update {name} --to INSTANCE'.");
            var stored = intent.Rollouts.GetValueOrDefault(name);
            var record = stored?.Record?.Clone() ?? throw PlacementFault.Refused($"Proctor has not started {name} yet. See 'crux ps'.");
            if (record.Control(request) is { } problem)
                throw PlacementFault.Refused(problem);
            var previous = record.IsBackwards ? new Catalog(intent, Signatures.Of(node)).Services[name].Previous : null;
            if (previous is not null && Signatures.Of(node).With(intent.Hordes).CheckService(previous) is { } unsigned)
                throw PlacementFault.Refused($"The earlier version can't be started, because {unsigned}. To go back, use 'crux update {name} --to {previous.Instance}'.");
            if (record.Equals(stored.Record))
                return new IntentReply { Revision = stored.Revision };
            var (unchanged, write) = (new InfoCondition(IntentKeys.Rollouts + name, stored.Revision), new InfoWrite(IntentKeys.Rollouts + name, record.ToByteArray()));
            // An update that is under way can always be undone, because its earlier version still runs.
            var needsAdmission = previous is { Horde.Length: > 0 } && !stored.Record.IsUnderWay;
            if ((needsAdmission ? await new HordeAdmission(node).TryAdmitRevertAsync(previous!, intent, cancellationToken) : []) is not { } warnings)
                continue;
            var outcome = await _store.CommitAsync(
                needsAdmission ? new([unchanged, new(IntentKeys.ListsLock, intent.ListsLock)], [write, new(IntentKeys.ListsLock, [])]) : new([unchanged], [write]), cancellationToken);
            if (outcome.Succeeded)
                return new IntentReply { Changed = true, Revision = outcome.Revision, Warnings = { warnings } };
        }
        throw PlacementFault.Refused("The update kept changing, so nothing was written. Try again.");
    }

    public async Task<IntentReply> ForceAsync(StateRequest request, CancellationToken cancellationToken)
    {
        var (reply, onlyMoves) = (new IntentReply(), request.Service.Length + request.List.Length == 0);
        var steered = new Catalog(await ReadAsync(cancellationToken), Signatures.Of(node)).Services.Values.SelectMany(it => it.Runnable.Append(it.Requested)).Where(it => it.Statement.Program.Envoy is not null);
        foreach (var name in steered.Where(it => onlyMoves || request.Service == it.Name || request.Service == it.Instance || request.List == it.List).Select(it => it.Name).Distinct())
            reply = await WriteAsync(IntentKeys.Forced + name, onlyMoves ? "moves"u8.ToArray() : [], cancellationToken);
        return reply;
    }

    public async Task<IntentReply> GetRevisionAsync(string name, CancellationToken cancellationToken)
    {
        var listing = await ListAsync(cancellationToken);
        var service = Find(IntentSnapshot.Of(listing), name);
        var published = await _store.ListAsync($"{IntentKeys.Muster}{(service.Horde.Length > 0 ? service.Horde : node.Facts.Group)}/{HordeNames.LocalOf(service.Name)}/", cancellationToken);
        return new IntentReply { Revision = listing.Entries.Concat(published.Entries).Max(entry => entry.Revision) };
    }

    /// <summary>The instances that run, may soon run, or are the way back.</summary>
    public async Task<List<InstanceUse>> ListUsesAsync(CancellationToken cancellationToken)
    {
        var services = new Catalog(await ReadAsync(cancellationToken), Signatures.Of(node)).Stored;
        return
        [
            .. services.Select(it => it.Effective).OfType<ListedService>().Concat(services.Where(it => it.HasRequest).Select(it => it.Requested))
                .Select(service => new InstanceUse(service.Instance, $"the list '{service.List}'")),
            .. services.Select(it => it.Previous).OfType<ListedService>().Select(service => new InstanceUse(service.Instance, $"'crux update revert {service.Name}'")),
        ];
    }

    public async Task<IntentReply> RunJobAsync(string name, CancellationToken cancellationToken) =>
        Find(await ReadAsync(cancellationToken), name) is { IsJob: true } job
            ? await WriteAsync(IntentKeys.JobRequests + job.Name, [], cancellationToken)
            : throw PlacementFault.Refused($"'{name}' is a service, not a job. 'crux jobs' lists the jobs.");

    // If the node still has the volume, proctor binds it again.
    public async Task<IntentReply> ReleaseVolumeAsync(string id, CancellationToken cancellationToken) =>
        new() { Changed = true, Revision = (await _store.CommitAsync(new([], [new(IntentKeys.Volumes + id, null), new(IntentKeys.RolloutsLock, [])]), cancellationToken)).Revision };

    public Task<IntentReply> DeleteAsync(string name, CancellationToken cancellationToken) => ChangeListAsync(name, null, cancellationToken);

    public async Task<IntentReply> RestartAsync(string name, CancellationToken cancellationToken)
    {
        var service = Find(await ReadAsync(cancellationToken), name);
        return await WriteAsync(IntentKeys.Restarts + service.Name, [], cancellationToken);
    }

    public async Task<IntentReply> DrainAsync(DrainRequest request, CancellationToken cancellationToken)
    {
        if (request.NodeId.Length != NodeId.SizeBytes)
            throw PlacementFault.Refused("The request names no node.");
        var id = NodeId.Read(request.NodeId.Span);
        var intent = await ReadAsync(cancellationToken);
        var reply = intent.Drains.ContainsKey(id) == request.Undo
            ? await WriteAsync(IntentKeys.Drains + id, request.Undo ? null : Encoding.UTF8.GetBytes(node.View.Current.Find(id)?.Name ?? request.NodeName), cancellationToken)
            : new IntentReply();
        if (!request.Undo && intent.Volumes.Where(it => VolumeBook.NodeOf(it.Value) == id).Select(it => it.Key).Order(StringComparer.Ordinal).ToList() is { Count: > 0 } volumes)
            reply.Warnings.Add($"These volumes stay on the node, so their instances can't move: {string.Join(", ", volumes)}. See 'crux volume ls'.");
        return reply;
    }

    public Task<IntentReply> RebalanceAsync(CancellationToken cancellationToken) => WriteAsync(IntentKeys.Rebalance, [], cancellationToken);

    private static ListedService Find(IntentSnapshot intent, string name) => intent.Services.FirstOrDefault(it => it.Name == name || it.Instance == name)
        ?? throw PlacementFault.Refused($"No list runs '{name}'. 'crux lists' shows what the lists run.");

    // After an update, a revert or a refusal, applying the same list again is a change.
    private static bool RunsAsListed(IntentSnapshot intent, AppliedList list) => list.Services.All(service =>
        intent.Updates.GetValueOrDefault(service.Name)?.Update?.List != list.Document?.Hash
        && intent.Rollouts.GetValueOrDefault(service.Name)?.Record is null or { Overruled: false, Refusal: "", Requested.Artifact: "" });

    private async Task<InfoListing> ListAsync(CancellationToken cancellationToken)
    {
        var (manifests, placement) = (await _store.ListAsync(ManifestKeys.Current, cancellationToken), await _store.ListAsync(IntentKeys.Prefix, cancellationToken));
        return placement with { Entries = [.. manifests.Entries, .. placement.Entries] };
    }

    private async Task<IntentReply> WriteAsync(string key, byte[]? value, CancellationToken cancellationToken) =>
        new() { Changed = true, Revision = (await _store.CommitAsync(new([], [new(key, value)]), cancellationToken)).Revision };

    private async Task<IntentReply> ChangeListAsync(string name, AppliedList? list, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var listing = await ListAsync(cancellationToken);
            var before = IntentSnapshot.Of(listing);
            var old = before.Lists.GetValueOrDefault(name);
            if (list is null && old is null)
                throw PlacementFault.Refused($"There is no list '{name}'. 'crux lists' shows them.");
            if (list is not null && FindProblem(list, before) is { } problem)
                throw PlacementFault.Refused($"The list is refused: {problem}. See 'crux {(list.Body.Horde.Length > 0 ? "horde " : "")}operator list' for who may apply lists.");
            if (list is not null && before.FindConflict(list) is { } conflict)
                throw PlacementFault.Refused(conflict);
            var after = list is null ? before with { Lists = before.Lists.Remove(name) } : before.With(list);
            if ((list is null ? [] : await new HordeAdmission(node).TryAdmitAsync(list, before, cancellationToken)) is not { } warnings)
                continue;
            warnings.AddRange(after.FindDanglingNames(HordeNames.HordeOf(name)));
            if (old is not null && old.Body.Equals(list?.Body) && FindProblem(old, before) is null && RunsAsListed(before, old))
                return new IntentReply { Revision = old.Revision, Warnings = { warnings } };

            var unchanged = new InfoCondition(IntentKeys.ListsLock, before.ListsLock);
            var removed = before.Restarts.Keys.Except(after.Services.Select(service => service.Name)).Select(service => new InfoWrite(IntentKeys.Restarts + service, null));
            removed = (old?.ReleaseImages(after.Services, node.Clock.Time.GetUtcNow()) ?? []).Concat(removed);
            var outcome = await _store.CommitAsync(new([unchanged], [new(IntentKeys.Lists + name, list?.Document?.Raw.ToArray()), new(IntentKeys.ListsLock, []), .. removed.Take(MaxCleanups)]), cancellationToken);
            if (outcome.Succeeded)
                return new IntentReply { Changed = true, Revision = outcome.Revision, Warnings = { warnings } };
        }
        throw PlacementFault.Refused("Other lists kept changing, so this one was not written. Try again.");
    }
}
