using Crux.Contracts.Files;
using Crux.Intent.Lists;
using Crux.Khan.Planning;
using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Picket;
using Crux.Picket.Hosting;
using Crux.Picket.Volumes;
using Crux.Placement.Commands;
using Crux.Placement.Logs;
using Crux.Placement.Replicas;
using Crux.Placement.Volumes;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Dean;
using Crux.Store;
using Crux.Store.Manifests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Crux.Placement.Dean;

/// <summary>Keeps this node's share and its own list running. It starts from what is on disk, and needs no network for that.</summary>
public sealed class DeanSystem(
    NodeContext node,
    IGroupInfo info,
    IPicket picket,
    VolumeAccess? volumes,
    IPastiche pastiche,
    ManifestSystem manifests
) : INodeSystem, IDisposable
{
    private readonly LocalList _localList = LocalList.Read(node.Options.List);
    private readonly PlacementReporter _reporter = new(node.Loggers);
    private IReadOnlyDictionary<string, string> _attributes = new Dictionary<string, string>();
    private (List<WantedInstance> Instances, List<string> Warnings) _local = ([], []);
    private volatile DeanDriver? _driver;
    private volatile ProctorLink? _link;
    private volatile ArchiveDriver? _archiver;

    public IReadOnlyList<Google.Protobuf.Reflection.ServiceDescriptor> OperatorServices => [CommandDesk.Descriptor];

    public IEnumerable<string> Warnings =>
        _local
            .Warnings.Concat(new[] { _driver?.DiskProblem, LowDisk, _archiver?.Problem }.OfType<string>())
            .Concat(_link?.Warnings ?? []);

    public IngressLink Ingress { get; } = new();

    public DiskWatch Disk { get; } = new(node, picket);

    public LogArchive Logs { get; } = new(Path.Combine(node.FlockDirectory, "logs"), picket);

    /// <summary>This node's instances, without asking proctor.</summary>
    public IEnumerable<InstanceState> Instances =>
        _driver?.Report(Inventory()) is { } report
            ? report.Instances.Select(instance => InstanceStates.Describe(node.Facts.Id, report.Inventory, instance))
            : [];

    private MoveDriver Moves { get; } = new(node, volumes);

    private ReplicaDriver Replicas { get; } = new(node, info, volumes?.Replicas);

    // A proctor that gets this node's reports names the disk itself.
    private string? LowDisk => _link is { IsHeard: true } ? null : Disk.Warning;

    /// <summary>Makes the system, and tells pastiche which files it needs.</summary>
    /// <param name="volumes">Null on a node whose picket starts no processes.</param>
    public static DeanSystem Create(
        NodeContext node,
        IGroupInfo info,
        IPicket picket,
        VolumeAccess? volumes,
        IPastiche pastiche,
        ManifestSystem manifests
    )
    {
        var system = new DeanSystem(node, info, picket, volumes, pastiche, manifests);
        pastiche.Retention.KeepOnNode(() =>
            [.. system.ListNeeded().Where(sum => Checksum.TryParse(sum, out _, out _)).Select(Checksum.Parse)]
        );
        return system;
    }

    /// <summary>The list of one of this node's instances; empty if it has none, or has stopped.</summary>
    public string ListOf(string id) => _driver?.ListOf(id) ?? "";

    public void AddServices(IServiceCollection services) =>
        services
            .AddSingleton(this)
            .AddSingleton(info)
            .AddSingleton(picket)
            .AddSingleton(new NodeLogs(node, picket, Logs))
            .AddSingleton(Moves)
            .AddSingleton(Replicas)
            .AddSingleton(new OneOffRunner(node, info, picket, pastiche, manifests, ProctorLink.LeaderOf))
            .AddSingleton<CommandDeskService>();

    public void MapOperatorServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<CommandDeskService>();

    public void MapPeerServices(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<DeanPeersService>();
        routes.MapGrpcService<CommandPeersService>();
        routes.MapGrpcService<MovePeersService>();
        routes.MapGrpcService<ReplicaPeersService>();
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        var inventory = await ReadInventoryAsync(stopping);
        _local = _localList.Plan(
            new PlanNode(
                node.Facts.Id,
                inventory.Name,
                inventory.Rack,
                inventory.CpuMillis,
                inventory.MemoryBytes,
                inventory.Attributes
            )
        );
        var store = new ShareStore(node.FlockDirectory);
        var stored = store.Read(out var problem);
        if (problem is not null)
            _reporter.ShareFileProblem(problem);
        var driver = _driver = new DeanDriver(
            new DeanMachine(stored is null ? null : new DeanShare(stored, []), _local.Instances),
            store,
            new Wakeup(node.Clock.Time),
            Moves,
            Replicas,
            node,
            picket,
            pastiche,
            manifests,
            Ingress,
            _reporter
        );
        var link = _link = new ProctorLink(
            driver,
            Disk,
            new(node, picket, Ingress),
            ReadInventoryAsync,
            node,
            info,
            picket,
            _reporter
        );
        List<Func<CancellationToken, Task>> loops = [driver.RunAsync, link.RunAsync, Disk.RunAsync];
        if (volumes is not null)
            loops.Add((_archiver = new(Logs, picket, ListOf, node.Clock.Time)).RunAsync);
        await Loops.UntilFirstEndsAsync(stopping, loops);
    }

    public void Dispose() => Moves.Dispose();

    private IEnumerable<string> ListNeeded() =>
        _driver?.ListNeeded()
        ?? new DeanMachine(new DeanShare(new ShareStore(node.FlockDirectory).Read(out _) ?? new(), []), []).Needed;

    private async Task<NodeInventory> ReadInventoryAsync(CancellationToken cancellationToken)
    {
        try
        {
            var attributes = (await node.Orders.LookAsync(cancellationToken)).Attributes.ToDictionary();
            if (PicketSystem.HasContainerRuntime)
                attributes[ImageRules.RuntimeAttribute] = "installed";
            if (picket.HasPrivateNetworks)
                attributes[NetworkMapper.Attribute] = "possible";
            foreach (var key in picket.ContainerAttributes)
                attributes[key] = "yes";
            _attributes = attributes;
        }
        catch (InvalidOperationException)
        {
            // The flock's loop is busy or stopping; the last attributes will do.
        }
        return Inventory();
    }

    private NodeInventory Inventory() => Inventory(Disk.Space);

    private NodeInventory Inventory(DiskSpace disk) =>
        new()
        {
            Name = node.View.Current.Find(node.Facts.Id)?.Name ?? node.Facts.Name,
            Address = node.Facts.Address.ToIPAddress().ToString(),
            Rack = node.Facts.Rack,
            CpuMillis =
                (Environment.ProcessorCount * 1_000) - _local.Instances.Sum(instance => instance.Spec.CpuMillis),
            MemoryBytes =
                GC.GetGCMemoryInfo().TotalAvailableMemoryBytes
                - _local.Instances.Sum(instance => instance.Spec.MemoryBytes),
            Attributes = { _attributes.ToDictionary() },
            DiskBytes = disk.TotalBytes,
            DiskFreeBytes = disk.FreeBytes,
        };
}
