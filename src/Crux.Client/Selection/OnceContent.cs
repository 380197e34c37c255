using System.Net;

namespace Crux.Client.Selection;

/// <summary>
/// A stream of requests that can be sent only once. After a GOAWAY, <see cref="SocketsHttpHandler"/> sends a request again by itself,
/// and gRPC's content would then write nothing and end as if it were complete.
/// </summary>
internal sealed class OnceContent : HttpContent
{
    private readonly HttpContent _inner;
    private int _isStarted;

    public OnceContent(HttpContent inner)
    {
        _inner = inner;
        foreach (var header in inner.Headers.NonValidated)
            Headers.TryAddWithoutValidation(header.Key, header.Value.ToString());
    }

    /// <summary>Whether a connection has begun to send it.</summary>
    public bool IsStarted => Volatile.Read(ref _isStarted) != 0;

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override Task SerializeToStreamAsync(
        Stream stream,
        TransportContext? context,
        CancellationToken cancellationToken
    ) =>
        Interlocked.Exchange(ref _isStarted, 1) == 0
            ? _inner.CopyToAsync(stream, context, cancellationToken)
            : Task.FromException(
                new IOException("the instance closed it, and a stream of requests can't be sent again")
            );

    protected override bool TryComputeLength(out long length)
    {
        length = -1;
        return false;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _inner.Dispose();
        base.Dispose(disposing);
    }
}
