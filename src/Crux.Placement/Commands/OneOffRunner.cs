using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Launcher.Protocol;
using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Picket;
using Crux.Plumbing;
using Crux.Scheduling.Envoys;
using Crux.Store;
using Crux.Store.Manifests;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Placement.Commands;

/// <summary>Runs one-off commands on this node. As for any instance, the spec comes from a list whose signature the node checks.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class OneOffRunner(
    NodeContext node,
    IGroupInfo info,
    IPicket picket,
    IPastiche pastiche,
    ManifestSystem manifests,
    Func<GroupSnapshot, Member?> leaderOf
)
{
    private const int SuffixLength = 8;

    private static readonly TimeSpan StepPeriod = TimeSpan.FromSeconds(1);

    /// <summary>Asks the leader where a command should run.</summary>
    public Task<OneOffPlace> PlaceAsync(OneOffQuery query, CancellationToken cancellationToken) =>
        AskLeaderAsync(leader => leader.PlaceAsync(query, cancellationToken: cancellationToken));

    /// <param name="document">The signed command, which the caller has verified.</param>
    /// <exception cref="InstanceRefusedException">This node can't run it.</exception>
    public async IAsyncEnumerable<ExecOutput> RunAsync(
        NodeCommand command,
        ByteString document,
        IAsyncEnumerable<TerminalInput> input,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var intent = IntentSnapshot.Of(await IntentListing.ReadAsync(info, cancellationToken));
        var catalog = new Catalog(intent, Signatures.Of(node));
        var service = FindService(catalog, command.OneOff.Service);
        var suffix = RandomNumberGenerator.GetHexString(SuffixLength, lowercase: true);
        var spec = OneOffSpec.Of(service, command.OneOff.Index, command.User, suffix);
        OneOffSpec.SetOwners(spec, catalog.StorageOf(service.List).IdsOf(service.Statement));
        await JoinMainAsync(spec, cancellationToken);
        DemandVolumes(spec);
        spec = await RevealAsync(spec, service, catalog, document, cancellationToken);

        var call = new ExecCall
        {
            Id = spec.Id,
            OneOff = true,
            Command = { command.Arguments },
            AfterEntrypoint = OneOffSpec.HasEntrypoint(service) && !command.WithoutEntrypoint,
            Terminal = command.Terminal,
        };
        var step = "Fetching its files";
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await using var outputs = picket.ExecAsync(call, input, StartAsync, end.Token).GetAsyncEnumerator(end.Token);
        var first = outputs.MoveNextAsync().AsTask();
        try
        {
            while (await Task.WhenAny(first, Task.Delay(StepPeriod, node.Clock.Time, CancellationToken.None)) != first)
                yield return new() { Step = $"{step} on {node.Facts.Name}" };
        }
        finally
        {
            // An enumerator can't be disposed while it moves.
            if (!first.IsCompleted)
                await end.CancelAsync();
            await ((Task)first).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        for (var hasNext = await first; hasNext; hasNext = await outputs.MoveNextAsync())
            yield return outputs.Current;

        async Task StartAsync(CancellationToken token)
        {
            List<string> paths = [];
            foreach (var sum in ListedService.ChecksumsOf(spec))
                paths.Add(await pastiche.FetchAsync(Checksum.Parse(sum), token));
            step = "Starting the instance";
            await picket.StartAsync(spec, paths, token);
        }
    }

    private ListedService FindService(Catalog catalog, string name)
    {
        if (catalog.Services.GetValueOrDefault(name)?.Effective is not { } service)
            throw new InstanceRefusedException($"No applied list runs '{name}'. See 'crux lists'.");
        if ((service.Problem ?? catalog.Signatures.CheckService(service)) is { } problem)
            throw new InstanceRefusedException($"It can't be started: {problem}.");
        return service.Horde.Length == 0 || catalog.Intent.Hordes.Map.Contains(service.Horde, node.Facts.Id)
            ? service
            : throw new InstanceRefusedException($"This node is not in the horde '{service.Horde}'.");
    }

    private async Task JoinMainAsync(InstanceSpec spec, CancellationToken cancellationToken)
    {
        if (spec.Beside is not { } beside)
            return;
        var statuses = await picket.WatchAsync(cancellationToken).FirstAsync(cancellationToken);
        var main = statuses.FirstOrDefault(it =>
            (ServiceNames.ApiOf(it.Instance), it.Index) == (beside.Service, spec.Index)
            && it.Phase is not (InstancePhase.Stopping or InstancePhase.Stopped)
        );
        beside.Id = main?.Id
            ?? throw new InstanceRefusedException(
                $"It is a sidecar, and {beside.Service}.{spec.Index} is not running. Start that first."
            );
    }

    // Only proctor decides where a volume is. One that this command created might never be used again.
    private void DemandVolumes(InstanceSpec spec)
    {
        var present = picket.Volumes.Select(volume => volume.Id).ToHashSet();
        var ids = spec.AllVolumes.Select(volume => spec.IdOf(volume).ToString());
        if (ids.FirstOrDefault(id => !present.Contains(id)) is { } missing)
            throw new InstanceRefusedException(
                $"{node.Facts.Name} has no volume {missing}. A volume is created when its service first starts: see 'crux volume ls'."
            );
    }

    private async Task<InstanceSpec> RevealAsync(
        InstanceSpec spec,
        ListedService service,
        Catalog catalog,
        ByteString document,
        CancellationToken cancellationToken
    )
    {
        spec = EnvoyValues.Bind(spec, key =>
            catalog.Intent.Envoys.GetValueOrDefault(service.Name)?.Values.GetValueOrDefault(key)
        );
        if (spec.Secrets.Count == 0)
            return spec;
        await AskLeaderAsync(leader =>
            leader.AllowSecretsAsync(new() { Document = document }, cancellationToken: cancellationToken)
        );
        try
        {
            var secrets = await InstanceSecrets.ReadAsync(
                manifests,
                spec,
                service.Name,
                owner => service.Sources.Manifests.FirstOrDefault(manifest => manifest.App == owner),
                cancellationToken
            );
            return SpecMapper.Reveal(spec, secrets);
        }
        catch (SecretException problem)
        {
            throw new InstanceRefusedException(problem.Message);
        }
    }

    private async Task<T> AskLeaderAsync<T>(Func<OneOffPeers.OneOffPeersClient, AsyncUnaryCall<T>> ask)
    {
        const string Away =
            "A one-off command needs the scheduler, which runs on the flock's leader. See 'crux leader'.";
        try
        {
            var leader = leaderOf(node.View.Current) ?? throw CallFault.Refused(Away);
            return await ask(new(node.Peers.Connect(leader)));
        }
        catch (Exception problem) when (CallFault.IsOfNetwork(problem))
        {
            throw CallFault.Refused(
                problem is RpcException { StatusCode: StatusCode.FailedPrecondition } refused
                    ? refused.Status.Detail
                    : Away
            );
        }
    }
}
