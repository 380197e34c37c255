using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Crux.Operations.Registries;

/// <summary>Makes the HTTP client for a registry, with the certificates and the proxy that skopeo would use.</summary>
internal static class RegistryHttp
{
    /// <summary>A registry that needs longer for one request counts as down.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Only a token is read. A larger answer is a failure.</summary>
    private const int MaxAnswerBytes = 1 << 20;

    public static HttpClient Open(ImageSource source)
    {
        var folder = ContainerFiles.FindCertificates(source.Reference.Host);
        var authorities = new X509Certificate2Collection();
        foreach (var path in FilesIn(folder, "*.crt"))
            authorities.ImportFromPemFile(path);
        var own = FilesIn(folder, "*.cert")
            .Select(path => X509Certificate2.CreateFromPemFile(path, Path.ChangeExtension(path, "key")));
        var handler = new SocketsHttpHandler
        {
            UseProxy = HasProxy(source.Reference),
            UseCookies = false,
            SslOptions = new()
            {
                ClientCertificates = [.. own],
                RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                    errors == SslPolicyErrors.None
                    || source.IsInsecure
                    // With a wrong name, no authority helps.
                    || (
                        errors == SslPolicyErrors.RemoteCertificateChainErrors
                        && IsSignedBy(authorities, certificate, chain)
                    ),
            },
        };
        return new(handler) { Timeout = Timeout, MaxResponseContentBufferSize = MaxAnswerBytes };
    }

    /// <summary>Go's programs use no proxy for the loopback, and take <c>*</c> for all hosts.</summary>
    public static bool HasProxy(ImageReference image) =>
        !image.IsOnLoopback
        && (Environment.GetEnvironmentVariable("NO_PROXY") ?? Environment.GetEnvironmentVariable("no_proxy")) != "*"
        && !HttpClient.DefaultProxy.IsBypassed(new($"https://{image.Host}"));

    private static string[] FilesIn(string? folder, string pattern) =>
        folder is null ? [] : Directory.GetFiles(folder, pattern);

    private static bool IsSignedBy(
        X509Certificate2Collection authorities,
        X509Certificate? certificate,
        X509Chain? chain
    )
    {
        if (authorities.Count == 0 || chain is null || certificate is not X509Certificate2 presented)
            return false;
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);
        return chain.Build(presented);
    }
}
