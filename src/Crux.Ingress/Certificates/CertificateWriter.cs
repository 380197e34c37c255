using Crux.Contracts.Info;
using Crux.Ingress.Tables;
using Crux.Store;
using Crux.Store.Secrets;
using Google.Protobuf;

namespace Crux.Ingress.Certificates;

/// <summary>Writes the ingress's records. A certificate and the secret of its key are written and deleted together.</summary>
/// <remarks>Each method returns false if the record has changed since <c>records</c>, and throws <see cref="Grpc.Core.RpcException"/> if it can't write.</remarks>
internal sealed class CertificateWriter(IGroupInfo store, SystemSecrets secrets)
{
    /// <summary>The records of these keys as they are now.</summary>
    public async Task<IngressRecords> ReadAsync(CancellationToken cancellationToken, params string[] keys) =>
        IngressRecords.Of(
            (await Task.WhenAll(keys.Select(key => store.GetAsync(key, cancellationToken)))).OfType<InfoEntry>()
        );

    public async Task<bool> TryPutAsync(
        IngressRecords records,
        string key,
        StoredCertificate stored,
        string privateKey,
        InfoWrite[] more,
        CancellationToken cancellationToken
    )
    {
        var (reference, secret) = await secrets.SealAsync(privateKey, cancellationToken);
        InfoWrite certificate = new(key, new StoredCertificate(stored) { Reference = reference }.ToByteArray());
        return await TryCommitAsync(
            records,
            key,
            [certificate, secret, .. DeleteKey(records, key), .. more],
            cancellationToken
        );
    }

    public Task<bool> TryRemoveAsync(IngressRecords records, string key, CancellationToken cancellationToken) =>
        TryCommitAsync(records, key, [new(key, null), .. DeleteKey(records, key)], cancellationToken);

    public Task<bool> TryWriteAsync(
        IngressRecords records,
        string host,
        OrderRecord order,
        CancellationToken cancellationToken
    ) =>
        TryCommitAsync(
            records,
            IngressKeys.Orders + host,
            [new(IngressKeys.Orders + host, order.ToByteArray())],
            cancellationToken
        );

    public async Task<bool> TryPutAccountAsync(IngressRecords records, string pem, CancellationToken cancellationToken)
    {
        var (key, thumbprint) = AccountKey.Read(pem);
        var (reference, secret) = await secrets.SealAsync(key, cancellationToken);
        var account = new StoredAccount
        {
            Version = IngressKeys.Version,
            Reference = reference,
            Thumbprint = thumbprint,
        };
        InfoWrite[] replaced = records.Account is { } old ? [secrets.Delete(old.Reference)] : [];
        return await TryCommitAsync(
            records,
            IngressKeys.Account,
            [new(IngressKeys.Account, account.ToByteArray()), secret, .. replaced],
            cancellationToken
        );
    }

    private InfoWrite[] DeleteKey(IngressRecords records, string key) =>
        records.Certificates.TryGetValue(key, out var old) ? [secrets.Delete(old.Reference)] : [];

    private async Task<bool> TryCommitAsync(
        IngressRecords records,
        string key,
        InfoWrite[] writes,
        CancellationToken cancellationToken
    ) => (await store.CommitAsync(new([records.Unchanged(key)], writes), cancellationToken)).Succeeded;
}
