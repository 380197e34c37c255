using System.Text;
using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Places;
using Crux.Scheduling.Replication;
using Crux.Scheduling.Volumes;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Placement.Operations;

/// <summary>Checks what an operator asks for, and writes it to group info. It needs the keepers, and no proctor.</summary>
internal sealed class IntentWriter(NodeContext node, IGroupInfo info, ProctorQueries queries, IntentReader reader)
{
    /// <summary>How often a change is tried again when another operator changed a list at the same time.</summary>
    private const int MaxAttempts = 32;

    public async Task<IntentReply> UpdateAsync(byte[] raw, CancellationToken cancellationToken)
    {
        var (document, intent) = (new Document(raw), await reader.ReadAsync(cancellationToken));
        if (
            (
                document.Update is null
                    ? "it is malformed"
                    : Signatures.Of(node).With(intent.Hordes).CheckArtifact(document)
            ) is
            { } unsigned
        )
            throw CallFault.Refused(
                $"The update is refused: {unsigned}. See 'crux operator list' for who may update services."
            );
        var listed = Find(intent, ServiceNames.ApiOf(document.Update!.Artifact.Instance));
        var service = new VersionResolver(intent, Signatures.Of(node)).TiedTo(listed, document.Update);
        if (service.WithPresent(document, intent.Manifests).Problem is { } problem)
            throw CallFault.Refused($"The update is refused: {problem}.");
        if (StorageRules.CheckImageVolumes(service.With(document, manifest: null)) is { } objection)
            throw CallFault.Refused($"The update is refused. {objection.Text}");

        var warnings = await new HordeAdmission(node, info, queries).AdmitAsync(
            service.Horde,
            [service.With(document, manifest: null)],
            intent,
            cancellationToken
        );
        var outcome = await info.CommitAsync(
            new(
                [new(IntentKeys.Lists + service.List, intent.Lists[service.List].Revision)],
                [new(IntentKeys.Updates + service.Name, raw)]
            ),
            cancellationToken
        );
        if (!outcome.Succeeded)
            throw CallFault.Refused($"The list '{service.List}' was changed at the same time. Try again.");
        return new IntentReply
        {
            Changed = true,
            Revision = outcome.Revision,
            Warnings =
            {
                service.Statement.Instance is { } named && named.ToString() != document.Update.Artifact.Instance
                    ? [$"The list '{service.List}' names {named}, so applying it again goes back to that."]
                    : Array.Empty<string>(),
                warnings,
            },
        };
    }

