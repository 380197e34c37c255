using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Replicas;

/// <summary>A descriptor that becomes readable whenever a state of DRBD has changed.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class DrbdEvents : IDisposable
{
    private readonly byte[] _buffer = new byte[16 << 10];
    private readonly SafeFileHandle _reader;
    private readonly ProcessHandle _process;

    /// <exception cref="IOException">drbdsetup can't be started.</exception>
    public DrbdEvents()
    {
        var ends = Libc.CreatePipe();
        using var writer = ends.Writer;
        _reader = ends.Reader;
        string[] command = [Spawner.Tool("drbdsetup"), "events2", "all"];
        _process = ProcessHandle.OfChild(Spawner.Start(command, [], new(writer)));
    }

    public int Descriptor => _reader.Number();

    /// <summary>Call it when the descriptor is readable. Returns false if the program has ended.</summary>
    public bool TrySkip() => Libc.Read(_reader, _buffer, _buffer.Length) != 0;

    public void Dispose()
    {
        _process.Signal(Libc.SigKill);
        _process.WaitForExit(TimeSpan.FromSeconds(1));
        _process.Reap();
        _process.Dispose();
        _reader.Dispose();
    }
}
