using Crux.Contracts.Files;
using Crux.Node.Systems;
using Crux.Pastiche.Audit;
using Crux.Pastiche.Swarm;
using Crux.Services.Operator;
using Crux.Store;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Pastiche.Hosting;

/// <summary>Pastiche on one node: its cache, its transfers, and on the leader the table of holders.</summary>
public sealed class PasticheSystem : INodeSystem, IPastiche, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly NodeContext _context;
    private readonly MaintenanceDriver _maintenance;

    /// <summary>Makes the system. It touches no disk and no network before it is used or run.</summary>
    public PasticheSystem(NodeContext context, IGroupInfo? info, PasticheOptions? options = null)
    {
        options ??= new PasticheOptions();
        Parts = new PasticheParts(context, info, options, _stopping.Token);
        _context = context;
        _maintenance = new MaintenanceDriver(Parts, options, context);
    }

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> OperatorServices => [FileDesk.Descriptor];

    /// <inheritdoc/>
    public FileRetention Retention => Parts.Retention;

    /// <inheritdoc/>
    public IEnumerable<string> Warnings =>
        new[] { Parts.Repair.Warning, Parts.Space.Warning }.OfType<string>().Concat(Parts.BadSenders.Warnings);

    internal PasticheParts Parts { get; }

    /// <summary>The checksums of the files that are kept without a record. Only the leader knows them all.</summary>
    public List<string> ListMarked() => Parts.Table.ListMarked();

    /// <inheritdoc/>
    public async Task<string> FetchAsync(Checksum sum, CancellationToken cancellationToken)
    {
        await Parts.Fetcher.FetchAsync(sum, cancellationToken);
        return Parts.Store.Layout.FileOf(sum);
    }

    /// <summary>Stores the rest of a seekable stream on three nodes, or at least two if others are full, and returns its checksum.</summary>
    /// <exception cref="IOException">Too few nodes could store it.</exception>
    public async Task<Checksum> PutAsync(Stream content, CancellationToken cancellationToken)
    {
        using var incoming = Parts.Intake.NewFile();
        await incoming.OpenAsync(content.Length - content.Position, cancellationToken);
        await incoming.ReceiveAsync(buffer => content.ReadAsync(buffer, cancellationToken), [], cancellationToken);
        await incoming.CommitAsync();
        await Parts.Intake.ReplicateAsync(incoming.Sum, FileMarks.None, started: null, cancellationToken);
        return incoming.Sum;
    }

    /// <summary>The size and holders of the named files, or of all files if none is named. A file that nobody holds is left out.</summary>
    public Task<FileListing> ListAsync(IReadOnlyCollection<Checksum> only, CancellationToken cancellationToken) =>
        Parts.Lookup.ListAsync(only, cancellationToken);

    /// <inheritdoc/>
    public Task<IReadOnlyList<Finding>> ExamineAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<Finding>>(
            Parts.Repair.Warning is { } warning ? [.. AuditFindings.Of(new AuditReply { RepairWarning = warning })] : []
        );

    /// <inheritdoc/>
    public Task<IReadOnlyList<Finding>> AskOthersAsync(CancellationToken cancellationToken) =>
        AuditClient.AskAsync(_context, Parts, cancellationToken);

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) =>
        services.AddSingleton(new FileDeskService(Parts)).AddSingleton(new FilePeerService(Parts));

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<FileDeskService>();

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<FilePeerService>();
        routes.MapGet(PieceClient.Prefix + "/{sum}/{resource}", Parts.Server.ServeAsync);
    }

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stopping, _stopping.Token);
        Task[] loops =
        [
            Parts.Inventory.RunAsync(end.Token),
            Parts.Repair.RunAsync(end.Token),
            Parts.Audit.RunAsync(end.Token),
            .. _maintenance.Start(end.Token),
        ];
        var first = await Task.WhenAny(loops);
        await _stopping.CancelAsync();
        await Task.WhenAll([.. loops, Parts.Fetcher.DrainAsync()])
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Parts.Dispose();
        _stopping.Dispose();
    }
}
