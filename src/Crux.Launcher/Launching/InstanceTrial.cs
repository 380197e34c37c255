using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>Runs one short instance under a launcher of its own, to find out whether this machine can.</summary>
public static class InstanceTrial
{
    private const string Id = "check",
        Value = "a 'b' $c";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60),
        Pause = TimeSpan.FromMilliseconds(10);

    /// <summary>Returns the launcher's warnings about what it can't isolate or limit.</summary>
    /// <param name="folder">An empty folder. It is deleted afterwards.</param>
    /// <exception cref="InstanceRefusedException">The instance did not run as it should.</exception>
    /// <exception cref="IOException">A program is missing, or the folder can't be used.</exception>
    public static async Task<IReadOnlyList<string>> RunAsync(string folder)
    {
        File.SetUnixFileMode(folder, Modes.Searchable);
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            using var launcher = StartLauncher(folder);
            try
            {
                await WaitForAsync(launcher, folder, limit.Token);
                await StartAsync(folder, limit.Token);
                return await FinishAsync(folder, limit.Token);
            }
            finally
            {
                launcher.Signal(Libc.SigKill);
                Libc.WaitPid(launcher.Pid, out _, 0);
            }
        }
        catch (OperationCanceledException)
        {
            throw new InstanceRefusedException($"It did not end within {Limit.TotalSeconds} s.");
        }
        finally
        {
            LauncherHost.KillAll(folder);
            Trash.Delete(folder);
        }
    }

    private static ProcessHandle StartLauncher(string folder)
    {
        var runtime = DotnetRuntime.Find();
        using var log = Libc.Open(Path.Combine(folder, "output"), Libc.WriteOnly | Libc.Create);
        // Transient, so that it exits by itself if this process is killed.
        string[] command = [runtime.Fulcrum, "launcher", "--folder", folder, "--transient"];
        return ProcessHandle.OfChild(
            Spawner.Start(command, [$"DOTNET_ROOT={runtime.Root}", "DOTNET_EnableDiagnostics=0"], new(log))
        );
    }

    private static async Task WaitForAsync(ProcessHandle launcher, string folder, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await using var call = await LauncherCall.OpenAsync(
                    folder,
                    new Request { Watch = true },
                    cancellationToken
                );
                return;
            }
            catch (InstanceRefusedException)
            {
                if (launcher.WaitForExit(Pause))
                    break;
            }
        }
        var output = await File.ReadAllTextAsync(Path.Combine(folder, "output"), cancellationToken);
        throw new InstanceRefusedException($"The launcher exited: {output.Trim()}");
    }

    private static async Task StartAsync(string folder, CancellationToken cancellationToken)
    {
        string[] command = [Spawner.Tool("sh"), "-c", "echo \"$CHECK\" && test . -ef \"$HOME\""];
        var spec = new InstanceSpec
        {
            Id = Id,
            Instance = "check1_0",
            Job = true,
            Command = { command.Select(Text) },
            Environment =
            {
                new Variable { Name = "CHECK", Value = Text(Value) },
            },
            CpuMillis = 1_000,
            MemoryBytes = 128 << 20,
        };
        var share = Directory.CreateDirectory(Path.Combine(folder, "share")).FullName;
        var start = new StartCall
        {
            Spec = spec,
            NodeAddress = "127.0.0.1",
            SocketFolder = share,
        };
        await using var call = await LauncherCall.OpenAsync(folder, new Request { Start = start }, cancellationToken);
        await call.ReceiveAsync(cancellationToken);
        await call.TrySendAsync(new Request { Proceed = true }, cancellationToken);
        await call.ReceiveAsync(cancellationToken);

        static Template Text(string text) => new() { Parts = { new TemplatePart { Literal = text } } };
    }

    private static async Task<IReadOnlyList<string>> FinishAsync(string folder, CancellationToken cancellationToken)
    {
        await using var call = await LauncherCall.OpenAsync(folder, new Request { Watch = true }, cancellationToken);
        while (true)
        {
            var snapshot = (await call.ReceiveAsync(cancellationToken)).Snapshot;
            if (snapshot?.Instances is not [{ State: { Phase: InstancePhase.Exited or InstancePhase.Failed } state }])
                continue;
            var output = state.LastOutput.Trim();
            return state.Phase == InstancePhase.Exited && output.EndsWith(Value, StringComparison.Ordinal)
                ? snapshot.Warnings
                : throw new InstanceRefusedException(
                    $"It ended with {state.LastExit}, and printed '{output.ReplaceLineEndings(" ")}'."
                );
        }
    }
}
