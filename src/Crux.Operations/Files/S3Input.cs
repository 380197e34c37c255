using Amazon;
using Amazon.Runtime;
using Amazon.S3;

namespace Crux.Operations.Files;

/// <summary>Reads text from <c>s3://BUCKET/KEY</c>, with the credentials in AWS's environment variables. It asks no metadata service.</summary>
public static class S3Input
{
    public const string Scheme = "s3://";

    private static readonly TimeSpan ShortestLimit = TimeSpan.FromSeconds(30);

    public static async Task<string> ReadAsync(
        Session session,
        string url,
        string? endpoint,
        int maxBytes,
        CancellationToken cancellationToken
    )
    {
        if (url[Scheme.Length..].Split('/', 2) is not [{ Length: > 0 } bucket, { Length: > 0 } key])
            throw new Failure(ExitCode.Usage, $"'{url}' names no object. Write s3://BUCKET/KEY.");
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(session.Timeout > ShortestLimit ? session.Timeout : ShortestLimit);
        try
        {
            using var client = Connect(session.Caller.Variable, endpoint);
            using var reply = await client.GetObjectAsync(bucket, key, limit.Token);
            return await TextInput.ReadAsync(reply.ResponseStream, url, maxBytes, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new Failure(ExitCode.Timeout, $"The server of {url} did not answer in time. Check --endpoint.");
        }
        catch (Exception problem)
            when (problem
                    is AmazonServiceException
                        or AmazonClientException
                        or HttpRequestException
                        or IOException
                        or ArgumentException
            )
        {
            var reason = problem is HttpRequestException ? problem.GetBaseException().Message : problem.Message;
            throw new Failure(
                ExitCode.Refused,
                $"{url} can't be read: {reason.TrimEnd('.')}. Check the name, --endpoint, AWS_REGION and the credentials."
            );
        }
    }

    public static AmazonS3Client Connect(Func<string, string?> environment, string? endpoint)
    {
        string? Variable(params string[] names) =>
            names.Select(environment).FirstOrDefault(value => !string.IsNullOrEmpty(value));

        if (Variable("AWS_ACCESS_KEY_ID") is not { } id || Variable("AWS_SECRET_ACCESS_KEY") is not { } secret)
            throw new Failure(
                ExitCode.Usage,
                "Reading from S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment."
            );
        var region = Variable("AWS_REGION", "AWS_DEFAULT_REGION") ?? "us-east-1";
        var config = new AmazonS3Config
        {
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            RegionEndpoint = RegionEndpoint.GetBySystemName(region),
            MaxErrorRetry = 1,
        };
        if ((endpoint ?? Variable("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL")) is { } server)
        {
            if (!Uri.TryCreate(server, UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https"))
                throw new Failure(
                    ExitCode.Usage,
                    $"'{server}' is not the URL of an S3 server. Write https://HOST:PORT."
                );
            (config.ServiceURL, config.AuthenticationRegion, config.ForcePathStyle) = (server, region, true);
        }
        return new AmazonS3Client(
            Variable("AWS_SESSION_TOKEN") is { } token
                ? new SessionAWSCredentials(id, secret, token)
                : new BasicAWSCredentials(id, secret),
            config
        );
    }
}
