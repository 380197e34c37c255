using System.IO.Pipelines;
using Crux.Gateway;
using Crux.Ingress.Serving;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Crux.Ingress.Forwarding;

/// <summary>One request and its answer on one connection in HTTP/1. The two flow at the same time, as they would without a proxy.</summary>
internal sealed class Http1Exchange : IDisposable
{
    /// <summary>With more answers such as 100 and 103 before the final one, the client gets 502.</summary>
    private const int MaxInterimAnswers = 32;

    /// <summary>A server that ignores <c>Expect</c> gets the body after this time.</summary>
    private static readonly TimeSpan ContinueLimit = TimeSpan.FromSeconds(1);

    /// <summary>So long an instance may take for the last bytes of a client that has closed an upgraded connection.</summary>
    private static readonly TimeSpan LastBytesLimit = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly HttpContext _context;
    private readonly InstanceConnection _connection;
    private readonly Attempt _attempt;
    private readonly TimeSpan _timeout;
    private readonly IdleTimer _timer;
    private readonly CancellationTokenRegistration _clientWatch;
    private TaskCompletionSource<bool>? _continue;
    private Task<bool>? _uploading;
    private Upload? _upload;
    private PipeWriter? _flushing;
    private Ending? _cut;
    private bool _hasEnded,
        _hasUnread;
    private volatile bool _isUpgraded;

    public Http1Exchange(HttpContext context, InstanceConnection connection, Attempt attempt, TimeSpan timeout)
    {
        _context = context;
        _connection = connection;
        _attempt = attempt;
        _timeout = timeout;
        _timer = new(timeout, TimeOut);
        _clientWatch = context.RequestAborted.UnsafeRegister(static self => ((Http1Exchange)self!).LoseClient(), this);
    }

    /// <summary>Whether the connection can take another request.</summary>
    public bool IsReusable { get; private set; }

    /// <summary>When it returns, nothing uses the request or the connection any more.</summary>
    public async ValueTask<Ending> RunAsync()
    {
        Ending ending;
        try
        {
            var upgrade = RequestKinds.FindUpgrade(_context.Request);
            await SendAsync(upgrade);
            ending = await ReadHeadAsync() switch
            {
                null => Ending.WrongProtocol,
                { Status: not StatusCodes.Status101SwitchingProtocols } head => await AnswerAsync(head),
                var head when upgrade is not null => await SwitchAsync(head),
                _ => Ending.Failed,
            };
        }
        catch (Exception problem) when (problem is InvalidDataException || ConnectionEnd.IsBreak(problem))
        {
            ending = problem is IOException && _attempt.AnsweredAt == 0 ? Ending.Lost : Ending.Failed;
        }
        if (ending != Ending.Answered || _uploading is { IsCompleted: false })
            Cut(ending);
        _continue?.TrySetResult(false);
        var isUploaded = _uploading is null || await _uploading;
        lock (_gate)
        {
            _hasEnded = true;
            IsReusable &= isUploaded && _cut is null;
            return ending == Ending.Answered ? ending : _cut ?? ending;
        }
    }

    public void Dispose()
    {
        _clientWatch.Dispose();
        _timer.Dispose();
    }

    private void LoseClient()
    {
        if (_isUpgraded)
            _timer.Restart(LastBytesLimit);
        else
            Cut(Ending.ClientLeft);
    }

    private void TimeOut()
    {
        var isClients = _isUpgraded || Volatile.Read(ref _flushing) is not null || _upload is { AwaitsClient: true };
        _attempt.ClientStatus = StatusCodes.Status408RequestTimeout;
        Cut(isClients ? Ending.ClientFailed : Ending.TimedOut);
    }

    // Ends all that waits. The first reason counts, because it causes the further ones.
    private void Cut(Ending reason)
    {
        lock (_gate)
        {
            // The connection may be another request's by now.
            if (_hasEnded)
                return;
            _cut ??= reason;
            _upload?.Stop();
            _flushing?.CancelPendingFlush();
            _connection.Stream.Reset();
        }
    }

    private async ValueTask SendAsync(string? upgrade)
    {
        var request = _context.Request;
        var hasBody = RequestKinds.HasBody(request);
        var isChunked = hasBody && request.ContentLength is null;
        var target = _context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        _connection.Head.ResetWrittenCount();
        RequestHead.Write(_connection.Head, request, target, isChunked, upgrade);
        await _connection.Stream.WriteAsync(_connection.Head.WrittenMemory);
        if (!hasBody)
        {
            _attempt.NoteSent();
            return;
        }
        if (string.Equals(request.Headers.Expect, "100-continue", StringComparison.OrdinalIgnoreCase))
            _continue = new();
        _uploading = UploadAsync(request.BodyReader, isChunked);
    }

    // Returns whether the instance has got all.
    private async Task<bool> UploadAsync(PipeReader body, bool isChunked)
    {
        var upload = _upload = new(body, _connection.Stream, _timer, isChunked);
        // The first read tells the client to continue.
        if (!_isUpgraded && _continue?.Task is { } verdict)
        {
            await ((Task)verdict).WaitAsync(ContinueLimit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (verdict.IsCompleted && !await verdict)
                return false;
        }
        try
        {
            var isWhole = await upload.RunAsync(_context.Request);
            _attempt.NoteSent();
            return isWhole;
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem))
        {
            var refusal = problem as BadHttpRequestException;
            _attempt.ClientStatus = refusal?.StatusCode ?? _attempt.ClientStatus;
            Cut(refusal is null ? Ending.ClientLeft : Ending.ClientFailed);
            return false;
        }
    }

