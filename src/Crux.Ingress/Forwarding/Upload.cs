using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Crux.Ingress.Forwarding;

/// <summary>Passes what a client sends after its head to the instance, while the answer may already come back.</summary>
internal sealed class Upload(PipeReader source, InstanceStream target, IdleTimer timer, bool isChunked)
{
    private const int PartBytes = 128 << 10,
        MinUncopiedBytes = 16 << 10,
        FramingBytes = 16;

    private readonly Lock _gate = new();
    private volatile bool _awaitsClient,
        _isStopped;

    /// <summary>Whether the instance has all that the client has sent so far.</summary>
    public bool AwaitsClient => _awaitsClient;

    /// <summary>Returns false if it was stopped, or the instance took no more. It throws what reading from the client throws.</summary>
    /// <param name="request">For its trailers.</param>
    public async Task<bool> RunAsync(HttpRequest request)
    {
        for (bool isFirst = true, hasEnded = false; !hasEnded; isFirst = false)
        {
            var read = await ReadAsync();
            if (read.IsCanceled || _isStopped)
            {
                if (!read.Buffer.Start.Equals(default))
                    source.AdvanceTo(read.Buffer.Start);
                return false;
            }
            var part = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, PartBytes));
            // A large piece is sent from where it is.
            if (part.First.Length >= MinUncopiedBytes)
                part = part.Slice(0, part.First.Length);
            hasEnded = read.IsCompleted && part.Length == read.Buffer.Length;
            var isWritten = await (
                part.IsSingleSegment && !isChunked ? TryWriteAsync(part.First) : TryWriteCopyAsync(part)
            );
            source.AdvanceTo(part.End);
            if (!isWritten)
                return false;
            // A client that never pauses would otherwise keep the answer from being read.
            if (isFirst && !hasEnded)
                await Task.Yield();
        }
        return !isChunked || await TryWriteAsync(CreateLastChunk(request));
    }

    /// <summary>Any thread may call it. A write that waits ends only when the connection is reset.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
            if (_awaitsClient)
                source.CancelPendingRead();
        }
    }

    private static ReadOnlyMemory<byte> CreateLastChunk(HttpRequest request)
    {
        var chunk = new ArrayBufferWriter<byte>();
        chunk.Write("0\r\n"u8);
        // Only those that the head announces. A server that mixes trailers with headers must not get a client's address from them.
        var names = request.CheckTrailersAvailable() ? request.GetDeclaredTrailers() : default;
        foreach (var name in names.OfType<string>().Distinct().Where(IsHarmless))
        {
            foreach (var value in request.GetTrailer(name))
                RequestHead.WriteField(chunk, name, value);
        }
        chunk.Write("\r\n"u8);
        return chunk.WrittenMemory;

        bool IsHarmless(string name) => !request.Headers.ContainsKey(name) && !HopHeaders.Contains(name);
    }

    private async ValueTask<ReadResult> ReadAsync()
    {
        lock (_gate)
        {
            if (_isStopped)
                return default;
            _awaitsClient = true;
        }
        try
        {
            return await source.ReadAsync();
        }
        finally
        {
            lock (_gate)
                _awaitsClient = false;
        }
    }

    private int Frame(ReadOnlySequence<byte> part, Span<byte> buffer)
    {
        // An empty chunk would end the body.
        if (!isChunked || part.IsEmpty)
        {
            part.CopyTo(buffer);
            return (int)part.Length;
        }
        var head = Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{part.Length:x}\r\n"), buffer);
        part.CopyTo(buffer[head..]);
        var end = head + (int)part.Length;
        return end + Encoding.ASCII.GetBytes("\r\n", buffer[end..]);
    }

    private async ValueTask<bool> TryWriteCopyAsync(ReadOnlySequence<byte> part)
    {
        var buffer = ArrayPool<byte>.Shared.Rent((int)part.Length + FramingBytes);
        var isWritten = await TryWriteAsync(buffer.AsMemory(0, Frame(part, buffer)));
        if (isWritten)
            ArrayPool<byte>.Shared.Return(buffer);
        return isWritten;
    }

    private async ValueTask<bool> TryWriteAsync(ReadOnlyMemory<byte> data)
    {
        try
        {
            timer.NoteMove();
            await target.WriteAsync(data);
            timer.NoteMove();
            return true;
        }
        catch (IOException)
        {
            // An instance may answer early and close. Its answer decides.
            return false;
        }
    }
}
