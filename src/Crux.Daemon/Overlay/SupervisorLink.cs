using System.Globalization;
using System.Text;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Win32.SafeHandles;

namespace Crux.Daemon.Overlay;

/// <summary>A supervised daemon's side of protocol 1. Old images speak the other side, so it must never change.</summary>
/// <remarks>
/// The daemon gets the image's arguments and the variables below. It writes its systemd notifications to a pipe, one on each line.
/// It stops at the end of its standard input, and exits with <see cref="ExitCode.HandOver"/> after it has stored a trial.
/// </remarks>
internal sealed class SupervisorLink(int pipe) : ISystemdNotifier
{
    /// <summary>The pipe's descriptor; the running build; the image's executable; and "1" if the output goes to the journal.</summary>
    public const string PipeVariable = "CRUX_OVERLAY_PIPE",
        BuildVariable = "CRUX_OVERLAY_BUILD",
        ImageVariable = "CRUX_OVERLAY_IMAGE",
        JournalVariable = "CRUX_OVERLAY_JOURNAL";

    public bool IsEnabled => true;

    public string Build { get; } = Environment.GetEnvironmentVariable(BuildVariable) ?? "";

    /// <summary>Ends when the supervisor asks this daemon to stop.</summary>
    public Task StopAsked { get; } =
        Task.Factory.StartNew(
            () => Console.OpenStandardInput().CopyTo(Stream.Null, 1),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    /// <summary>Null if this process has no supervisor. Call it on the main thread, before the node is made.</summary>
    public static SupervisorLink? Find()
    {
        if (!int.TryParse(Environment.GetEnvironmentVariable(PipeVariable), CultureInfo.InvariantCulture, out var pipe))
            return null;
        ProcessCalls.EndWithParent();
        var link = new SupervisorLink(pipe);
        Plumbing.RunningBuild.Overlay = link.Build.Split('@')[0];
        if (Path.GetDirectoryName(Environment.GetEnvironmentVariable(ImageVariable)) is { } image)
            Plumbing.RunningBuild.ImageDirectory = image;
        return link;
    }

    public void Notify(ServiceState state)
    {
        try
        {
            using var stream = new FileStream(
                new SafeFileHandle(pipe, ownsHandle: false),
                FileAccess.Write,
                bufferSize: 0
            );
            stream.Write(Encoding.UTF8.GetBytes($"{state}\n"));
        }
        catch (IOException)
        {
            // The supervisor is gone, which also ends this process.
        }
    }
}