    // The first head that is not an interim one; null if the instance speaks HTTP/2.
    private async ValueTask<ResponseHead?> ReadHeadAsync()
    {
        var head = new ResponseHead();
        for (var interim = 0; interim <= MaxInterimAnswers; )
        {
            var read = await _connection.ReadAsync();
            _timer.NoteMove();
            var rest = read.Buffer;
            if (head.Status == 0 && ResponseHead.IsHttp2(rest))
                return null;
            var isWhole = head.TryRead(ref rest);
            var isFinal = isWhole && head.Status is >= 200 or StatusCodes.Status101SwitchingProtocols;
            _hasUnread = !rest.IsEmpty;
            _connection.Keep(rest, needsMore: !isWhole);
            if (isFinal)
                return head;
            if (!isWhole && read.IsCompleted)
                throw new IOException("The instance closed the connection.");
            if (!isWhole)
                continue;
            if (head.Status == StatusCodes.Status100Continue)
                _continue?.TrySetResult(true);
            head = new();
            interim++;
        }
        throw new InvalidDataException("The instance sends too many interim answers.");
    }

    private async ValueTask<Ending> AnswerAsync(ResponseHead head)
    {
        var response = _context.Response;
        var isAccepted = head.Status < StatusCodes.Status300MultipleChoices;
        ClientResponse.SetHead(_context, head);
        _attempt.NoteAnswer(head.Status);
        if (RequestKinds.IsEvents(response.ContentType))
            _timer.Restart(RequestKinds.ForStream(_timeout));
        var isEmpty = HttpMethods.IsHead(_context.Request.Method) || head.Status is 204 or 304;
        var body = isEmpty ? new BodyReader(0, isChunked: false) : new(head.Length, head.IsChunked);
        await response.StartAsync();
        _continue?.TrySetResult(isAccepted);
        if (!body.HasEnded)
        {
            var output = ClientResponse.MayHaveBody(head.Status) ? response.BodyWriter : null;
            // A client may close as soon as it has the last byte.
            if (!await DownloadAsync(body, output) && !body.HasEnded)
                return Ending.ClientLeft;
        }
        if (body.Trailers is { } trailers)
            ClientResponse.SetTrailers(_context, trailers);
        IsReusable = head.KeepsConnection && body.HasEnded && !_hasUnread;
        // An instance that has accepted the request may go on reading it after its answer.
        if (isAccepted && _uploading is { IsCompleted: false })
        {
            await response.CompleteAsync();
            await _uploading;
        }
        return Ending.Answered;
    }

    private async ValueTask<Ending> SwitchAsync(ResponseHead head)
    {
        ClientResponse.SetHead(_context, head);
        _context.Response.Headers.Upgrade = head.Upgrade;
        _attempt.NoteAnswer(head.Status);
        _isUpgraded = true;
        try
        {
            var client = await _context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
            var passing = _uploading = PassUpgradedAsync(client);
            if (!await DownloadAsync(new(length: null, isChunked: false), PipeWriter.Create(client)))
                await passing;
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem))
        {
            // Other protocols end in their own ways, so a reset is nobody's fault.
            _context.Abort();
        }
        return Ending.Answered;
    }

    private async Task<bool> PassUpgradedAsync(Stream client)
    {
        if (await UploadAsync(PipeReader.Create(client, new(useZeroByteReads: true)), isChunked: false))
            await _connection.Stream.EndWritingAsync();
        return false;
    }

    // Returns false if the client takes no more.
    private async ValueTask<bool> DownloadAsync(BodyReader body, PipeWriter? output)
    {
        // The first byte of the body may be long in coming. With 'compress', only the stream flushes a head that has no body yet.
        if (!_hasUnread && output is not null && !_isUpgraded)
            await _context.Response.Body.FlushAsync();
        if (!_hasUnread && !await FlushAsync(output))
            return false;
        while (true)
        {
            var read = await _connection.ReadAsync();
            _timer.NoteMove();
            var rest = read.Buffer;
            body.Read(ref rest, output);
            _hasUnread = !rest.IsEmpty;
            _connection.Keep(rest, needsMore: true);
            // Kestrel itself flushes the end only of an answer that has no length.
            if (body.HasEnded || (read.IsCompleted && body.EndsWithConnection))
                return (_context.Response.ContentLength is null && !_isUpgraded) || await FlushAsync(output);
            if (read.IsCompleted)
                throw new IOException("The answer broke off.");
            if (!await FlushAsync(output))
                return false;
        }
    }

    private async ValueTask<bool> FlushAsync(PipeWriter? output)
    {
        if (output is null)
            return true;
        lock (_gate)
        {
            if (_cut is not null)
                return false;
            _flushing = output;
        }
        var result = await output.FlushAsync();
        lock (_gate)
            _flushing = null;
        _timer.NoteMove();
        return result is { IsCanceled: false, IsCompleted: false };
    }
}
