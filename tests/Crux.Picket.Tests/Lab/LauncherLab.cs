using System.Diagnostics;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using static Crux.Picket.Tests.Lab.PicketLab;

namespace Crux.Picket.Tests.Lab;

/// <summary>A node whose launcher the test starts, as systemd would. A wrapper gives that launcher other rights or other programs.</summary>
internal sealed class LauncherLab : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("crux-").FullName;
    private readonly string[] _wrapper;
    private Process? _launcher;

    private LauncherLab(string[] wrapper) => (_wrapper, Node) = (wrapper, new PicketLab(_folder));

    public PicketLab Node { get; }

    /// <summary>The root directory as the launcher sees it.</summary>
    public string Root => $"/proc/{Pid}/root";

    public int Pid => _launcher!.Id;

    /// <param name="wrapper">A command that ends by running its further arguments in the same process.</param>
    public static async Task<LauncherLab> StartAsync(params string[] wrapper)
    {
        var lab = new LauncherLab(wrapper);
        lab.StartLauncher();
        await UntilAsync(() => File.Exists(Path.Combine(lab._folder, Wire.SocketName)), "the launcher's socket");
        await lab.Node.Flock.StartNodeAsync(1);
        return lab;
    }

    /// <summary>A wrapper that runs a shell script in a mount namespace of its own first.</summary>
    public static string[] AfterMounts(string script) =>
        ["unshare", "--mount", "sh", "-ec", $"{script}; exec \"$@\"", "sh"];

    public void StartLauncher()
    {
        string[] command = [.. _wrapper, DotnetRuntime.Find().Fulcrum, "launcher", "--folder", _folder];
        var info = new ProcessStartInfo(command[0], command[1..]) { RedirectStandardError = true };
        (info.Environment["DOTNET_ROOT"], info.Environment["DOTNET_EnableDiagnostics"]) = (
            DotnetRuntime.Find().Root,
            "0"
        );
        _launcher?.Dispose();
        _launcher = Process.Start(info);
    }

    public async Task KillLauncherAsync()
    {
        _launcher!.Kill();
        await _launcher.WaitForExitAsync(CancellationToken.None);
    }

    public InstanceState StateOf(string id) => new InstanceFolder(Node.FolderOf(id)).ReadState();

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        await KillLauncherAsync();
        _launcher!.Dispose();
        LauncherHost.KillAll(_folder);
        Directory.Delete(_folder, recursive: true);
    }
}
