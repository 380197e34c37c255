using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Picket.Hosting;
using Crux.Picket.Tests.Lab;
using Google.Protobuf;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>Instances outlive the node and the launcher, and end with the machine or with their lease.</summary>
public sealed class SurvivalTests
{
    [Fact]
    public async Task A_launcher_that_hangs_is_named_and_an_instance_that_dies_meanwhile_does_not_count_as_serving()
    {
        const int SigStop = 19;
        await using var lab = await StartAsync();
        var (dying, _) = (await lab.RunAsync(Sleeper("dying")), await lab.RunAsync(Sleeper("healthy")));
        var launcher = LauncherHost.FindPid(lab.LauncherFolder)!.Value;

        Libc.Kill(launcher, SigStop);
        Libc.Kill(dying.Pid, Libc.SigKill);
        await Assert.ThrowsAsync<InstanceRefusedException>(() => lab.Picket.StartAsync(Sleeper("new"), [], Cancel));

        Assert.Contains("launcher does not answer", (await lab.WhenAsync("dying", InstancePhase.Unhealthy)).Reason);
        Assert.Contains("The launcher hangs", Assert.Single(await lab.Picket.ExamineAsync(Cancel)).What);
        await lab.WhenAsync("healthy", InstancePhase.Serving);
        Libc.Kill(launcher, Libc.SigCont);
        await lab.WhenAsync("dying", status => status is { Phase: InstancePhase.Serving, Restarts: 1 });
        await UntilAsync(async () => (await lab.Picket.ExamineAsync(Cancel)).Count == 0, "no finding");
        await lab.RunAsync(Sleeper("new"));
    }

    [Fact]
    public async Task A_chatty_instance_keeps_its_pid_and_every_line_while_the_node_and_the_launcher_are_killed()
    {
        await using var lab = await StartAsync();
        var before = await lab.RunAsync(
            Script("chat", "i=0; while [ ! -e quit ]; do i=$((i+1)); echo $i; echo $i >count; sleep 0.02; done; exit 7")
                .With(it => it.Restart = RestartPolicy.Never)
        );
        var work = Path.Combine(lab.FolderOf("chat"), "work");
        await lab.KillLauncherAsync();
        await UntilAsync(
            () => LauncherHost.FindPid(lab.LauncherFolder) is not null,
            "the node to start another launcher"
        );
        await lab.Flock.CrashAsync(1);
        await ProgressAsync();
        await lab.KillLauncherAsync();
        await ProgressAsync();

        await lab.Flock.StartNodeAsync(1);
        Assert.Equal(before.Pid, Assert.Single(await lab.ListAsync()).Pid);
        await UntilAsync(async () => (await lab.EntriesAsync()).Count == 1, "the instance to be registered again");
        await File.WriteAllTextAsync(Path.Combine(work, "quit"), "", Cancel);
        var after = await lab.WhenAsync("chat", InstancePhase.Failed);
        Assert.Equal("exit code 7", after.LastExit);
        Assert.Equal(string.Concat(Enumerable.Range(1, Count()).Select(i => $"{i}\n")), await lab.LogAsync("chat"));

        int Count() =>
            int.TryParse(File.ReadAllText(Path.Combine(work, "count")), CultureInfo.InvariantCulture, out var count)
                ? count
                : 0;

        Task ProgressAsync()
        {
            var target = Count() + 5;
            return UntilAsync(() => Count() >= target, "the instance to go on");
        }
    }

    [Fact]
    public async Task A_process_that_hangs_is_suspect_before_its_check_fails_and_unhealthy_for_the_next_daemon()
    {
        await using var lab = await StartAsync();
        var command = new[] { "/bin/sh", "-c", "[ ! -e hung ] || exec sleep 600" }.Select(Text);
        await lab.RunAsync(
            Sleeper("a")
                .With(it =>
                    it.Check = new()
                    {
                        Kind = CheckKind.Exec,
                        Command = { command },
                        PeriodMs = 200,
                    }
                )
        );
        await UntilAsync(
            () => new InstanceFolder(lab.FolderOf("a")).ReadState().PassedRun > 0,
            "the launcher to record the check"
        );
        await File.WriteAllTextAsync(Path.Combine(lab.FolderOf("a"), "work", "hung"), "", Cancel);
        await lab.WhenAsync("a", status => status is { Phase: InstancePhase.Serving, Suspect: true });

        await lab.Flock.CrashAsync(1);
        await lab.Flock.StartNodeAsync(1);
        await lab.WhenAsync("a", InstancePhase.Unhealthy);
    }

