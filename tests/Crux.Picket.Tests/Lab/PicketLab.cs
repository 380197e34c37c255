using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using Crux.Contracts.Files;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;
using Crux.Machines.Registry;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.Picket.Dns;
using Crux.Picket.Hosting;
using Crux.Picket.Proxy;
using Crux.System.Tests.Lab;

namespace Crux.Picket.Tests.Lab;

/// <summary>Real nodes that run only picket, its proxy and DNS, each with a real launcher. Methods without a node number use node 1.</summary>
internal sealed class PicketLab : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private readonly Dictionary<string, (NodeContext Context, PicketSystem Picket)> _nodes = [];

    public PicketLab(string? launcher = null, string? dns = null) =>
        Flock = new SystemsFlock(
            new SystemEntry("picket", context =>
                (_nodes[context.Options.Name] = (context, new PicketSystem(context))).Item2
            ),
            new SystemEntry("proxy", (context, earlier) => new ProxySystem(context, earlier.Get<PicketSystem>())),
            new SystemEntry("dns", context => new DnsSystem(context))
        )
        {
            Configure = (_, options) =>
                (options.Launcher, options.Dns, options.Consent) = (
                    launcher,
                    options.Name == "n1" ? dns : null,
                    Consent
                ),
        };

    /// <summary>Whether instances get their own uids here. They don't in a user namespace with one uid.</summary>
    public static bool IsIsolated => Libc.EffectiveUser() == 0 && ReservedUsers.Range.Count > 0;

    public static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public SystemsFlock Flock { get; }

    /// <summary>The consent file of the nodes that start from now on.</summary>
    public string? Consent { get; set; }

    public PicketSystem Picket => PicketOf(1);

    public NodeContext Context => _nodes["n1"].Context;

    public string LauncherFolder => Context.Options.Launcher ?? LauncherHost.FolderOf(Context.Options.StateDirectory);

    public static async Task<PicketLab> StartAsync()
    {
        var lab = new PicketLab();
        await lab.Flock.StartNodeAsync(1);
        return lab;
    }

    public static bool IsAlive(int pid) => ProcessStat.Of(pid) is { IsZombie: false };

    public static Task UntilAsync(Func<bool> holds, string what) =>
        Eventually.HoldsAsync(Limit, () => holds() ? null : what, Cancel);

    public static Task UntilAsync(Func<Task<bool>> holds, string what) =>
        Eventually.HoldsAsync(Limit, async () => await holds() ? null : what, Cancel);

    public PicketSystem PicketOf(int node) => _nodes[$"n{node}"].Picket;

    public string FolderOf(string id) => Path.Combine(LauncherFolder, "instances", id);

    public async Task<IReadOnlyList<InstanceStatus>> ListAsync(int node = 1) =>
        await PicketOf(node).WatchAsync(Cancel).FirstAsync(Cancel);

    public async Task<InstanceStatus> RunAsync(
        InstanceSpec spec,
        InstancePhase until = InstancePhase.Serving,
        string? archive = null
    )
    {
        if (archive is not null)
            spec.Artifact = ChecksumOf(archive);
        await Picket.StartAsync(spec, archive is null ? [] : [archive], Cancel);
        return await WhenAsync(spec.Id, status => status.Phase == until);
    }

    public Task<InstanceStatus> WhenAsync(string id, InstancePhase phase) =>
        WhenAsync(id, status => status.Phase == phase);

    public async Task<InstanceStatus> WhenAsync(string id, Func<InstanceStatus, bool> holds)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        limit.CancelAfter(Limit);
        InstanceStatus? last = null;
        try
        {
            return await Picket
                .WatchAsync(limit.Token)
                .Select(list => last = list.FirstOrDefault(it => it.Id == id))
                .OfType<InstanceStatus>()
                .FirstAsync(holds, limit.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"The last status was {last}, and the log ended with: {await LogAsync(id, 20)}");
        }
    }

    public async Task<string> LogAsync(string id, int lines = int.MaxValue, bool follow = false)
    {
        using var log = new MemoryStream();
        await foreach (var chunk in Picket.ReadLogAsync(id, lines, follow, Cancel))
            log.Write(chunk.Data.Span);
        return Encoding.UTF8.GetString(log.ToArray());
    }

    /// <summary>Runs a shell script inside an instance. Returns its output, then <c>!</c> and its exit code unless that is 0.</summary>
    public async Task<string> ShellAsync(string id, string script, params ReadOnlyMemory<byte>[] input)
    {
        var parts = await Picket
            .ExecAsync(id, ["sh", "-c", script], input.ToAsyncEnumerable(), Cancel)
            .ToListAsync(Cancel);
        return string.Concat(parts.Select(part => part.Output.ToStringUtf8() + part.Error.ToStringUtf8()))
                .ReplaceLineEndings(" ")
                .Trim() + (parts[^1].ExitCode == 0 ? "" : $"!{parts[^1].ExitCode}");
    }

    public async Task<InstanceStatus> StopAsync(string id)
    {
        await Picket.StopAsync(id, Cancel);
        return await WhenAsync(id, InstancePhase.Stopped);
    }

    public async Task RefusesAsync(string reason, InstanceSpec spec, params IReadOnlyList<string> paths) =>
        Assert.Contains(
            reason,
            (await Assert.ThrowsAsync<InstanceRefusedException>(() => Picket.StartAsync(spec, paths, Cancel))).Message,
            StringComparison.Ordinal
        );

    /// <summary>Whether any file of the launcher contains the text.</summary>
    public async Task<bool> StoresAsync(string text)
    {
        using var grep = global::System.Diagnostics.Process.Start("grep", ["-rqsF", text, LauncherFolder]);
        await grep.WaitForExitAsync(Cancel);
        return grep.ExitCode == 0;
    }

    /// <summary>What the node's heartbeater lists now.</summary>
    public async Task<IReadOnlyList<ServiceEntry>> EntriesAsync()
    {
        using var done = new CancellationTokenSource();
        var entries = (await Context.Heartbeater.SubscribeAsync(done.Token)).Entries;
        await done.CancelAsync();
        return entries;
    }

    /// <summary>Kills the launcher with SIGKILL, and waits until it is gone.</summary>
    public async Task KillLauncherAsync()
    {
        var pid = LauncherHost.FindPid(LauncherFolder)!.Value;
        Libc.Kill(pid, Libc.SigKill);
        await UntilAsync(() => !IsAlive(pid), "the launcher to exit");
    }

    /// <summary>Writes an archive of executable files, and returns its path.</summary>
    public string Pack(params IEnumerable<(string Name, byte[] Content)> files)
    {
        var path = Path.Combine(Flock.Folder, Path.GetRandomFileName());
        using var writer = new TarWriter(File.Create(path), TarEntryFormat.Gnu);
        foreach (var (name, content) in files)
            writer.WriteEntry(
                new GnuTarEntry(TarEntryType.RegularFile, name)
                {
                    DataStream = new MemoryStream(content),
                    Mode = Modes.Listable,
                }
            );
        return path;
    }

    public string PackFiles(params IEnumerable<string> paths) =>
        Pack(paths.Select(path => (Path.GetFileName(path), File.ReadAllBytes(path))));

    public static string ChecksumOf(string path) =>
        Checksum.FromHash(SHA256.HashData(File.ReadAllBytes(path))).ToString();

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Flock.Nodes.Select(node => node.AbortAsync()));
        foreach (var (context, _) in _nodes.Values)
            PicketSystem.KillAll(context.Options.StateDirectory);
        await Flock.DisposeAsync();
    }
}
