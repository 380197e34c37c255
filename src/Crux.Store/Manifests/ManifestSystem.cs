using Crux.Documents;
using Crux.Node.Systems;
using Crux.Services.Operator;
using Crux.Store.Secrets;
using Crux.Store.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Store.Manifests;

/// <summary>Manifests and secrets on one node. It needs group info.</summary>
public sealed class ManifestSystem : INodeSystem
{
    /// <summary>Wires the parts.</summary>
    public ManifestSystem(NodeContext context, IGroupInfo info)
    {
        var peers = new ManifestPeers(context);
        Holder = new KeyHolderDriver(context, info, peers);
        Delivery = new SecretDelivery(context, info, peers, Holder);
        Comparison = new SecretComparison(context, info, peers, Holder);
        Store = new ManifestStore(context, info, Holder);
        Sweep = new ManifestSweep(Store, info);
        Mirror = new ManifestMirror(info, context.Clock);
        Readers = new SettingsReaders(context, peers);
    }

    /// <summary>Whether an application is placed on a node, which then gets its secrets. Called on the flock's leader, from any thread.</summary>
    /// <remarks>By default nothing is placed.</remarks>
    public Func<NodeId, string, bool> RunsApplication
    {
        get => Delivery.RunsApplication;
        set => Delivery.RunsApplication = value;
    }

    /// <summary>Whether a node gets one secret, by application and reference, although that is not placed there.</summary>
    /// <remarks>Called as <see cref="RunsApplication"/> is.</remarks>
    public Func<NodeId, string, string, bool> LendsSecret
    {
        get => Delivery.LendsSecret;
        set => Delivery.LendsSecret = value;
    }

    /// <summary>Which services read an application's secrets. Their permission is withdrawn only by force. Called on any node.</summary>
    public Func<string, CancellationToken, Task<IEnumerable<string>>> FindReaders
    {
        get => Store.FindReaders;
        set => Store.FindReaders = value;
    }

    /// <summary>What envoys have set for the applications on this node. It overrides their manifests. One thread at a time may set it.</summary>
    public IReadOnlyList<(string App, string Key, string Value)> EnvoyValues
    {
        get;
        set
        {
            if (value.SequenceEqual(field))
                return;
            field = value;
            Mirror.Changed.Raise();
        }
    } = [];

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> OperatorServices => [ManifestAdmin.Descriptor];

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> ProcessServices => [Protos.Apps.Settings.Descriptor];

    /// <inheritdoc/>
    public IEnumerable<string> Warnings => Holder.Problem is { } problem ? [problem] : [];

    internal KeyHolderDriver Holder { get; }

    internal SecretDelivery Delivery { get; }

    internal SecretComparison Comparison { get; }

    internal ManifestStore Store { get; }

    internal ManifestMirror Mirror { get; }

    internal SettingsReaders Readers { get; }

    private ManifestSweep Sweep { get; }

    /// <summary>Deletes the secrets of these applications that nothing needs any more. It never throws for a fault of the store.</summary>
    /// <param name="findUnlisted">Those of them whose shipped files stay only for a revision of a list.</param>
    public Task TidyAsync(IReadOnlyCollection<string> apps, Func<CancellationToken, Task<UnlistedApps>> findUnlisted) =>
        Sweep.RunAsync(apps, findUnlisted, CancellationToken.None);

    /// <summary>Names secrets, by their references, that stay when their last version leaves the history. Call it in a system's constructor.</summary>
    /// <param name="references">Runs on any node. If it throws, the manifest is not changed.</param>
    public void KeepSecrets(Func<CancellationToken, Task<IEnumerable<string>>> references) =>
        Store.SecretUses.Add(references);

    /// <summary>Checks new manifests that are to be committed together with something else. It writes nothing.</summary>
    /// <exception cref="GroupInfoException">One of them is refused.</exception>
    public Task<ManifestBatch> CheckAsync(IReadOnlyList<ManifestChange> changes, CancellationToken cancellationToken) =>
        Store.CheckAsync(changes, cancellationToken);

    /// <summary>The texts of some secrets of a manifest whose signature the caller has checked.</summary>
    /// <remarks>It asks the leader once, unless this node has read them before.</remarks>
    /// <exception cref="SecretException">One of them does not exist or can't be read now.</exception>
    public Task<IReadOnlyDictionary<string, string>> ReadSecretsAsync(
        Manifest manifest,
        IEnumerable<string> names,
        CancellationToken cancellationToken
    ) => Delivery.ReadAsync(manifest, names, cancellationToken);

    /// <summary>The same for another service that is placed on this node. It asks the leader each time.</summary>
    /// <exception cref="SecretException">The present manifest does not allow it, or a secret can't be read now.</exception>
    public Task<IReadOnlyDictionary<string, string>> ReadSharedSecretsAsync(
        string reader,
        Manifest manifest,
        IEnumerable<string> names,
        CancellationToken cancellationToken
    ) => Delivery.ReadForAsync(reader, manifest, names, cancellationToken);

    /// <inheritdoc/>
    public Task<IReadOnlyList<Finding>> ExamineAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<Finding>>([
            .. Warnings.Select(warning => InfoFindings.Trouble("secrets-locked", warning)),
        ]);

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) => services.AddSingleton(this);

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<ManifestAdminService>();
        routes.MapGrpcService<SettingsService>();
    }

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<ManifestPeerService>();

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken stopping)
    {
        Task[] loops = [Holder.RunAsync(stopping), Mirror.RunAsync(stopping)];
        var first = await Task.WhenAny(loops);
        await (stopping.IsCancellationRequested ? Task.WhenAll(loops) : first);
    }
}