    [Fact]
    public async Task A_spec_with_fields_of_a_newer_version_changes_no_pid()
    {
        await using var lab = await StartAsync();
        var before = await lab.RunAsync(Sleeper("a"), InstancePhase.Starting);
        await lab.Flock.CrashAsync(1);
        await lab.KillLauncherAsync();
        // Field 100, a varint.
        byte[] newField = [0xA0, 0x06, 0x01];
        await File.AppendAllBytesAsync(Path.Combine(lab.FolderOf("a"), "spec"), newField, Cancel);
        await lab.Flock.StartNodeAsync(1);
        Assert.Equal(
            before.Pid,
            (await lab.RunAsync(InstanceSpec.Parser.ParseFrom([.. Sleeper("a").ToByteArray(), .. newField]))).Pid
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_process_that_only_has_the_recorded_pid_gets_no_signal(bool sameBoot)
    {
        await using var lab = await StartAsync();
        await lab.RunAsync(Once("a", "true"), InstancePhase.Exited);
        await lab.Flock.CrashAsync(1);
        await lab.KillLauncherAsync();
        using var stranger = Process.Start("/bin/sleep", "600");
        try
        {
            var folder = new InstanceFolder(lab.FolderOf("a"));
            var state = folder.ReadState();
            (state.Phase, state.Pid, state.StartTicks) = (
                InstancePhase.Stopping,
                stranger.Id,
                ProcessStat.Of(stranger.Id)!.StartTicks - (sameBoot ? 1u : 0u)
            );
            state.BootId = sameBoot ? state.BootId : "another boot";
            folder.WriteState(state);
            await lab.Flock.StartNodeAsync(1);
            Assert.Equal(0, (await lab.WhenAsync("a", InstancePhase.Stopped)).Pid);
            Assert.False(stranger.HasExited);
        }
        finally
        {
            stranger.Kill();
        }
    }

    [Fact]
    public async Task After_a_power_loss_an_instance_waits_to_be_started_and_keeps_its_port_files_and_log()
    {
        await using var lab = await StartAsync();
        var spec = Script("a", "echo run >>runs; cat runs; exec sleep 600").WithPort();
        var before = await lab.RunAsync(spec);
        await UntilAsync(async () => await lab.LogAsync("a") == "run\n", "the first run");
        var cgroups = new InstanceFolder(lab.FolderOf("a")).ReadState().Cgroups;
        await lab.Flock.CrashAsync(1);
        PicketSystem.KillAll(lab.Context.Options.StateDirectory);
        Assert.False(
            IsAlive(before.Pid) || cgroups.Any(Directory.Exists) || LauncherHost.FindPid(lab.LauncherFolder) is not null
        );

        // Launchers of other tests share this machine's ports, and would take a free one that is low enough.
        var folder = new InstanceFolder(lab.FolderOf("a"));
        var stored = folder.ReadSpec()!;
        stored.Ports["http"] = 31_000 + (Environment.ProcessId % 1_000);
        await File.WriteAllBytesAsync(Path.Combine(folder.Root, "spec"), stored.ToByteArray(), Cancel);
        await lab.Flock.StartNodeAsync(1);
        Assert.Equal(InstancePhase.Stopped, Assert.Single(await lab.ListAsync()).Phase);
        Assert.Equal(stored.Ports["http"], (await lab.RunAsync(spec)).Ports["http"]);
        await UntilAsync(async () => await lab.LogAsync("a") == "run\nrun\nrun\n", "the second run");
    }

    [Fact]
    public async Task Killing_all_also_ends_a_launcher_that_is_still_starting()
    {
        await using var lab = await StartAsync();
        var starting = lab.Picket.StartAsync(Sleeper("a"), [], Cancel);
        await UntilAsync(() => LauncherLog.IsInUse(lab.LauncherFolder), "the node to start a launcher");
        await lab.Flock.CrashAsync(1);
        await starting.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
        PicketSystem.KillAll(lab.Context.Options.StateDirectory);
        Assert.False(LauncherLog.IsInUse(lab.LauncherFolder));
    }

    [Fact]
    public async Task A_shutdown_gives_each_instance_sigterm_and_waits_for_it()
    {
        await using var lab = await StartAsync();
        var status = await lab.RunAsync(
            Script("a", "trap 'sleep 0.2; echo saved >result; exit' TERM; echo ready; sleep 600 & wait"),
            InstancePhase.Starting
        );
        await UntilAsync(async () => await lab.LogAsync("a") == "ready\n", "the trap");
        await LauncherHost.ShutDownAsync(lab.LauncherFolder, Cancel);
        Assert.False(IsAlive(status.Pid));
        Assert.Equal("saved\n", await File.ReadAllTextAsync(Path.Combine(lab.FolderOf("a"), "work", "result"), Cancel));
    }

    [Fact]
    public async Task An_exclusive_instance_runs_only_with_a_lease_even_while_the_node_is_dead()
    {
        await using var lab = await StartAsync();
        await lab.RunAsync(
            Script("a", "trap 'echo term' TERM; while :; do sleep 0.05; done").With(spec => spec.Exclusive = true),
            InstancePhase.NoLease
        );
        await UntilAsync(
            async () =>
            {
                await lab.Picket.ExtendLeaseAsync("a", lab.Context.Clock.Now() + TimeSpan.FromSeconds(3), Cancel);
                return (await lab.ListAsync())[0].Phase == InstancePhase.Serving;
            },
            "the instance to serve"
        );
        var pid = (await lab.ListAsync())[0].Pid;
        await lab.Flock.CrashAsync(1);
        await UntilAsync(() => !IsAlive(pid), "the lease to end the process");
        await UntilAsync(
            () => LauncherHost.FindPid(lab.LauncherFolder) is null,
            "the launcher to exit, with no node and no process"
        );

        await lab.Flock.StartNodeAsync(1);
        var ended = await lab.WhenAsync("a", InstancePhase.NoLease);
        Assert.Equal(("stopped: its lease ran out", 0), (ended.LastExit, ended.Restarts));
        await lab.Picket.ExtendLeaseAsync("a", lab.Context.Clock.Now() + TimeSpan.FromMinutes(10), Cancel);
        await lab.WhenAsync("a", status => status.Pid != 0);
    }

    [Fact]
    public async Task The_launcher_refuses_another_protocol_version_and_survives_garbage()
    {
        await using var lab = await StartAsync();
        var status = await lab.RunAsync(Sleeper("a"), InstancePhase.Starting);
        var launcher = LauncherHost.FindPid(lab.LauncherFolder);
        var random = new Random(87);
        for (var i = 0; i < 100; i++)
        {
            var garbage = new byte[random.Next(4, 40)];
            random.NextBytes(garbage);
            await SendAsync(i % 2 == 0 ? garbage : [.. BitConverter.GetBytes(garbage.Length), .. garbage]);
        }
        Assert.Contains(
            "protocol version 1, not 2",
            await SendAsync(Wire.Frame(new Request { Version = 2, Stop = "a" })),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "instance id",
            await SendAsync(
                Wire.Frame(
                    new Request
                    {
                        Version = 1,
                        Start = new() { Spec = Sleeper("../a") },
                    }
                )
            ),
            StringComparison.Ordinal
        );
        Assert.Equal(launcher, LauncherHost.FindPid(lab.LauncherFolder));
        Assert.True(IsAlive(status.Pid));

        async Task<string> SendAsync(byte[] bytes)
        {
            using var folder = Libc.Open(lab.LauncherFolder, Libc.PathOnly);
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(Wire.EndPoint(folder), Cancel);
            await using var stream = new NetworkStream(socket);
            await stream.WriteAsync(bytes, Cancel);
            socket.Shutdown(SocketShutdown.Send);
            try
            {
                return (await Wire.ReadAsync(Reply.Parser, stream, Wire.MaxReplyBytes, Cancel)).Problem;
            }
            catch (IOException)
            {
                return "";
            }
        }
    }
}
