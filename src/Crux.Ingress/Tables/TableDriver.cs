using Crux.Gateway;
using Crux.Ingress.Certificates;
using Crux.Node.Systems;
using Crux.Picket.Proxy;
using Crux.Placement.Dean;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Store;
using Crux.Store.Manifests;
using Crux.Store.Secrets;
using Google.Protobuf;

namespace Crux.Ingress.Tables;

/// <summary>Keeps the gateway's table current while proctor has this node serve routes. It starts from the table on disk.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class TableDriver
{
    /// <summary>Changes within this time make one table.</summary>
    private static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(5),
        KeyPeriod = TimeSpan.FromSeconds(2),
        PasswordPeriod = TimeSpan.FromMilliseconds(500);

    private readonly IGroupInfo _info;
    private readonly IngressLink _ingress;
    private readonly ManifestSystem _manifests;
    private readonly NodeContext _node;
    private readonly GatewayDriver _gateway;
    private readonly TableStore _store;
    private readonly NodeRecorder _recorder;
    private readonly string _folder;
    private volatile IngressTable? _table;
    private volatile Term? _term;
    private long _revision;

    public TableDriver(
        NodeContext node,
        IGroupInfo info,
        ManifestSystem manifests,
        GatewayDriver gateway,
        IngressLink ingress
    )
    {
        _info = info;
        _ingress = ingress;
        _manifests = manifests;
        _node = node;
        _gateway = gateway;
        _folder = Path.Combine(node.FlockDirectory, "ingress");
        _store = new(_folder);
        _recorder = new(node, info);
        Addresses = new(info, node.Clock.Time);
        // Before the gateway's driver runs, which would otherwise retire a running gateway.
        Publish(_store.Read());
    }

    /// <summary>Null unless this node serves routes.</summary>
    public IngressTable? Table => _table;

    /// <summary>Null unless this node serves routes, and group info has answered.</summary>
    public IngressIntent? Intent => _term?.Mirror.Current;

    /// <summary>The revision of group info whose routes the gateway has in force; 0 while it catches up.</summary>
    public long ServedRevision
    {
        get
        {
            // First, because its table is published before it is set.
            var revision = Volatile.Read(ref _revision);
            return _gateway.HasTakenIngress ? revision : 0;
        }
    }

    public AddressRecorder Addresses { get; }

    public string? KeyProblem => _term?.Keys.Problem;

    public string? PasswordProblem => _term?.Passwords.Problem;

    /// <summary>Why the table is not on disk; null if it is.</summary>
    public string? DiskProblem { get; private set; }

    public async Task RunAsync(CancellationToken stopping)
    {
        var duties = _ingress.Duties;
        while (true)
        {
            if (_table is null)
                await duties.WatchAsync(stopping).AnyAsync(it => it.Ingress == IngressDuty.Serve, stopping);
            await Loops.UntilFirstEndsAsync(stopping, ServeAsync, async token =>
                await duties.WatchAsync(token).AnyAsync(it => it.Ingress == IngressDuty.None, token)
            );
            stopping.ThrowIfCancellationRequested();
            _term = null;
            Publish(null);
            DiskProblem = _store.Write(null);
            await _recorder.RemoveAsync(stopping);
        }
    }

    private Task ServeAsync(CancellationToken cancellationToken)
    {
        var time = _node.Clock.Time;
        Wakeup table = new(time),
            keys = new(time),
            orders = new(time);
        var secrets = new SystemSecrets(_node, _manifests, IngressKeys.App);
        var mirror = new IntentMirror(_node, _info, () => Array.ForEach([table, keys], wakeup => wakeup.Set()));
        var term = _term = new(
            mirror,
            new KeyRing(secrets, _table),
            new PasswordRing(_node, _manifests, _table),
            new(time)
        );
        var orderer = new OrderDriver(
            _node,
            _info,
            secrets,
            new Lego(Path.Combine(_folder, "lego")),
            new(_node, _info, _manifests),
            () => (mirror.Current, _table)
        );
        return Loops.UntilFirstEndsAsync(
            cancellationToken,
            mirror.RunAsync,
            token => BuildAsync(term, table, orders, token),
            token => FetchKeysAsync(term, keys, table, token),
            token => FetchPasswordsAsync(term, table, token),
            token => Addresses.RunAsync(mirror, token),
            token => _recorder.RunAsync(() => (mirror.Current, _table), token),
            token => orderer.RunAsync(orders, token)
        );
    }

    private async Task BuildAsync(Term term, Wakeup due, Wakeup built, CancellationToken cancellationToken)
    {
        var rules = new TableRules(_node.Facts.Id);
        var delay = new PasswordDelay();
        for (var isHeld = false; ; await due.WaitAsync(isHeld ? Gap : LookPeriod, cancellationToken))
        {
            if (
                term.Mirror.Current is not { } intent
                || rules.Next(intent, _table, term.Keys.Keys, _node.Clock.Now()) is not { } next
            )
                continue;
            term.Passwords.Fill(next);
            term.Wanted = next;
            term.Built.Set();
            isHeld = delay.Holds(next, _table, _node.Clock.Now());
            if (isHeld)
                continue;
            // Group info has all of it, so serving need not wait for the disk.
            var hasChanged = !next.Equals(_table);
            if (hasChanged)
                Publish(next);
            // A table of another store has kept its earlier guards.
            if (!delay.Expects(next, _node.Clock.Now()) && !TableRules.IsOfOtherStore(intent.Catalog.Intent, next))
                Volatile.Write(ref _revision, intent.Catalog.Intent.Revision);
            if (hasChanged || DiskProblem is not null)
                DiskProblem = _store.Write(next);
            built.Set();
            await Task.Delay(Gap, _node.Clock.Time, cancellationToken);
        }
    }

    private async Task FetchKeysAsync(Term term, Wakeup due, Wakeup fetched, CancellationToken cancellationToken)
    {
        for (IngressRecords? done = null; ; await due.WaitAsync(KeyPeriod, cancellationToken))
        {
            if (term.Mirror.Current?.Records is not { } records || ReferenceEquals(records, done))
                continue;
            if (await term.Keys.FetchAsync(records, cancellationToken))
                Array.ForEach([fetched, due], wakeup => wakeup.Set());
            else if (term.Keys.Problem is null)
                done = records;
            else
                await Task.Delay(KeyPeriod, _node.Clock.Time, cancellationToken);
        }
    }

    private async Task FetchPasswordsAsync(Term term, Wakeup fetched, CancellationToken cancellationToken)
    {
        while (true)
        {
            if (await term.Passwords.FetchAsync(term.Wanted ?? _table, cancellationToken))
                fetched.Set();
            // The route will close soon, and the leader may only be a moment behind.
            await term.Built.WaitAsync(term.Passwords.Problem is null ? LookPeriod : PasswordPeriod, cancellationToken);
        }
    }

    private void Publish(IngressTable? table)
    {
        _table = table;
        _gateway.Ingress = table is null
            ? new()
            : new IngressState
            {
                HttpPort = table.Settings.HttpPort,
                HttpsPort = table.Settings.HttpsPort,
                Uses = { TableRoutes.UsesOf(table.Routes) },
                TcpPorts = { table.Routes.Select(route => route.TcpPort).Where(port => port > 0) },
                Table = table.ToByteString(),
            };
    }

    private sealed record Term(IntentMirror Mirror, KeyRing Keys, PasswordRing Passwords, Wakeup Built)
    {
        /// <summary>The newest table, which may not be served yet.</summary>
        public IngressTable? Wanted { get; set; }
    }
}
