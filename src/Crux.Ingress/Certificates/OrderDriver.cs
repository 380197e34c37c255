using Crux.Contracts.Info;
using Crux.Ingress.Tables;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Store;
using Crux.Store.Secrets;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Ingress.Certificates;

/// <summary>Orders and renews certificates, one at a time. Every ingress node runs one, and a write to group info decides which of them orders.</summary>
/// <param name="look">What the node knows now.</param>
internal sealed class OrderDriver(
    NodeContext node,
    IGroupInfo info,
    SystemSecrets secrets,
    Lego lego,
    DnsSettingsReader dnsSettings,
    Func<(IngressIntent? Intent, IngressTable? Table)> look
)
{
    /// <summary>So long a due name is known before it is ordered, so that all ingress nodes have its route and the account.</summary>
    public static readonly TimeSpan SpreadTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(2),
        ProbePeriod = TimeSpan.FromSeconds(10);

    private readonly CertificateWriter _writer = new(info, secrets);
    private readonly IngressReporter _reporter = new(node.Loggers);
    private readonly string _self = node.Facts.Id.ToString();

    // By due host name: when this node looks at it next.
    private Dictionary<string, Instant> _lookAt = [];

    private DateTimeOffset Now => node.Clock.Time.GetUtcNow();

    /// <summary>Whether the node that a record names can still be ordering.</summary>
    public static bool IsOrdering(OrderRecord record, GroupSnapshot view, long nowUnixMs) =>
        nowUnixMs - record.TriedUnixMs < OrderRules.LimitOf(record)
        && NodeId.TryParse(record.Node, out var id)
        && view.Find(id) is not null;

    public async Task RunAsync(Wakeup due, CancellationToken cancellationToken)
    {
        for (; ; await due.WaitAsync(LookPeriod, cancellationToken))
        {
            // A store that was lost may be restored, with its certificates and its authority.
            if (look() is not ({ } intent, { } table) || TableRules.IsOfOtherStore(intent.Catalog.Intent, table))
                continue;
            try
            {
                if (await TryStepAsync(intent.Records, new(table, intent.Records), table, cancellationToken))
                    due.Set();
            }
            catch (RpcException)
            {
                // Group info or the leader is away, which 'crux status' says.
                await Task.Delay(LookPeriod, node.Clock.Time, cancellationToken);
            }
        }
    }

    // Returns whether there may be more to do at once.
    private async Task<bool> TryStepAsync(
        IngressRecords records,
        CertificateNeeds needs,
        IngressTable table,
        CancellationToken cancellationToken
    )
    {
        if (records.Unchanged(IngressKeys.Authority).Revision == 0)
        {
            var (root, key) = FlockAuthority.Create(node.Facts.Group, Now);
            await _writer.TryPutAsync(records, IngressKeys.Authority, root, key, [], cancellationToken);
            return false;
        }
        var due = needs.Hosts.Where(host => needs.IsDue(host, Now)).ToList();
        if (due.Count > 0 && records.Unchanged(IngressKeys.Account).Revision == 0)
            await _writer.TryPutAccountAsync(records, AccountKey.Create(), cancellationToken);
        var now = node.Clock.Now();
        _lookAt = records.Account is null
            ? []
            : due.ToDictionary(host => host, host => _lookAt.GetValueOrDefault(host, now + SpreadTime));
        var ready = _lookAt.Where(it => it.Value <= now && MayTry(it.Key, needs, hasArrived: true));
        if (!Lego.IsInstalled || ready.OrderBy(it => it.Value).Select(it => it.Key).FirstOrDefault() is not { } next)
            return await TryCleanAsync(records, needs, cancellationToken);
        _lookAt[next] = now + ProbePeriod;
        await TryAsync(next, records, needs, table.Settings.Email, cancellationToken);
        return true;
    }

    /// <param name="hasArrived">Whether the name leads to an ingress node now.</param>
    private bool MayTry(string host, CertificateNeeds needs, bool hasArrived)
    {
        var (record, now) = (needs.OrdersOf(host), Now.ToUnixTimeMilliseconds());
        // This node orders one at a time, so its own name is left from before a restart.
        var isOrdering = record.Node != _self && IsOrdering(record, node.View.Current, now);
        return OrderRules.NextTry(record, isOrdering, record.Astray && hasArrived, needs.FindRenewalLife(host, Now))
            <= now;
    }

    private async Task TryAsync(
        string host,
        IngressRecords records,
        CertificateNeeds needs,
        string email,
        CancellationToken cancellationToken
    )
    {
        var (record, directory) = (needs.OrdersOf(host), needs.Directory);
        var astray =
            needs.Dns.Length > 0
                ? null
                : await HostProbe.FindProblemAsync(host, records.Account!.Thumbprint, cancellationToken);
        var now = Now.ToUnixTimeMilliseconds();
        if (!MayTry(host, needs, hasArrived: astray is null))
            return;
        var isNew = records.Certificates.GetValueOrDefault(IngressKeys.Ordered + host)?.Directory != directory;
        var isRenewal = needs.FindRenewalLife(host, Now) is not null;
        if (!isRenewal && OrderRules.FindBar(records.Orders, host, isNew, astray is not null, now) is { } bar)
        {
            await _writer.TryWriteAsync(
                records,
                host,
                OrderRules.PutOff(record, astray ?? bar, astray is not null, now),
                cancellationToken
            );
            return;
        }
        var order = new CertificateOrder(lego, _writer, secrets, records, node.Clock.Time);
        await order.PrepareAsync(needs.Dns, dnsSettings, cancellationToken);
        record = OrderRules.Begin(record, _self, astray is not null, now);
        if (!await _writer.TryWriteAsync(records, host, record, cancellationToken))
            return;
        try
        {
            var contact = email.Length > 0 ? email : $"hostmaster@{host.TrimStart('*', '.')}";
            var (chain, key) = await order.RunAsync(directory, contact, host, cancellationToken);
            var (stored, privateKey) = PemCertificate.Read(chain, key, Now);
            stored.Directory = directory;
            await StoreAsync(
                host,
                OrderRules.End(record, problem: null, Now.ToUnixTimeMilliseconds()),
                stored,
                privateKey,
                cancellationToken
            );
            _reporter.Issued(host);
        }
        catch (Exception problem)
            when (problem is IOException or FormatException or UnauthorizedAccessException or RpcException)
        {
            var reason = $"{astray} The order failed: {problem.Message.TrimEnd('.')}.".TrimStart();
            _reporter.OrderFailed(host, reason);
            var present = await _writer.ReadAsync(cancellationToken, IngressKeys.Orders + host);
            if (present.Orders.GetValueOrDefault(host) is { } own && own.Node == _self)
                await _writer.TryWriteAsync(present, host, OrderRules.End(own, reason, now), cancellationToken);
        }
    }

    // It tries until it succeeds, because to order again would count against the authority's limits.
    private async Task StoreAsync(
        string host,
        OrderRecord record,
        StoredCertificate stored,
        string key,
        CancellationToken cancellationToken
    )
    {
        for (; ; await Task.Delay(LookPeriod, node.Clock.Time, cancellationToken))
        {
            try
            {
                var present = await _writer.ReadAsync(cancellationToken, IngressKeys.Ordered + host);
                InfoWrite[] order = [new(IngressKeys.Orders + host, record.ToByteArray())];
                if (
                    await _writer.TryPutAsync(
                        present,
                        IngressKeys.Ordered + host,
                        stored,
                        key,
                        order,
                        cancellationToken
                    )
                )
                    return;
            }
            catch (RpcException)
            {
                // Group info or the leader is away.
            }
        }
    }

    // A certificate stays until it has expired, so a route that returns needs no new one.
    private async Task<bool> TryCleanAsync(
        IngressRecords records,
        CertificateNeeds needs,
        CancellationToken cancellationToken
    )
    {
        var now = Now.ToUnixTimeMilliseconds();
        var used = needs.Hosts.ToHashSet();
        var expired = records
            .Certificates.Where(it => it.Value.NotAfterUnixMs < now && it.Value.Directory.Length > 0)
            .Where(it => !used.Contains(it.Key[IngressKeys.Ordered.Length..]))
            .Select(it => it.Key);
        var spent = records
            .Orders.Where(it => !used.Contains(it.Key) && OrderRules.IsSpent(it.Value, now))
            .Select(it => IngressKeys.Orders + it.Key);
        return expired.Concat(spent).FirstOrDefault() is { } key
            && await _writer.TryRemoveAsync(records, key, cancellationToken);
    }
}
