using System.Net.Sockets;
using System.Text.Json.Nodes;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>The socket through which the OCI runtime hands over a terminal that it has created inside a container.</summary>
public sealed class ConsoleSocket : IDisposable
{
    /// <summary>A runtime that needs longer is given up.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly SafeFileHandle _folder;
    private readonly TerminalSpec _size;
    private readonly string _path;

    /// <param name="folder">The container can't see it.</param>
    /// <param name="user">The runtime's uid.</param>
    public ConsoleSocket(string folder, string name, uint user, TerminalSpec size)
    {
        _size = size;
        _path = Path.Combine(folder, name);
        // It stays open, because .NET deletes the socket by the path that it was bound to.
        _folder = Libc.Open(folder, Libc.PathOnly);
        File.Delete(_path);
        _listener.Bind(Wire.EndPoint(_folder, name));
        File.SetUnixFileMode(_path, Modes.Private);
        Libc.GiveTo(_path, user, user);
        _listener.Listen(1);
    }

    /// <summary>Asks for the terminal in the description of a process, and returns the runtime's options.</summary>
    public string[] AddTo(JsonObject process)
    {
        process["terminal"] = true;
        process["consoleSize"] = new JsonObject { ["height"] = _size.Rows, ["width"] = _size.Columns };
        return ["--console-socket", _path];
    }

    /// <summary>The terminal's master; null if the runtime has ended without one.</summary>
    /// <exception cref="IOException">The runtime does not answer.</exception>
    public SafeFileHandle? Receive(ProcessHandle runtime)
    {
        var ready = Poller.Wait([_listener.SafeHandle.Number(), runtime.Handle.Number()], Limit);
        if (!ready.Contains(_listener.SafeHandle.Number()))
            return ready.Count > 0
                ? null
                : throw new IOException("The container's runtime has not created a terminal in time.");
        using var channel = _listener.Accept();
        // A runtime that fails may have connected before.
        if (channel.Poll(Limit, SelectMode.SelectRead) && channel.Available == 0)
            return null;
        if (Descriptors.Receive(channel) is not [var received])
            throw new IOException("The container's runtime has not sent a terminal.");
        var master = new SafeFileHandle(received.DangerousGetHandle(), ownsHandle: true);
        received.SetHandleAsInvalid();
        return master;
    }

    public void Dispose()
    {
        _listener.Dispose();
        _folder.Dispose();
    }
}
