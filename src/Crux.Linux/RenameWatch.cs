using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>Wakes a thread when an entry of a directory is created or replaced. Without a free inotify instance it only sleeps.</summary>
public sealed partial class RenameWatch : IDisposable
{
    private const uint MovedTo = 0x80,
        Created = 0x100;

    private readonly SafeFileHandle? _events;
    private readonly byte[] _buffer = new byte[16 << 10];

    public RenameWatch(string directory)
    {
        if (Open(Libc.CloseOnExec | Libc.NonBlocking) is not (>= 0 and var number))
            return;
        _events = new(number, ownsHandle: true);
        _ = AddWatch(_events, directory, MovedTo | Created);
    }

    public void Wait(TimeSpan limit)
    {
        if (Poller.Wait(_events is null ? [] : [_events.Number()], limit).Count > 0)
            Libc.Read(_events!, _buffer, _buffer.Length);
    }

    public void Dispose() => _events?.Dispose();

    [LibraryImport("libc", EntryPoint = "inotify_init1")]
    private static partial int Open(int flags);

    [LibraryImport("libc", EntryPoint = "inotify_add_watch", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int AddWatch(SafeFileHandle events, string path, uint mask);
}
