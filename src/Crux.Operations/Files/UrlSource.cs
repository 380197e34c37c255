using Amazon.S3;
using Crux.Contracts.Files;
using Crux.Pastiche;

namespace Crux.Operations.Files;

/// <summary>A URL that a node is to download.</summary>
/// <param name="Endpoint">The server of an <c>s3://</c> URL.</param>
/// <param name="CaPath">A file with the root certificates to trust.</param>
public sealed record UrlSource(string Url, Checksum? Sum = null, string? Endpoint = null, string? CaPath = null)
{
    private const int MaxCertificateBytes = 1 << 20;

    /// <summary>How long the node has to start the download.</summary>
    private static readonly TimeSpan SignatureLifetime = TimeSpan.FromHours(1);

    public static bool IsUrl(string text) => text.Contains("://", StringComparison.Ordinal);

    /// <summary>What to ask of the node. An <c>s3://</c> URL is presigned here, so the node never gets the secret key.</summary>
    public async Task<FetchRequest> ReadAsync(ICaller caller, CancellationToken cancellationToken)
    {
        var isS3 = Url.StartsWith(S3Input.Scheme, StringComparison.OrdinalIgnoreCase);
        var ca = CaPath ?? (isS3 ? caller.Variable("AWS_CA_BUNDLE") : null);
        return new FetchRequest
        {
            Checksum = Sum?.ToString()
                ?? throw new Failure(ExitCode.Usage, "A URL needs --sha256 with the checksum of its content."),
            Url = isS3 ? await PresignAsync(caller) : Url,
            RootCertificates = string.IsNullOrEmpty(ca)
                ? ""
                : CertificatesOf(await TextInput.ReadAsync(caller, ca, MaxCertificateBytes, cancellationToken), ca),
        };
    }

    // Without a private key that the file may hold as well.
    private static string CertificatesOf(string pem, string path)
    {
        var certificates = new List<string>();
        for (
            var rest = pem.AsSpan();
            System.Security.Cryptography.PemEncoding.TryFind(rest, out var fields);
            rest = rest[fields.Location.End..]
        )
        {
            if (rest[fields.Label] is "CERTIFICATE")
                certificates.Add(rest[fields.Location].ToString());
        }
        return certificates.Count > 0
            ? string.Join('\n', certificates)
            : throw new Failure(ExitCode.Usage, $"{path} holds no certificate in PEM.");
    }

    private async Task<string> PresignAsync(ICaller caller)
    {
        if (Url[S3Input.Scheme.Length..].Split('/', 2) is not [{ Length: > 0 } bucket, { Length: > 0 } key])
            throw new Failure(ExitCode.Usage, $"'{Url}' names no object. Write s3://BUCKET/KEY.");
        try
        {
            using var client = S3Input.Connect(caller.Variable, Endpoint);
            var protocol =
                client.Config.ServiceURL?.StartsWith("http:", StringComparison.OrdinalIgnoreCase) == true
                    ? Protocol.HTTP
                    : Protocol.HTTPS;
            return await client.GetPreSignedURLAsync(
                new()
                {
                    BucketName = bucket,
                    Key = key,
                    Protocol = protocol,
                    Expires = DateTime.UtcNow + SignatureLifetime,
                }
            );
        }
        catch (Exception problem) when (problem is Amazon.Runtime.AmazonClientException or ArgumentException)
        {
            throw new Failure(
                ExitCode.Usage,
                $"{Url} can't be signed: {problem.Message.TrimEnd('.')}. Check the name, --endpoint and AWS_REGION."
            );
        }
    }
}
