using System.Diagnostics;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using static Crux.Contracts.Instances.ReplicaCommand;

namespace Crux.Picket.Tests.Replicas;

/// <summary>Two guests with the real DRBD, each with a launcher and no daemon. The script <c>tests/guests/site</c> runs them.</summary>
internal sealed class GuestPair : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("crux-").FullName;
    private readonly List<Process> _relays = [];

    private GuestPair()
    {
        One = new(this, 1, Path.Combine(_folder, "relay1"));
        Two = new(this, 2, Path.Combine(_folder, "relay2"));
    }

    /// <summary>Whether <c>./test</c> has fetched the guests' kernel, and this is the machine's root.</summary>
    public static bool IsAvailable =>
        Environment.GetEnvironmentVariable("CRUX_TEST_GUESTS") is { Length: > 0 } && Environment.IsPrivilegedProcess;

    public GuestLauncher One { get; }

    public GuestLauncher Two { get; }

    public string Folder => Path.Combine(_folder, "site");

    public static async Task<GuestPair> StartAsync()
    {
        Assert.SkipUnless(IsAvailable, "It needs root and the guests' kernel.");
        var pair = new GuestPair();
        try
        {
            await pair.DoAsync("up", "2");
            await Task.WhenAll(pair.StartLauncherAsync(pair.One), pair.StartLauncherAsync(pair.Two));
            return pair;
        }
        catch
        {
            await pair.DisposeAsync();
            throw;
        }
    }

    /// <summary>Makes two equal copies, and opens the first without content.</summary>
    public async Task CreateAsync(long sizeBytes)
    {
        await LinkAsync();
        await Task.WhenAll(CreateOnAsync(One, Two), CreateOnAsync(Two, One));
        await One.UntilAsync("the first connection", view => view.PeerDisk == DiskState.Inconsistent);
        await One.DoAsync(SkipFirstResync);
        await UntilInSyncAsync();
        await One.DoAsync(Promote, Open);

        async Task CreateOnAsync(GuestLauncher own, GuestLauncher peer)
        {
            await own.CallAsync(
                new()
                {
                    Command = Create,
                    Id = own.Name,
                    Peer = peer.Name,
                    SizeBytes = sizeBytes,
                }
            );
            await own.DoAsync(Attach, Connect);
        }
    }

    /// <summary>Tells each launcher the other's key, as their daemons do.</summary>
    public async Task LinkAsync()
    {
        var first = await One.LinkAsync();
        var second = await Two.LinkAsync(first);
        await One.LinkAsync(second);
    }

    public async Task UntilInSyncAsync()
    {
        foreach (var guest in new[] { One, Two })
            await guest.UntilAsync("two current copies", view =>
                view is { Link: CopyLink.Connected, Disk: DiskState.UpToDate, PeerDisk: DiskState.UpToDate }
            );
    }

    /// <summary>Runs a command of the script, and returns its output.</summary>
    public async Task<string> DoAsync(params string[] command)
    {
        using var process = Start(command);
        var output = process.StandardOutput.ReadToEndAsync(CancellationToken.None);
        var errors = await process.StandardError.ReadToEndAsync(CancellationToken.None);
        await process.WaitForExitAsync(CancellationToken.None);
        Assert.True(process.ExitCode == 0, $"site {string.Join(' ', command)}\n{await output}\n{errors}");
        return (await output).Trim();
    }

    public async ValueTask DisposeAsync()
    {
        var shared = Path.Combine(Folder, "shared");
        var logs = Directory.GetFiles(Folder, "*.console").Concat(Directory.GetFiles(shared, "*.launcher.log"));
        foreach (var log in logs)
            TestContext.Current.TestOutputHelper?.WriteLine(
                string.Join('\n', File.ReadLines(log).TakeLast(25).Prepend($"--- {log}"))
            );
        // It also ends the relays, which are in the guests' network.
        await DoAsync("down");
        _relays.ForEach(relay => relay.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    private static string FindScript(string? folder) =>
        Path.Combine(folder!, "tests/guests/site") is var script && File.Exists(script)
            ? script
            : FindScript(Path.GetDirectoryName(folder));

    private Process Start(string[] command)
    {
        var info = new ProcessStartInfo(FindScript(AppContext.BaseDirectory), command)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        info.Environment["SITE"] = Folder;
        info.Environment["SITE_OWNER"] = $"{Environment.ProcessId}";
        return Process.Start(info)!;
    }

    // Two relays bring the launcher's socket to this machine, within the guests' network.
    private async Task StartLauncherAsync(GuestLauncher guest)
    {
        var runtime = DotnetRuntime.Find();
        var fulcrum = Environment.GetEnvironmentVariable("CRUX_FULCRUM") is { Length: > 0 } chosen
            ? chosen
            : runtime.Fulcrum;
        var settings =
            $"DOTNET_ROOT={runtime.Root} DOTNET_EnableDiagnostics=0 DOTNET_EnableWriteXorExecute=0 DOTNET_TieredPGO=0";
        await DoAsync("service", $"{guest.Number}", "launcher", $"{settings} exec {fulcrum} launcher");
        await DoAsync(
            "service",
            $"{guest.Number}",
            "relay",
            $"exec socat TCP-LISTEN:98,fork,reuseaddr UNIX:{GuestLauncher.Folder}/launcher.sock"
        );
        var socket = Path.Combine(Directory.CreateDirectory(guest.Relay).FullName, "launcher.sock");
        string[] relay =
        [
            "client",
            $"{Folder}/tools/usr/bin/socat",
            "-lf/dev/null",
            $"UNIX-LISTEN:{socket},fork",
            $"TCP:{guest.Address}:98",
        ];
        lock (_relays)
            _relays.Add(Start(relay));
        await guest.UntilUpAsync();
    }
}
