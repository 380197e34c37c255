using System.Xml.Linq;
using Crux.Node.Systems;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Hosting;
using Crux.Pastiche.S3.Keys;
using Crux.Pastiche.S3.Operations;
using Crux.Pastiche.S3.Protocol;
using Crux.Pastiche.S3.Storage;
using Crux.Store;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Crux.Pastiche.S3.Hosting;

/// <summary>Authenticates each request, runs it, and turns every failure into an S3 error.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class S3Handler : IDisposable
{
    /// <summary>Authenticated requests at once; others wait. Each may hold a few megabytes.</summary>
    private const int MaxRequests = 64;

    private const string RequestIdHeader = "x-amz-request-id";

    private static readonly TimeSpan ExpiryPeriod = TimeSpan.FromHours(1);

    private readonly SemaphoreSlim _requests = new(MaxRequests);
    private readonly PasticheReporter _reporter;
    private readonly TimeProvider _time;
    private readonly ObjectWriter _writer;
    private readonly UploadStore _uploads;
    private readonly Router _router;

    public S3Handler(
        NodeContext node,
        IGroupInfo info,
        IArtifactPublisher? publisher,
        PasticheParts pastiche,
        ObjectIndex index,
        string folder
    )
    {
        (_reporter, _time, Keys) = (pastiche.Reporter, node.Clock.Time, new KeyRing(node, info, folder));
        _writer = new ObjectWriter(index, pastiche, publisher, Path.Join(folder, "scratch"));
        _writer.ClearScratch();
        _uploads = new UploadStore(Path.Join(folder, "uploads"), pastiche, _time);
        var objects = new ObjectOperations(index, _writer, pastiche);
        var multipart = new MultipartOperations(_uploads, index, _writer, objects, pastiche);
        var completion = new UploadCompletion(_uploads, index, _writer, pastiche);
        _router = new Router(
            new BucketOperations(index),
            objects,
            multipart,
            completion,
            new TagOperations(index),
            new AttributeOperations(index)
        );
    }

    public KeyRing Keys { get; }

    public async Task ExpireUploadsAsync(CancellationToken stopping)
    {
        while (true)
        {
            await _uploads.ExpireAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(ExpiryPeriod, _time, stopping);
        }
    }

    public async Task HandleAsync(HttpContext http)
    {
        try
        {
            http.Response.Headers[RequestIdHeader] = http.TraceIdentifier;
            // Kestrel sends no 100 Continue for an empty body, and older versions of botocore then misread the connection's next answer.
            if (http.Request.ContentLength == 0 && http.Request.Headers.Expect.Count > 0)
                http.Response.Headers.Connection = "close";
            var request = await AuthenticateAsync(http);
            await _requests.WaitAsync(http.RequestAborted);
            using var place = new Lease(() => _requests.Release());
            await _router.RunAsync(request);
        }
        catch (Exception problem)
        {
            if (problem is not S3Exception && http.RequestAborted.IsCancellationRequested)
                http.Abort();
            else
                await RefuseAsync(http, problem as S3Exception ?? Translate(problem));
        }
    }

    public void Dispose()
    {
        Keys.Dispose();
        _writer.Dispose();
        _requests.Dispose();
    }

    private static async Task RefuseAsync(HttpContext http, S3Exception error)
    {
        var response = http.Response;
        if (response is { HasStarted: true, ContentLength: not null })
        {
            http.Abort();
            return;
        }
        if (!response.HasStarted)
        {
            response.Clear();
            response.StatusCode = error.Status;
            response.Headers[RequestIdHeader] = http.TraceIdentifier;
            // The client may or may not send the body now, so the connection can't be used again.
            if (http.Request.Headers.Expect.Count > 0)
                response.Headers.Connection = "close";
        }
        await S3Xml.WriteAsync(
            response,
            new XElement(
                "Error",
                new XElement("Code", error.Code),
                new XElement("Message", error.Message),
                new XElement("RequestId", http.TraceIdentifier)
            )
        );
    }

    private async Task<S3Request> AuthenticateAsync(HttpContext http)
    {
        var target = RequestTarget.Parse(http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget);
        var signature = new RequestSignature(target, http.Request.Headers, _time.GetUtcNow());
        var credential = await Keys.FindAsync(signature.AccessKey, http.RequestAborted);
        return new S3Request(
            http,
            target,
            credential,
            signature.PayloadHash,
            signature.Verify(http.Request.Method, credential.Secret.SecretKey)
        );
    }

    private S3Exception Translate(Exception problem)
    {
        if (problem is DiskException)
            return new S3Exception(507, "InsufficientStorage", problem.Message);
        if (problem is IOException or RpcException)
            return new S3Exception(
                503,
                "ServiceUnavailable",
                (problem as RpcException)?.Status.Detail ?? problem.Message
            );
        _reporter.S3Failed(problem);
        return new S3Exception(500, "InternalError", "The request failed. The node's log has the cause.");
    }
}
