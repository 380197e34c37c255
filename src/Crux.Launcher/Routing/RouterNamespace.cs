using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Plumbing;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Routing;

/// <summary>The router's network namespace. A sleeping process keeps it alive while the launcher restarts.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class RouterNamespace : IDisposable
{
    private readonly string _path;
    private ProcessHandle? _holder;

    private RouterNamespace(string folder, SafeFileHandle handle, ProcessHandle? holder)
    {
        _path = PathIn(folder);
        _holder = holder;
        Handle = handle;
    }

    public SafeFileHandle Handle { get; }

    /// <summary>A new one, which dies with the launcher until <see cref="Hold"/> is called.</summary>
    public static RouterNamespace Create(string folder) => new(folder, NetworkNamespace.Create(), holder: null);

    /// <summary>That of an earlier launcher; null if there is none.</summary>
    public static RouterNamespace? Adopt(string folder)
    {
        ProcessHandle? holder = null;
        try
        {
            var stored = StoredRouter.Parser.ParseFrom(File.ReadAllBytes(PathIn(folder)));
            if (stored.Version == Wire.Version && stored.BootId == ProcessStat.BootId)
                holder = ProcessHandle.Adopt(stored.Pid, stored.StartTicks);
            return holder is null ? null : new(folder, Libc.Open($"/proc/{holder.Pid}/ns/net", Libc.ReadOnly), holder);
        }
        catch (IOException)
        {
            holder?.Dispose();
            return null;
        }
    }

    /// <summary>Starts the sleeping process unless it runs.</summary>
    /// <exception cref="IOException">The machine refuses.</exception>
    public void Hold()
    {
        if (_holder?.WaitForExit(TimeSpan.Zero) is false)
            return;
        EndHolder();
        using var nowhere = Libc.Open("/dev/null", Libc.WriteOnly);
        string[] command = [Spawner.Tool("sleep"), "infinity"];
        _holder = ProcessHandle.OfChild(NetworkNamespace.Enter(Handle, () => Spawner.Start(command, [], new(nowhere))));
        var stored = new StoredRouter
        {
            Version = Wire.Version,
            BootId = ProcessStat.BootId,
            Pid = _holder.Pid,
            StartTicks = _holder.StartTicks,
        };
        try
        {
            DurableFile.Replace(_path, stored.ToByteArray());
        }
        catch (IOException)
        {
            // No launcher could find it. With a full disk the router thus lasts only as long as this launcher.
            EndHolder();
        }
    }

    /// <summary>Lets the namespace go.</summary>
    public void Dispose()
    {
        EndHolder();
        Handle.Dispose();
        if (File.Exists(_path))
            File.Delete(_path);
    }

    private static string PathIn(string folder) => Path.Combine(folder, "router1");

    private void EndHolder()
    {
        _holder?.Signal(Libc.SigKill);
        _holder?.WaitForExit(TimeSpan.FromSeconds(1));
        _holder?.Reap();
        _holder?.Dispose();
        _holder = null;
    }
}
