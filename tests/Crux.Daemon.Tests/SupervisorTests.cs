using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using Crux.Overlay;

namespace Crux.Daemon.Tests;

/// <summary>The image's fulcrum on a node whose state names an overlay. Each build is a script.</summary>
public sealed class SupervisorTests : IDisposable
{
    private const string Ready = "echo READY=1 >&$CRUX_OVERLAY_PIPE",
        Daemon = "exec \"$CRUX_OVERLAY_IMAGE\" \"$@\"",
        Serves = " serves on ";
    private const int LongMs = 600_000;
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly DaemonFiles _files = new();
    private readonly OverlayStore _store;

    public SupervisorTests()
    {
        var folder = _files.Directory;
        foreach (var name in new[] { "state1", "flock", "tests", "mill" })
            folder = Directory.CreateDirectory(Path.Combine(folder, name), Private).FullName;
        _store = new OverlayStore(folder);
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("kill -SEGV $$", LongMs, LongMs, LongMs, "was ended by signal 11")]
    [InlineData("exit 0", LongMs, LongMs, LongMs, "exited with code 0")]
    [InlineData("sleep 600", 1000, LongMs, LongMs, "did not start within 1 s")]
    [InlineData(Ready + "; sleep 600", LongMs, 1000, LongMs, "did not reach the flock")]
    [InlineData(Ready + "; sleep 600", LongMs, LongMs, 400, "hung for 0.4 s")]
    public async Task A_trial_that_fails_gives_way_to_the_build_before_it(
        string script,
        int startMs,
        int confirmMs,
        int watchdogMs,
        string reason
    )
    {
        var (good, bad) = (Build(1, "echo the old build; cat"), Build(2, $"echo last words >&2; {script}"));
        _store.Write(
            new OverlayState
            {
                Current = good,
                Trial = new OverlayOrder(bad) { StartLimitMs = startMs, ConfirmLimitMs = confirmMs },
            }
        );
        await using var fulcrum = Start(("WATCHDOG_USEC", $"{watchdogMs}000"));
        await fulcrum.Says("the old build");
        var state = _store.Read(out _);
        Assert.Equal((good, "last words"), (state.Wanted(), state.Failure.LastOutput));
        Assert.Contains(reason, state.Failure.Reason);
    }

    [Fact]
    public async Task An_interrupted_trial_and_a_build_that_keeps_crashing_lead_back_to_the_image()
    {
        _store.Write(
            new OverlayState
            {
                Current = Build(1, "echo crash; exit 1"),
                Trial = Build(2, "cat"),
                TrialStarts = 2,
            }
        );
        await using var fulcrum = Start();
        await fulcrum.Says(Serves);
        Assert.Equal(3, fulcrum.Output.AsSpan().Count("crash\n"));
        Assert.Null(_store.Read(out _).Wanted());
        Assert.Contains("fulcrum_2 was interrupted twice", _store.Read(out _).Failure.Reason);
    }

    [Fact]
    public async Task A_refused_start_keeps_the_overlay()
    {
        _store.Write(new OverlayState { Current = Build(1, "exit 3") });
        await using var fulcrum = Start();
        Assert.Equal(3, await fulcrum.Exit());
        Assert.NotNull(_store.Read(out _).Wanted());
    }

    [Fact]
    public async Task A_boot_takes_the_overlay_with_no_flock_and_systemd_hears_of_it()
    {
        _store.Write(new OverlayState { Current = Build(1, $"echo \"overlay without [$NOTIFY_SOCKET]\"; {Daemon}") });
        var path = Path.Combine(_files.Directory, "notify");
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(path));
        await using var fulcrum = Start(("NOTIFY_SOCKET", path), ("WATCHDOG_USEC", "15000000"));
        await HearsAsync("READY=1", "WATCHDOG=1");
        await fulcrum.Says("overlay without []");

        await using var second = Start();
        Assert.Equal(3, await second.Exit());
        Assert.DoesNotContain("overlay without", second.Output);

        fulcrum.Signal("TERM");
        await HearsAsync("STOPPING=1");
        Assert.Equal(0, await fulcrum.Exit());
        Assert.Contains("Gone.", fulcrum.Output);

        async Task HearsAsync(params HashSet<string> words)
        {
            for (var buffer = new byte[4096]; words.Count > 0; )
                words.Remove(
                    Encoding.UTF8.GetString(
                        buffer,
                        0,
                        await systemd.ReceiveAsync(buffer, Cancel).AsTask().WaitAsync(FulcrumProcess.Patience, Cancel)
                    )
                );
        }
    }

    [Fact]
    public async Task A_killed_supervisor_takes_even_a_frozen_daemon_with_it()
    {
        _store.Write(new OverlayState { Current = Build(1, $"echo $$ >pid; {Daemon}") });
        await using var fulcrum = Start();
        await fulcrum.Says(Serves);
        await RunAsync("kill -STOP $(cat pid)");
        fulcrum.Signal("KILL");
        await RunAsync("flock --timeout 40 state1/flock/tests/mill/lock true || { kill -KILL $(cat pid); false; }");
    }

    [Fact]
    public async Task An_overlay_that_another_user_could_have_chosen_is_not_run()
    {
        _store.Write(new OverlayState { Current = Build(1, "exit 0") });
        // Only real root can give a folder away.
        await RunAsync("chown 1 state1 || chmod o+w state1");
        await using var fulcrum = Start();
        Assert.Equal(3, await fulcrum.Exit());
        Assert.Contains("Another user can change", fulcrum.Output);
    }

    [Fact]
    public async Task A_damaged_state_file_starts_the_image()
    {
        _store.Write(new OverlayState());
        await File.WriteAllTextAsync(Path.Combine(_store.Folder, "state"), "damaged", Cancel);
        await using var fulcrum = Start();
        await fulcrum.Says("can't be read, so this node runs the installed fulcrum");
        await fulcrum.Says(Serves);
    }

    public void Dispose() => _files.Dispose();

    private FulcrumProcess Start(params (string, string)[] environment) =>
        FulcrumProcess.Start(_files.Directory, _files.Flags("run", 1), environment);

    private async Task RunAsync(string script)
    {
        using var shell = Process.Start(
            new ProcessStartInfo("sh", ["-c", script]) { WorkingDirectory = _files.Directory }
        )!;
        await shell.WaitForExitAsync(Cancel);
        Assert.Equal(0, shell.ExitCode);
    }

    private OverlayOrder Build(int number, string script)
    {
        var order = new OverlayOrder
        {
            Sequence = number,
            Instance = $"fulcrum_{number}",
            Checksum = $"sha256:{number:x64}",
            Exec = "fulcrum",
            StartLimitMs = LongMs,
            ConfirmLimitMs = LongMs,
        };
        var program = _store.ProgramOf(order);
        Directory.CreateDirectory(Path.GetDirectoryName(program)!);
        File.WriteAllText(program, $"#!/bin/bash\n{script}\n");
        File.SetUnixFileMode(program, Private);
        return order;
    }
}
