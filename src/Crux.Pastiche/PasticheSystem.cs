using Crux.Node.Systems;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Holders;
using Crux.Pastiche.Transfers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Pastiche;

/// <summary>Pastiche on one node: its cache, its transfers, and on the leader the table of holders.</summary>
public sealed class PasticheSystem : INodeSystem, IPastiche, IDisposable
{
    private static readonly TimeSpan DefaultRepairDelay = TimeSpan.FromSeconds(10);

    private readonly HolderTable _table = new();
    private readonly FileNetwork _network;
    private readonly FileStore _store;
    private readonly InventoryDriver _inventory;
    private readonly HolderLookup _lookup;
    private readonly Fetcher _fetcher;
    private readonly RepairDriver _repair;

    /// <summary>Makes the system. It touches no disk and no network before it is used or run.</summary>
    /// <param name="repairDelay">How long a file must have too few copies before the leader makes more. Default 10 s.</param>
    public PasticheSystem(NodeContext context, TimeSpan? repairDelay = null)
    {
        var reporter = new PasticheReporter(context.Loggers.CreateLogger(PasticheReporter.Category));
        _network = new FileNetwork(context);
        _store = new FileStore(Path.Join(context.FlockDirectory, "pastiche", "v1"), context.Facts.Name, reporter);
        _inventory = new InventoryDriver(_store, _table, _network);
        _lookup = new HolderLookup(_table, _inventory, _network);
        _fetcher = new Fetcher(_store, _lookup, _network, reporter);
        _repair = new RepairDriver(_table, _fetcher, _network, reporter, repairDelay ?? DefaultRepairDelay);
    }

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> OperatorServices => [FileDesk.Descriptor];

    /// <inheritdoc/>
    public FileRetention Retention { get; } = new();

    /// <inheritdoc/>
    public IEnumerable<string> Warnings => _repair.Warning is { } warning ? [warning] : [];

    /// <inheritdoc/>
    public async Task<string> FetchAsync(Checksum sum, CancellationToken cancellationToken)
    {
        await _fetcher.FetchAsync(sum, [], cancellationToken);
        return _store.PathOf(sum);
    }

    /// <summary>The size and holders of the named files, or of all files if none is named. A file that nobody holds is left out.</summary>
    public Task<FileListing> ListAsync(IReadOnlyCollection<Checksum> only, CancellationToken cancellationToken) => _lookup.ListAsync(only, cancellationToken);

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) => services
        .AddSingleton(new FileDeskService(_store, _fetcher, _lookup, _network))
        .AddSingleton(new FilePeerService(_store, _fetcher, _table, _lookup, _inventory));

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<FileDeskService>();

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<FilePeerService>();

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Task[] loops = [_inventory.RunAsync(end.Token), _repair.RunAsync(end.Token)];
        var first = await Task.WhenAny(loops);
        await end.CancelAsync();
        await Task.WhenAll([.. loops, _fetcher.StopAsync()]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    /// <inheritdoc/>
    public void Dispose() => _fetcher.Dispose();
}
