using System.Net;
using System.Runtime.CompilerServices;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Crux.Backups.Storage;

/// <summary>A repository in an S3 bucket. Like restic here, it uses no proxy and asks no metadata service.</summary>
internal sealed class BucketFiles : IRepositoryFiles
{
    private const string DefaultRegion = "us-east-1";

    private readonly AmazonS3Client _client;
    private readonly string _bucket;
    private readonly string _prefix;

    private BucketFiles(Uri url, string region, TargetSecrets secrets)
    {
        var parts = Uri.UnescapeDataString(url.AbsolutePath).Split('/', StringSplitOptions.RemoveEmptyEntries);
        _bucket = parts[0];
        _prefix = string.Concat(parts[1..].Select(part => $"{part}/"));
        _client = new(new BasicAWSCredentials(secrets.AccessKey, secrets.SecretKey), ConfigOf(url, region));
    }

    /// <param name="region">Empty to ask the bucket, as restic does.</param>
    public static async Task<BucketFiles> OpenAsync(
        Uri url,
        string region,
        TargetSecrets secrets,
        CancellationToken cancellationToken
    )
    {
        if (region.Length > 0)
            return new(url, region, secrets);

        var guess = GuessRegion(url);
        using var first = new BucketFiles(url, guess, secrets);
        return new(url, await CallAsync(() => first.AskRegionAsync(cancellationToken)) ?? guess, secrets);
    }

    public async IAsyncEnumerable<(string Name, long Bytes)> ListAsync(
        string kind,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var request = new ListObjectsV2Request { BucketName = _bucket, Prefix = $"{_prefix}{kind}/" };
        do
        {
            var page = await CallAsync(() => _client.ListObjectsV2Async(request, cancellationToken));
            foreach (var entry in page.S3Objects ?? [])
                yield return (Path.GetFileName(entry.Key), entry.Size ?? 0);
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        } while (request.ContinuationToken is not null);
    }

    public Task<long?> FindSizeAsync(RepositoryFile file, CancellationToken cancellationToken) =>
        CallAsync<long?>(async () =>
        {
            try
            {
                return (
                    await _client.GetObjectMetadataAsync(_bucket, _prefix + file.Path, cancellationToken)
                ).ContentLength;
            }
            catch (AmazonS3Exception problem) when (problem.StatusCode == HttpStatusCode.NotFound)
            {
                return null;
            }
        });

    public async Task<Stream> OpenAsync(
        RepositoryFile file,
        long offset,
        long count,
        CancellationToken cancellationToken
    )
    {
        var request = new GetObjectRequest
        {
            BucketName = _bucket,
            Key = _prefix + file.Path,
            ByteRange = new(offset, offset + count - 1),
        };
        return (await CallAsync(() => _client.GetObjectAsync(request, cancellationToken))).ResponseStream;
    }

    public Task SaveAsync(RepositoryFile file, Stream content, Action progressed, CancellationToken cancellationToken)
    {
        var request = new PutObjectRequest
        {
            BucketName = _bucket,
            Key = _prefix + file.Path,
            InputStream = content,
            AutoCloseStream = false,
            // Not every server knows that encoding. The signature covers the content's hash either way.
            UseChunkEncoding = false,
            // A bucket with object lock accepts nothing without it.
            MD5Digest = Amazon.S3.Util.AmazonS3Util.GenerateMD5ChecksumForStream(content),
        };
        request.StreamTransferProgress += (_, _) => progressed();
        return CallAsync(() => _client.PutObjectAsync(request, cancellationToken));
    }

    public Task DeleteAsync(RepositoryFile file, CancellationToken cancellationToken) =>
        CallAsync(() => _client.DeleteObjectAsync(_bucket, _prefix + file.Path, cancellationToken));

    public void Dispose() => _client.Dispose();

    private static string GuessRegion(Uri url) =>
        url.Host.EndsWith(".amazonaws.com", StringComparison.Ordinal)
            ? Amazon.Util.AWSSDKUtils.DetermineRegion(url.Host) ?? DefaultRegion
            : DefaultRegion;

    private static AmazonS3Config ConfigOf(Uri url, string region)
    {
        // With the mode and the region given, the library looks neither up.
        var config = new AmazonS3Config
        {
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            RegionEndpoint = RegionEndpoint.GetBySystemName(region),
            // restic repeats a request that has failed.
            MaxErrorRetry = 1,
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        config.SetWebProxy(new WebProxy());
        // Amazon's general name stands for the server of the bucket's region.
        if (url.Host == "s3.amazonaws.com")
            return config;

        config.ServiceURL = url.GetLeftPart(UriPartial.Authority);
        config.AuthenticationRegion = region;
        config.ForcePathStyle = !url.Host.EndsWith(".aliyuncs.com", StringComparison.Ordinal);
        return config;
    }

    private static async Task<T> CallAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (Exception problem)
            when (problem
                    is AmazonServiceException
                        or AmazonClientException
                        or HttpRequestException
                        or TimeoutException
                        or System.Net.Sockets.SocketException
            )
        {
            var cause = problem is HttpRequestException ? problem.GetBaseException() : problem;
            throw new IOException(cause.Message, problem);
        }
    }

    private async Task<string?> AskRegionAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await _client.GetBucketLocationAsync(_bucket, cancellationToken)).Location?.Value switch
            {
                null or "" => null,
                "EU" => "eu-west-1",
                var region => region,
            };
        }
        catch (AmazonS3Exception)
        {
            // The keys may lack the right to ask. If the guess is wrong, the next call says so.
            return null;
        }
    }
}
