using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Crux.Contracts.Files;
using Crux.Pastiche.Cache;

namespace Crux.Pastiche.Transfers;

/// <summary>Downloads a URL into the cache. Messages leave out the URL's query, which may hold a signature.</summary>
internal sealed class UrlDownload(FetchRequest request, IncomingFile incoming, string nodeName)
{
    private const int MaxRedirects = 10;

    /// <summary>What the server has announced; 0 if nothing.</summary>
    public long SizeBytes { get; private set; }

    /// <exception cref="IOException">Nothing was stored; the message says why.</exception>
    public async Task RunAsync(Checksum sum, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate(request.Url, UriKind.Absolute, out var url) || url.Scheme is not ("https" or "http"))
            throw PasticheFault.Invalid("The URL must start with https://, http:// or s3://.");
        var shown = url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);
        try
        {
            await ReceiveAsync(url, cancellationToken);
        }
        catch (Exception problem)
            when (!cancellationToken.IsCancellationRequested
                && problem
                    is HttpRequestException
                        or InvalidDataException
                        or CryptographicException
                        or OperationCanceledException
                        or IOException
                        and not DiskException
            )
        {
            var reason =
                problem is OperationCanceledException
                    ? $"The server sent nothing for {PasticheLimits.StallLimit.TotalSeconds} s"
                    : problem.GetBaseException().Message.TrimEnd('.');
            var advice = problem is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
                ? " For a private certificate authority, give --ca FILE."
                : "";
            throw new IOException(
                $"Node {nodeName} could not fetch {shown}: {reason}. Nothing was stored.{advice}",
                problem
            );
        }
        if (incoming.Sum != sum)
            throw new IOException(
                $"{shown} has the checksum {incoming.Sum}, not {sum}. Nothing was stored. Check the URL and --sha256."
            );
        await incoming.CommitAsync();
    }

    private async Task ReceiveAsync(Uri url, CancellationToken cancellationToken)
    {
        using var handler = new SocketsHttpHandler { MaxAutomaticRedirections = MaxRedirects, UseCookies = false };
        if (request.RootCertificates.Length > 0)
        {
            handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            handler.SslOptions.CertificateChainPolicy.CustomTrustStore.ImportFromPem(request.RootCertificates);
        }
        using var http = new HttpClient(handler)
        {
            Timeout = PasticheLimits.StallLimit,
            DefaultRequestHeaders = { { "User-Agent", "crux" } },
        };
        using var response = await http.GetAsync(url, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        if (!response.IsSuccessStatusCode)
            throw new IOException($"The server answered {(int)response.StatusCode} {response.StatusCode}");
        if ((SizeBytes = response.Content.Headers.ContentLength ?? 0) > PasticheLimits.MaxFileBytes)
            throw new IOException($"It is larger than {PasticheLimits.MaxFileBytes >> 30} GiB, which is the limit");
        await incoming.OpenAsync(response.Content.Headers.ContentLength, cancellationToken);
        var body = await response.Content.ReadAsStreamAsync(cancellationToken);
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        ValueTask<int> ReadAsync(Memory<byte> buffer)
        {
            stall.CancelAfter(PasticheLimits.StallLimit);
            return body.ReadAsync(buffer, stall.Token);
        }
        await incoming.ReceiveAsync(ReadAsync, [], cancellationToken);
    }
}
