using Crux.Ingress.Tables;
using Crux.Store.Secrets;

namespace Crux.Ingress.Certificates;

/// <summary>One order of a certificate: its account, and its choice of the challenge.</summary>
internal sealed class CertificateOrder(
    Lego lego,
    CertificateWriter writer,
    SystemSecrets secrets,
    IngressRecords records,
    TimeProvider time
)
{
    private IngressRecords _records = records;
    private string _accountKey = "";
    private DnsChallenge? _dns;
    private string? _dnsProblem;

    /// <summary>Reads the secrets. Call it before the order is recorded, so that a leader who is away costs no attempt.</summary>
    /// <param name="provider">Of the DNS challenge; empty for none.</param>
    public async Task PrepareAsync(string provider, DnsSettingsReader settings, CancellationToken cancellationToken)
    {
        await ReadAccountKeyAsync(cancellationToken);
        try
        {
            _dns = provider.Length > 0 ? await settings.ReadAsync(provider, cancellationToken) : null;
        }
        catch (FormatException problem)
        {
            _dnsProblem = problem.Message;
        }
    }

    /// <summary>Returns the chain and its key.</summary>
    /// <exception cref="IOException">The message says why there is none.</exception>
    public async Task<(string Chain, string Key)> RunAsync(
        string directory,
        string email,
        string host,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return _dnsProblem is null ? await OrderAsync(_dns) : throw new IOException(_dnsProblem);
        }
        catch (IOException problem)
            when ((_dns is not null || _dnsProblem is not null) && !CertificateNeeds.IsWildcard(host))
        {
            // A name outside the provider's zones keeps the HTTP challenge that it had without the provider.
            try
            {
                return await OrderAsync(null);
            }
            catch (IOException second)
            {
                throw new IOException(
                    $"{problem.Message.TrimEnd('.')}. The HTTP challenge failed too: {second.Message}",
                    second
                );
            }
        }

        Task<(string, string)> OrderAsync(DnsChallenge? dns) =>
            lego.OrderAsync(
                new(directory, email, host, dns),
                _accountKey,
                key => AdoptAsync(key, cancellationToken),
                cancellationToken
            );
    }

    // If another node has replaced the account first, its key is registered too, and counts.
    private async Task<string> AdoptAsync(string key, CancellationToken cancellationToken)
    {
        await writer.TryPutAccountAsync(_records, key, cancellationToken);
        _records = await writer.ReadAsync(cancellationToken, IngressKeys.Account);
        await ReadAccountKeyAsync(cancellationToken);
        // Every gateway must have the new thumbprint before the authority asks.
        await Task.Delay(OrderDriver.SpreadTime, time, cancellationToken);
        return _accountKey;
    }

    private async Task ReadAccountKeyAsync(CancellationToken cancellationToken)
    {
        var reference = _records.Account!.Reference;
        _accountKey = (await secrets.ReadAsync([reference], cancellationToken))[reference];
    }
}
