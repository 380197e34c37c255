using System.Diagnostics;
using System.Globalization;
using System.IO.Pipes;
using Crux.Overlay;
using Microsoft.Extensions.Hosting.Systemd;

namespace Crux.Daemon.Overlay;

/// <summary>One run of a build as a child process: the supervisor's side of <see cref="SupervisorLink"/>.</summary>
internal sealed class SupervisedDaemon : IDisposable
{
    /// <summary>How long to wait for the rest of its output. A process that it left behind may keep the pipes open.</summary>
    private static readonly TimeSpan OutputLimit = TimeSpan.FromMilliseconds(500);

    private readonly OutputTail _tail = new();
    private readonly Process _process;
    private readonly Thread[] _copies;
    private volatile bool _isReady;
    private int _notifications;

    /// <summary>The calling thread must outlive the child, which is killed when that thread ends.</summary>
    /// <param name="relay">Gets the notifications that systemd should hear.</param>
    /// <exception cref="System.ComponentModel.Win32Exception">The program can't be started.</exception>
    public SupervisedDaemon(string program, OverlayOrder order, TimeSpan watchdog, Action<string> relay)
    {
        var pipe = new AnonymousPipeServerStream(PipeDirection.In, HandleInheritability.Inheritable);
        var start = BuildCommand.For(program, ProcessCalls.Arguments);
        start.Environment[SupervisorLink.PipeVariable] = pipe.GetClientHandleAsString();
        start.Environment[SupervisorLink.BuildVariable] = OverlayRules.BuildOf(order);
        start.Environment[SupervisorLink.ImageVariable] = ProcessCalls.Program;
        start.Environment[SupervisorLink.JournalVariable] = SystemdHelpers.IsSystemdService() ? "1" : "0";
        start.Environment["WATCHDOG_USEC"] = ((long)watchdog.TotalMicroseconds).ToString(CultureInfo.InvariantCulture);
        try
        {
            _process = Process.Start(start)!;
        }
        finally
        {
            pipe.DisposeLocalCopyOfClientHandle();
            Background(() => Listen(pipe, relay));
        }
        var (output, error) = (_process.StandardOutput.BaseStream, _process.StandardError.BaseStream);
        _copies =
        [
            Background(() => Copy(output, Console.OpenStandardOutput())),
            Background(() => Copy(error, Console.OpenStandardError())),
        ];
    }

    public bool IsReady => _isReady;

    /// <summary>Whether it has notified since the last call.</summary>
    public bool TakeNotifications() => Interlocked.Exchange(ref _notifications, 0) > 0;

    public bool WaitForExit(TimeSpan limit) => _process.WaitForExit(limit);

    public void AskToStop() => _process.StandardInput.Close();

    /// <summary>Kills it if it still runs. A launcher that it started is not its descendant, so instances are not affected.</summary>
    public (int Code, string LastOutput) End()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        Array.ForEach(_copies, copy => copy.Join(OutputLimit));
        return (_process.ExitCode, _tail.ToString());
    }

    public void Dispose()
    {
        AskToStop();
        _process.Dispose();
    }

    private static Thread Background(ThreadStart work)
    {
        var thread = new Thread(work) { IsBackground = true };
        thread.Start();
        return thread;
    }

    private void Listen(Stream pipe, Action<string> relay)
    {
        using var reader = new StreamReader(pipe);
        while (reader.ReadLine() is { } line)
        {
            Interlocked.Increment(ref _notifications);
            _isReady |= line == "READY=1";
            if (line == "READY=1" || line.StartsWith("STATUS=", StringComparison.Ordinal))
                relay(line);
        }
    }

    private void Copy(Stream from, Stream to)
    {
        using Stream source = from,
            target = to;
        var buffer = new byte[4096];
        while (source.Read(buffer) is > 0 and var length)
        {
            _tail.Add(buffer.AsSpan(0, length));
            try
            {
                target.Write(buffer, 0, length);
            }
            catch (IOException)
            {
                // A log on a full disk must not stop the node.
            }
        }
    }
}