    public async Task<IntentReply> ControlAsync(ControlRequest request, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var intent = await reader.ReadAsync(cancellationToken);
            var name = Find(intent, request.Service).Name;
            if (Find(intent, name).IsJob)
                throw CallFault.Refused(
                    $"{name} is a job, which has no rollout. To change what it runs, use 'crux update {name} --to VERSION'."
                );
            var stored = intent.Rollouts.GetValueOrDefault(name);
            var record = stored?.Record?.Clone()
                ?? throw CallFault.Refused($"The scheduler has not started {name} yet. See 'crux ps'.");
            // A further attempt must not promote the next wave, which proctor or another operator has just begun.
            if (request.IfState.Length == 0)
                request.IfState = record.StateId;
            if (record.Control(request) is { } problem)
                throw CallFault.Refused(problem);
            if (request is { Action: "revert", OlderImage: false })
                DemandNoOlderImage(intent, name);
            var previous = record.IsBackwards ? new Catalog(intent, Signatures.Of(node)).Services[name].Previous : null;
            if (previous is not null && Signatures.Of(node).With(intent.Hordes).CheckService(previous) is { } unsigned)
                throw CallFault.Refused(
                    $"The earlier version can't be started, because {unsigned}. To go back, use 'crux update {name} --to {previous.Instance}'."
                );
            if (record.Equals(stored.Record))
                return new IntentReply { Revision = stored.Revision };
            var (unchanged, write) = (
                new InfoCondition(IntentKeys.Rollouts + name, stored.Revision),
                new InfoWrite(IntentKeys.Rollouts + name, record.ToByteArray())
            );
            // An update that is under way can always be undone, because its earlier version still runs.
            var needsAdmission = previous is { Horde.Length: > 0 } && !stored.Record.IsUnderWay;
            if (
                (
                    needsAdmission
                        ? await new HordeAdmission(node, info, queries).TryAdmitRevertAsync(
                            previous!,
                            intent,
                            cancellationToken
                        )
                        : []
                )
                is not { } warnings
            )
                continue;
            var outcome = await info.CommitAsync(
                needsAdmission
                    ? new(
                        [unchanged, new(IntentKeys.ListsLock, intent.ListsLock)],
                        [write, new(IntentKeys.ListsLock, [])]
                    )
                    : new([unchanged], [write]),
                cancellationToken
            );
            if (outcome.Succeeded)
                return new IntentReply
                {
                    Changed = true,
                    Revision = outcome.Revision,
                    Warnings = { warnings },
                };
        }
        throw CallFault.Refused("The update kept changing, so nothing was written. Try again.");
    }

    public async Task<IntentReply> ForceAsync(StateRequest request, CancellationToken cancellationToken)
    {
        var (reply, onlyMoves) = (new IntentReply(), request.Service.Length + request.List.Length == 0);
        var steered = new Catalog(await reader.ReadAsync(cancellationToken), Signatures.Of(node))
            .Services.Values.SelectMany(it => it.Runnable.Append(it.Requested))
            .Where(it => it.Statement.Program.Envoy is not null);
        foreach (
            var name in steered
                .Where(it =>
                    onlyMoves || request.Service == it.Name || request.Service == it.Instance || request.List == it.List
                )
                .Select(it => it.Name)
                .Distinct()
        )
            reply = await WriteAsync(IntentKeys.Forced + name, onlyMoves ? "moves"u8.ToArray() : [], cancellationToken);
        return reply;
    }

    public async Task<IntentReply> GetRevisionAsync(string name, CancellationToken cancellationToken)
    {
        var intent = await reader.ReadAsync(cancellationToken);
        var service = Find(intent, name);
        var published = await info.ListAsync(
            $"{IntentKeys.Muster}{(service.Horde.Length > 0 ? service.Horde : node.Facts.Group)}/{HordeNames.LocalOf(service.Name)}/",
            cancellationToken
        );
        return new IntentReply
        {
            Revision = intent.Entries.Values.Concat(published.Entries).Max(entry => entry.Revision),
        };
    }

    public async Task<IntentReply> RunJobAsync(string name, CancellationToken cancellationToken) =>
        Find(await reader.ReadAsync(cancellationToken), name) is { IsJob: true } job
            ? await WriteAsync(IntentKeys.JobRequests + job.Name, [], cancellationToken)
            : throw CallFault.Refused($"'{name}' is a service, not a job. 'crux jobs' lists the jobs.");

    // If the node still has the volume, proctor binds it again. Without the last move's record, no old copy expires.
    public async Task<IntentReply> ReleaseVolumeAsync(string id, CancellationToken cancellationToken)
    {
        if ((await reader.ReadAsync(cancellationToken)).Mounts is var mounts && mounts.TryGetValue(id, out var mount))
        {
            // Other instances' bindings of the same files would lead this one back to that node.
            var alike = mounts.Where(it =>
                it.Value.NodeId == mount.NodeId && it.Value.Path == mount.Path && HordeOf(it.Key) == HordeOf(id)
            );
            var released = alike
                .Select(it => new InfoWrite(IntentKeys.Mounts + it.Key, null))
                .Append(new(IntentKeys.RolloutsLock, []));
            return new()
            {
                Changed = true,
                Revision = (await info.CommitAsync(new([], [.. released]), cancellationToken)).Revision,
            };
        }

        InfoWrite[] move = Contracts.Instances.VolumeId.TryParse(id, out var volume)
            ? [new(IntentKeys.Moves + volume.Owner, null)]
            : [];
        InfoWrite[] writes = [new(IntentKeys.Volumes + id, null), .. move, new(IntentKeys.RolloutsLock, [])];
        return new()
        {
            Changed = true,
            Revision = (await info.CommitAsync(new([], writes), cancellationToken)).Revision,
        };
    }

    public async Task<IntentReply> RestartAsync(string name, bool goesBack, CancellationToken cancellationToken)
    {
        var intent = await reader.ReadAsync(cancellationToken);
        var service = Find(intent, name);
        if (goesBack && PlaceRules.FindBackRefusal(service.Name, intent, IsAlive) is { } refusal)
            throw CallFault.Refused(refusal);
        var request = goesBack ? PlaceRules.BackRequest : [];
        var reply = await WriteAsync(IntentKeys.Restarts + service.Name, request, cancellationToken);
        if (intent.Rollouts.GetValueOrDefault(service.Name)?.Record?.OldManifestCause is { } cause)
        {
            reply.Warnings.Add(
                $"{service.Name} restarts with its earlier manifest and secrets, because their last change was {cause}. "
                    + $"To try the newest again, apply the list '{service.List}'. See 'crux update status {service.Name}'."
            );
        }
        return reply;

        bool IsAlive(NodeId id) => node.View.Current.Find(id) is { Status: MemberStatus.Alive };
    }

    public async Task<IntentReply> DrainAsync(DrainRequest request, CancellationToken cancellationToken)
    {
        if (request.NodeId.Length != NodeId.SizeBytes)
            throw CallFault.Refused("The request names no node.");
        var id = NodeId.Read(request.NodeId.Span);
        var intent = await reader.ReadAsync(cancellationToken);
        var reply =
            intent.Drains.ContainsKey(id) == request.Undo
                ? await WriteAsync(
                    IntentKeys.Drains + id,
                    request.Undo ? null : Encoding.UTF8.GetBytes(node.View.Current.Find(id)?.Name ?? request.NodeName),
                    cancellationToken
                )
                : new IntentReply();
        if (!request.Undo && VolumesOn(id, intent) is { Count: > 0 } volumes)
        {
            reply.Warnings.Add(
                $"These volumes stay on the node, so their instances can't move: {string.Join(", ", volumes)}. "
                    + "Those of a statement with 'on' stop, and the others keep running. To move those, add --move-volumes; a mount never moves."
            );
        }
        return reply;
    }

    public Task<IntentReply> RebalanceAsync(CancellationToken cancellationToken) =>
        WriteAsync(IntentKeys.Rebalance, [], cancellationToken);

    public async Task<IntentReply> AllowStopAsync(AllowStopRequest request, CancellationToken cancellationToken)
    {
        if (request.Services.Count == 0 || request.NodeIds.Any(id => id.Length != NodeId.SizeBytes))
            throw CallFault.Refused("The request names no service, or a node that can't be read.");
        var order = new StopOrder
        {
            Services = { request.Services },
            Nodes = { request.NodeIds.Select(id => NodeId.Read(id.Span).ToString()) },
            SurplusOnly = request.OnlyMoves,
        };
        // Named after its content, so that it replaces only the same order.
        var write = StopOrderRules.Write(new Document(order.ToByteArray()).Hash, order);
        return await WriteAsync(write.Key, write.Value, cancellationToken);
    }

    public async Task<IntentReply> ReleaseHoldAsync(ReleaseHoldRequest request, CancellationToken cancellationToken)
    {
        var intent = await reader.ReadAsync(cancellationToken);
        var jobs = request
            .DoneJobs.Distinct()
            .Select(name =>
                Find(intent, name) is { IsJob: true, Statement.Schedule: null } job
                    ? job.Name
                    : throw CallFault.Refused(
                        $"'{name}' is not a 'once' job, so nothing was released. 'crux jobs' lists the jobs."
                    )
            )
            .ToList();
        if (intent.NodeHold is null && intent.StoreHold is null)
            return new IntentReply();
        var now = node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var done = jobs.Distinct()
            .Select(job => new InfoWrite(
                IntentKeys.Jobs + job,
                JobCalendar.AsSucceeded(job, intent, now).ToByteArray()
            ));
        InfoWrite[] writes =
        [
            .. done,
            new(IntentKeys.NodeHold, null),
            new(IntentKeys.StoreHold, null),
            new(IntentKeys.RolloutsLock, []),
        ];
        return new IntentReply
        {
            Changed = true,
            Revision = (await info.CommitAsync(new([], writes), cancellationToken)).Revision,
        };
    }

    public async Task<IntentReply> ForgetNodeAsync(ForgetNodeRequest request, CancellationToken cancellationToken)
    {
        if (request.NodeId.Length != NodeId.SizeBytes)
            throw CallFault.Refused("The request names no node.");
        var id = NodeId.Read(request.NodeId.Span);
        var intent = await reader.ReadAsync(cancellationToken);
        var outcome = await info.CommitAsync(new([], [new(IntentKeys.Nodes + id, null)]), cancellationToken);
        var reply = new IntentReply { Changed = intent.Nodes.ContainsKey(id), Revision = outcome.Revision };
        if (VolumesOn(id, intent) is { Count: > 0 } volumes)
            reply.Warnings.Add(
                $"These volumes are still bound to the node, so their instances wait: {string.Join(", ", volumes)}. "
                    + VolumeAdvice.ForLost(volumes[0])
            );
        return reply;
    }

    private void DemandNoOlderImage(IntentSnapshot intent, string service)
    {
        var resolver = new VersionResolver(intent, Signatures.Of(node).With(intent.Hordes));
        if (resolver.VersionsOf(Find(intent, service)).RevertsToOlderImage)
            throw PlacementFault.WouldStop(Objection.FindRefusal([Objection.OfOlderImage(service)], flags: [])!);
    }

    private static string HordeOf(string volume) =>
        Contracts.Instances.VolumeId.TryParse(volume, out var id) ? HordeNames.HordeOf(id.Service) : "";

    // Those with two copies switch over.
    private static List<string> VolumesOn(NodeId id, IntentSnapshot intent) =>
        [
            .. intent
                .Volumes.Where(it =>
                    intent.Replicas.GetValueOrDefault(it.Key[..it.Key.LastIndexOf('.')]) is not { IsLive: true }
                )
                .Concat(intent.Mounts)
                .Where(it => VolumeBook.NodeOf(it.Value) == id)
                .Select(it => it.Key),
        ];

    private static ListedService Find(IntentSnapshot intent, string name) =>
        intent.Services.FirstOrDefault(it => it.Name == name || it.Instance == name)
        ?? throw CallFault.Refused($"No list runs '{name}'. 'crux lists' shows what the lists run.");

    private async Task<IntentReply> WriteAsync(string key, byte[]? value, CancellationToken cancellationToken) =>
        new()
        {
            Changed = true,
            Revision = (await info.CommitAsync(new([], [new(key, value)]), cancellationToken)).Revision,
        };
}
