using Crux.Ingress.Certificates;
using Crux.Ingress.Tables;
using Crux.Khan;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Store;
using Crux.Store.Manifests;
using Crux.Store.Secrets;
using Grpc.Core;

namespace Crux.Ingress.Operations;

/// <summary>What <c>crux ingress</c> calls on any node. No method returns a private key.</summary>
internal sealed class IngressDeskService(
    NodeContext node,
    IGroupInfo info,
    ManifestSystem manifests,
    FlockOverview flock
) : IngressDesk.IngressDeskBase
{
    /// <summary><c>crux</c> waits five seconds.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(4);

    private readonly CertificateWriter _writer = new(info, new SystemSecrets(node, manifests, IngressKeys.App));

    public override Task<IngressOverview> GetState(IngressRequest request, ServerCallContext context) =>
        flock.GetAsync(request, Limit, context.CancellationToken);

    public override Task<AccessReply> ReadAccessLog(AccessRequest request, ServerCallContext context) =>
        flock.ReadAccessLogAsync(request, Limit, context.CancellationToken);

    public override async Task<CertificateFiles> GetAuthority(IngressRequest request, ServerCallContext context) =>
        (await _writer.ReadAsync(context.CancellationToken, IngressKeys.Authority)).Authority is { } root
            ? new() { Chain = root.Chain }
            : throw CallFault.Refused(
                "The flock has no authority yet. Its first ingress node makes one; see 'crux ingress'."
            );

    public override async Task<CertificateState> PutCertificate(CertificateFiles request, ServerCallContext context)
    {
        var (stored, privateKey) = Read(request);
        stored.PutUnixMs = node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var key = IngressKeys.Given + stored.Names[0];
        var present = await _writer.ReadAsync(context.CancellationToken, key);
        if (present.Certificates.GetValueOrDefault(key)?.Names.Except(stored.Names).FirstOrDefault() is { } lost)
            throw CallFault.Refused(
                $"It would replace a certificate that also covers {lost}. If that is meant, run 'crux ingress cert rm {stored.Names[0]}' first."
            );
        Demand(await _writer.TryPutAsync(present, key, stored, privateKey, [], context.CancellationToken));
        return CertificateStates.Describe(stored);
    }

    public override async Task<CertificateState> RemoveCertificate(HostRequest request, ServerCallContext context)
    {
        var key = IngressKeys.Given + NameOf(request);
        var present = await _writer.ReadAsync(context.CancellationToken, key);
        var stored = present.Certificates.GetValueOrDefault(key)
            ?? throw CallFault.Refused(
                $"No certificate that was put has {request.Host} as its first name. 'crux ingress' lists them."
            );
        Demand(await _writer.TryRemoveAsync(present, key, context.CancellationToken));
        return CertificateStates.Describe(stored);
    }

    public override async Task<CertificateState> RenewCertificate(HostRequest request, ServerCallContext context)
    {
        var host = NameOf(request);
        var present = IngressRecords.Of((await info.ListAsync(IngressKeys.Prefix, context.CancellationToken)).Entries);
        var now = node.Clock.Time.GetUtcNow();
        var settings = new TableSettings { Acme = present.Orders.GetValueOrDefault(host)?.Directory ?? "" };
        var needs = new CertificateNeeds(new() { Settings = settings }, present);
        if (needs.FindGiven(host, now) is { } given)
            throw CallFault.Refused(
                $"{host} has a certificate that was put, so none is ordered. Put a new one, or run 'crux ingress cert rm {given.Names[0]}'."
            );
        var record = present.Orders.GetValueOrDefault(host)
            ?? throw CallFault.Refused(
                $"No certificate has been ordered for {host}. 'crux ingress' shows where each comes from."
            );
        // The limits for an hour and a week still hold.
        record = new(record)
        {
            Asked = true,
            Failures = record.Node.Length > 0 ? 1 : 0,
            Problem = "",
        };
        Demand(await _writer.TryWriteAsync(present, host, record, context.CancellationToken));
        var next = OrderRules.NextTry(record, isOrdering: false, renewalLife: needs.FindRenewalLife(host, now));
        return new()
        {
            Names = { host },
            Source = CertificateStates.Acme,
            Ordering = true,
            NextTryUnixMs = next,
        };
    }

    private static string NameOf(HostRequest request) =>
        HostNames.TryNormalize(request.Host, out var name)
            ? name
            : throw CallFault.Refused("That is not a host name. Give one that 'crux ingress' lists.");

    private static void Demand(bool hasSucceeded)
    {
        if (!hasSucceeded)
            throw CallFault.Refused("It has just changed, so nothing was written. Try again.");
    }

    private (StoredCertificate Stored, string Key) Read(CertificateFiles files)
    {
        try
        {
            return PemCertificate.Read(files.Chain, files.PrivateKey, node.Clock.Time.GetUtcNow());
        }
        catch (FormatException problem)
        {
            throw CallFault.Refused(problem.Message);
        }
    }
}
