using System.Net;

namespace Crux.Node;

/// <summary>The node's S3 endpoint: section <c>Crux:S3</c> of the configuration.</summary>
public sealed class S3Options
{
    /// <summary>Where it listens, as <c>ADDRESS:PORT</c>. Default: nowhere, so the endpoint is off.</summary>
    public string? Listen { get; set; }

    /// <summary>A PEM file with the TLS certificate and its chain. Needed unless the address is a loopback address.</summary>
    public string? Certificate { get; set; }

    /// <summary>A PEM file with the certificate's private key. Default: the certificate's file.</summary>
    public string? CertificateKey { get; set; }

    public IPEndPoint? EndPoint =>
        IPEndPoint.TryParse(
            Listen?.Trim().Replace("localhost:", "127.0.0.1:", StringComparison.OrdinalIgnoreCase) ?? "",
            out var endPoint
        )
        && endPoint.Port > 0
            ? endPoint
            : null;

    public bool HasTls => !string.IsNullOrWhiteSpace(Certificate);

    internal IEnumerable<string> Problems()
    {
        if (string.IsNullOrWhiteSpace(Listen))
            yield break;
        if (EndPoint is not { } endPoint)
            yield return $"'{Listen}' is not an address with a port: set Crux:S3:Listen or give --s3 with one such as 127.0.0.1:9000 or [::]:9000.";
        else if (!HasTls && !IPAddress.IsLoopback(endPoint.Address))
            yield return $"The S3 endpoint on {endPoint} needs TLS: give --s3-cert and --s3-cert-key, or listen on 127.0.0.1.";
    }
}
