using System.Buffers;
using System.Text.Json;
using Crux.Gateway;
using Crux.Linux;

namespace Crux.Ingress.Serving;

/// <summary>Writes the access log, one JSON object on each line. Requests never wait for it.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class AccessLog(GatewayFolder folder)
{
    /// <summary>A longer file becomes the earlier one, and replaces that.</summary>
    public const int MaxFileBytes = 16 << 20;

    /// <summary>With more lines waiting for the disk, further ones are dropped.</summary>
    private const int MaxWaiting = 32_768;

    private const int MaxTextLength = 512,
        Append = 0x400;

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private List<AccessLine> _waiting = [],
        _spare = [];
    private bool _mayBeTorn;

    /// <summary>The present file, then the earlier one.</summary>
    public static string[] FilesIn(GatewayFolder folder) =>
        [Path.Combine(folder.Root, "access.log"), Path.Combine(folder.Root, "access.log.1")];

    public void Add(in AccessLine line)
    {
        lock (_gate)
        {
            if (_waiting.Count < MaxWaiting)
                _waiting.Add(line);
        }
    }

    /// <summary>When it is cancelled, it writes what is left, and returns.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            await Task.Delay(Period, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_gate)
                (_waiting, _spare) = (_spare, _waiting);
            if (_spare.Count > 0)
                Write(_spare);
            _spare.Clear();
        }
    }

    private static ReadOnlySpan<char> Cut(string text) =>
        text.Length <= MaxTextLength
            ? text
            : text.AsSpan(0, MaxTextLength - (char.IsHighSurrogate(text[MaxTextLength - 1]) ? 1 : 0));

    private void Write(List<AccessLine> lines)
    {
        _buffer.ResetWrittenCount();
        // A failed write may have left half a line, which must not swallow the next.
        if (_mayBeTorn)
            _buffer.Write("\n"u8);
        using var json = new Utf8JsonWriter(_buffer, new() { SkipValidation = true });
        foreach (var line in lines)
        {
            json.WriteStartObject();
            json.WriteNumber("unixMs"u8, line.UnixMs);
            json.WriteString("client"u8, line.Client);
            json.WriteString("method"u8, Cut(line.Method));
            json.WriteString("host"u8, Cut(line.Host));
            json.WriteString("path"u8, Cut(line.Path));
            json.WriteNumber("status"u8, line.Status);
            json.WriteNumber("microseconds"u8, (long)(line.Milliseconds * 1_000));
            json.WriteString("service"u8, line.Service);
            json.WriteString("instance"u8, line.Instance);
            json.WriteEndObject();
            json.Flush();
            json.Reset();
            _buffer.Write("\n"u8);
        }
        try
        {
            // A retired gateway writes to the same file, so it is opened anew each time, and written with one call.
            var files = FilesIn(folder);
            if (new FileInfo(files[0]) is { Exists: true, Length: > MaxFileBytes })
                File.Move(files[0], files[1], overwrite: true);
            using var file = Libc.Open(files[0], Libc.WriteOnly | Libc.Create | Append);
            Libc.Write(file, _buffer.WrittenSpan, _buffer.WrittenCount);
            _mayBeTorn = false;
        }
        catch (IOException)
        {
            // A full disk must not keep routes from serving. 'crux status' names it.
            _mayBeTorn = true;
        }
    }
}
