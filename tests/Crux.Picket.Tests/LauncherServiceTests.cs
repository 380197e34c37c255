using System.Diagnostics;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>A launcher that runs as its own service, as under systemd.</summary>
public sealed class LauncherServiceTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("crux-").FullName;
    private readonly List<Process> _launchers = [];

    private string[] Command => [DotnetRuntime.Find().Fulcrum, "launcher", "--folder", _folder];

    [Fact]
    public async Task Instances_outlive_a_restart_of_the_service_and_end_with_stop_all()
    {
        var first = Start(Command);
        await using var lab = await StartNodeAsync();
        var before = await lab.RunAsync(Sleeper("a"), InstancePhase.Starting);
        Assert.Equal(3, await ExitCodeAsync(Start(Command)));
        Libc.Kill(first.Id, Libc.SigTerm);
        Assert.Equal(0, await ExitCodeAsync(first));

        Start(Command);
        await UntilAsync(
            async () => await Record.ExceptionAsync(() => lab.Picket.StartAsync(Sleeper("b"), [], Cancel)) is null,
            "the second launcher"
        );
        Assert.Equal(before.Pid, (await lab.ListAsync())[0].Pid);
        Assert.False(
            Directory.Exists(LauncherHost.FolderOf(lab.Context.Options.StateDirectory)),
            "The node starts no launcher of its own."
        );
        Assert.Equal(0, await ExitCodeAsync(Start([.. Command, "--stop-all"])));
        Assert.False(IsAlive(before.Pid));
    }

    [Fact]
    public async Task A_full_disk_refuses_the_start_and_leaves_no_partial_artifact()
    {
        // The small disk needs a mount namespace.
        if (!MountView.IsAvailable())
            return;
        var artifacts = Directory.CreateDirectory(Path.Combine(_folder, "artifacts")).FullName;
        var launcher = Start([
            "unshare",
            "--mount",
            "sh",
            "-c",
            "mount -t tmpfs -o size=256k tmpfs \"$0\" && exec \"$@\"",
            artifacts,
            .. Command,
        ]);
        await using var lab = await StartNodeAsync();
        var refused = await Assert.ThrowsAsync<InstanceRefusedException>(() =>
            lab.RunAsync(Sleeper("a"), archive: lab.Pack(("large", new byte[4 << 20])))
        );
        Assert.Contains("is full", refused.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries($"/proc/{launcher.Id}/root{artifacts}"));
        await lab.RunAsync(Once("a", "test -e small"), InstancePhase.Exited, lab.Pack(("small", [])));
    }

    [Fact]
    public async Task The_node_can_not_make_the_launcher_mount_a_folder_of_another_user()
    {
        // With one uid there is no other user.
        if (!IsIsolated || !MountView.IsAvailable())
            return;
        Start([.. Command, "--user", "65534"]);
        await using var lab = await StartNodeAsync();
        await lab.ListAsync();
        var start = new StartCall
        {
            Spec = Sleeper("a"),
            NodeAddress = "127.0.0.1",
            SocketFolder = "/usr",
        };
        await using var call = await LauncherCall.OpenAsync(_folder, new Request { Start = start }, Cancel);
        await call.ReceiveAsync(Cancel);
        await call.TrySendAsync(new Request { Proceed = true }, Cancel);
        Assert.Contains(
            "/usr does not belong",
            (await Assert.ThrowsAsync<InstanceRefusedException>(() => call.ReceiveAsync(Cancel))).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_launcher_whose_folder_is_removed_kills_its_instances_and_exits()
    {
        var launcher = Start(Command);
        await using var lab = await StartNodeAsync();
        var status = await lab.RunAsync(Sleeper("a"), InstancePhase.Starting);
        Directory.Move(Path.Combine(_folder, "instances"), Path.Combine(_folder, "removed"));
        Assert.Equal(0, await ExitCodeAsync(launcher));
        Assert.False(IsAlive(status.Pid));
    }

    public void Dispose()
    {
        _launchers.ForEach(launcher => launcher.Kill());
        LauncherHost.KillAll(_folder);
        _launchers.ForEach(launcher => launcher.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<int> ExitCodeAsync(Process process)
    {
        await UntilAsync(() => process.HasExited, "the launcher to exit");
        return process.ExitCode;
    }

    private async Task<PicketLab> StartNodeAsync()
    {
        await UntilAsync(() => File.Exists(Path.Combine(_folder, Wire.SocketName)), "the launcher's socket");
        var lab = new PicketLab(_folder);
        await lab.Flock.StartNodeAsync(1);
        return lab;
    }

    private Process Start(string[] command)
    {
        var info = new ProcessStartInfo(command[0], command[1..]) { RedirectStandardError = true };
        (info.Environment["DOTNET_ROOT"], info.Environment["DOTNET_EnableDiagnostics"]) = (
            DotnetRuntime.Find().Root,
            "0"
        );
        _launchers.Add(Process.Start(info)!);
        return _launchers[^1];
    }
}
