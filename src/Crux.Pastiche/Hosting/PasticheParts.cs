using Crux.Node.Systems;
using Crux.Pastiche.Audit;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Holders;
using Crux.Pastiche.Swarm;
using Crux.Pastiche.Tasks;
using Crux.Pastiche.Transfers;
using Crux.Store;

namespace Crux.Pastiche.Hosting;

/// <summary>Constructs the parts of pastiche on one node.</summary>
internal sealed class PasticheParts : IDisposable
{
    private readonly PieceClient _client;

    public PasticheParts(NodeContext context, IGroupInfo? info, PasticheOptions options, CancellationToken stopping)
    {
        var (settings, time) = (context.Options.Files, context.Clock.Time);
        Reporter = new PasticheReporter(context.Loggers.CreateLogger(PasticheReporter.Category));
        Network = new FileNetwork(context);
        Store = new FileStore(
            new CacheLayout(Path.Join(context.FlockDirectory, "pastiche")),
            context.Facts.Name,
            Retention,
            time,
            Reporter
        );
        Verifier = new Verifier(Store, stopping);
        Inventory = new InventoryDriver(Store, Table, Network, offers: settings.Offer.Count > 0);
        Lookup = new HolderLookup(Table, Inventory.Describe, Network);
        var evictor = new Evictor(Store, Retention, Lookup, Network);
        Space = new CacheSpace(Store, evictor, settings, time);
        Offered = new OfferedDirectories(settings.Offer, Store, Space, Reporter);
        Tracker = new Tracker(Lookup, Network);
        BadSenders = new BadSenders(time, Reporter);
        _client = new PieceClient(context.Peers, new RateLimit(settings.BytesPerSecond, time));
        Fetcher = new Fetcher(
            new SwarmContext(Store, Space, _client, Tracker, Lookup, Network, BadSenders, Reporter),
            Verifier,
            Offered,
            stopping
        );
        Server = new PieceServer(Store, Verifier, Fetcher, Network, new RateLimit(settings.BytesPerSecond, time));
        Reader = new FileReader(Store, Verifier, Fetcher, new RemoteReader(Lookup, Network));
        Info = info;
        Promise = new CopyPromise(context, info);
        Intake = new FileIntake(Store, Space, Fetcher, Lookup, Network, Inventory, Promise, info);
        Tasks = new LocalTasks(Store, Verifier, Fetcher, evictor, options.CollectionGrace, time);
        Relay = new TaskRelay(Tasks, Network, options.FanOut);
        Audit = new FileAudit(Retention, Table, Lookup, Network, Promise);
        Repair = new RepairDriver(Table, Fetcher, Network, Reporter, options.RepairDelay);
    }

    /// <summary>Null on a node without a store.</summary>
    public IGroupInfo? Info { get; }

    public FileRetention Retention { get; } = new();

    public HolderTable Table { get; } = new();

    public PasticheReporter Reporter { get; }

    public FileNetwork Network { get; }

    public FileStore Store { get; }

    public Verifier Verifier { get; }

    public InventoryDriver Inventory { get; }

    public HolderLookup Lookup { get; }

    public CacheSpace Space { get; }

    public OfferedDirectories Offered { get; }

    public Tracker Tracker { get; }

    public BadSenders BadSenders { get; }

    public Fetcher Fetcher { get; }

    public PieceServer Server { get; }

    public FileReader Reader { get; }

    public FileIntake Intake { get; }

    public LocalTasks Tasks { get; }

    public TaskRelay Relay { get; }

    public CopyPromise Promise { get; }

    public FileAudit Audit { get; }

    public RepairDriver Repair { get; }

    public void Dispose()
    {
        Fetcher.Dispose();
        _client.Dispose();
        Offered.Dispose();
        Space.Dispose();
    }
}
