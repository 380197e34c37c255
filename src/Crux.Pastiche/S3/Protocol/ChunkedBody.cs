using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Security.Cryptography;
using System.Text;

namespace Crux.Pastiche.S3.Protocol;

/// <summary>Decodes a body in the <c>aws-chunked</c> encoding. What it has returned is authentic only once it has returned 0.</summary>
/// <param name="signatures">Null if the chunks are unsigned.</param>
internal sealed class ChunkedBody(PipeReader input, SignatureChain? signatures) : IDisposable
{
    private const int MaxLineBytes = 512,
        MaxTrailerLines = 16;

    private readonly Stream _bytes = input.AsStream(leaveOpen: true);
    private readonly IncrementalHash? _hash = signatures is null
        ? null
        : IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private string _signature = "";
    private long _left;
    private bool _hasEnded;

    /// <summary>The trailing headers, by lower-case name, once the body has ended.</summary>
    public SortedDictionary<string, string> Trailer { get; } = new(StringComparer.Ordinal);

    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        if (_left == 0 && !_hasEnded)
            await StartChunkAsync(cancellationToken);
        if (_hasEnded)
            return 0;
        var count = await _bytes.ReadAsync(buffer[..(int)Math.Min(buffer.Length, _left)], cancellationToken);
        _hash?.AppendData(buffer.Span[..count]);
        if (count == 0 || ((_left -= count) == 0 && await ReadLineAsync(cancellationToken) != ""))
            throw S3Exception.Incomplete();
        if (_left == 0)
            VerifyChunk();
        return count;
    }

    public void Dispose() => _hash?.Dispose();

    private void VerifyChunk()
    {
        if (signatures?.AcceptChunk(_hash!.GetHashAndReset(), _signature) == false)
            throw S3Exception.WrongSignature();
    }

    private async Task StartChunkAsync(CancellationToken cancellationToken)
    {
        var (size, extension) = RequestTarget.Split(await ReadLineAsync(cancellationToken) ?? "", ';');
        if (!long.TryParse(size, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out _left) || _left < 0)
            throw S3Exception.Incomplete();
        _signature = RequestTarget.Split(extension, '=').After;
        if (_left > 0)
            return;
        VerifyChunk();
        await ReadTrailerAsync(cancellationToken);
        _hasEnded = true;
    }

    private async Task ReadTrailerAsync(CancellationToken cancellationToken)
    {
        // Clients differ in where they put empty lines.
        for (var lines = 0; await ReadLineAsync(cancellationToken) is { } line; lines++)
        {
            var (name, value) = RequestTarget.Split(line, ':');
            if (lines == MaxTrailerLines || (line.Length > 0 && !Trailer.TryAdd(name.ToLowerInvariant(), value.Trim())))
                throw S3Exception.Incomplete();
        }
        Trailer.Remove("x-amz-trailer-signature", out var signature);
        if (
            Trailer.Count > 0
            && signatures?.AcceptTrailer(
                string.Concat(Trailer.Select(header => $"{header.Key}:{header.Value}\n")),
                signature ?? ""
            ) == false
        )
            throw S3Exception.WrongSignature();
    }

    /// <summary>Null at the end of the body.</summary>
    private async ValueTask<string?> ReadLineAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var result = await input.ReadAsync(cancellationToken);
            var (buffer, length) = (result.Buffer, result.Buffer.Length);
            if (buffer.Slice(0, Math.Min(length, MaxLineBytes)).PositionOf((byte)'\n') is { } end)
            {
                var line = Encoding.Latin1.GetString(buffer.Slice(0, end));
                input.AdvanceTo(buffer.GetPosition(1, end));
                return line.EndsWith('\r') ? line[..^1] : line;
            }
            input.AdvanceTo(buffer.Start, buffer.End);
            if (result.IsCompleted || length >= MaxLineBytes)
                return length == 0 ? null : throw S3Exception.Incomplete();
        }
    }
}
