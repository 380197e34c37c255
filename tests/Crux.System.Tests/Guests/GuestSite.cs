using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Guests;

/// <summary>Three Linux guests with their own kernels, at 10.77.0.1 and up. The script <c>tests/guests/site</c> does the work.</summary>
internal sealed class GuestSite : IAsyncDisposable
{
    public static readonly int[] Nodes = [1, 2, 3];

    /// <summary>Guests are slow, and slower still on a busy machine.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    private readonly List<LabProcess> _processes = [];
    private readonly LabDirectory _directory = new();
    private readonly CancellationToken _cancellationToken;

    private GuestSite(CancellationToken cancellationToken) => _cancellationToken = cancellationToken;

    /// <summary>Whether <c>./test</c> or <c>bench/run</c> has fetched the guests' kernel, and this is the machine's root.</summary>
    public static bool IsAvailable =>
        Environment.GetEnvironmentVariable("CRUX_TEST_GUESTS") is { Length: > 0 }
        && Environment.IsPrivilegedProcess
        && File.ReadAllText("/proc/self/uid_map").Contains($"{uint.MaxValue}", StringComparison.Ordinal);

    public string Folder => _directory.In("site");

    public static string AddressOf(int node) => $"10.77.0.{node}";

    /// <summary>The path of a file in <c>tests/guests/workloads</c>.</summary>
    public static string Workload(string name) => Path.Combine(Programs.Root, "tests/guests/workloads", name);

    /// <summary>Boots the guests, runs <paramref name="work"/>, and ends them.</summary>
    /// <exception cref="GuestCrashException">The work has failed, and a guest's kernel had crashed.</exception>
    public static async Task UseAsync(Func<GuestSite, Task> work, CancellationToken cancellationToken)
    {
        await using var site = new GuestSite(cancellationToken);
        await site.DoAsync("up", $"{Nodes.Length}");
        try
        {
            await work(site);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            var crashes = site.Start("crashes");
            if (await crashes.WaitForExitAsync(Limit, cancellationToken) != 0)
                throw new GuestCrashException($"A guest's kernel has crashed.\n{crashes.Story}", failure);
            throw;
        }
    }

    /// <summary>Starts a command of the script. It is killed at the end.</summary>
    public LabProcess Start(params string[] command)
    {
        var variables = new Dictionary<string, string>
        {
            ["SITE"] = Folder,
            ["SITE_OWNER"] = $"{Environment.ProcessId}",
            [Programs.CliVariable] = Programs.CruxCli,
        };
        var script = Path.Combine(Programs.Root, "tests/guests/site");
        lock (_processes)
        {
            var name = $"{_processes.Count}-{command[0]}";
            _processes.Add(LabProcess.Start(_directory.FullName, name, [script, .. command], variables));
            return _processes[^1];
        }
    }

    /// <summary>Runs a command of the script, and returns its output.</summary>
    /// <exception cref="InvalidOperationException">It has failed.</exception>
    public async Task<string> DoAsync(params string[] command)
    {
        var process = Start(command);
        return await process.WaitForExitAsync(Limit, _cancellationToken) == 0
            ? process.Out
            : throw new InvalidOperationException($"site {string.Join(' ', command)}\n{process.Story}");
    }

    /// <summary>The same for a command that may fail. Returns null then.</summary>
    public async Task<string?> TryAsync(params string[] command)
    {
        var process = Start(command);
        return await process.WaitForExitAsync(Limit, _cancellationToken) == 0 ? process.Out : null;
    }

    /// <summary>Runs a bash script as root in a guest.</summary>
    public Task<string> RunAsync(int node, string script) => DoAsync("run", $"{node}", script);

    /// <summary>Runs the tested fulcrum in each guest, and seals the flock.</summary>
    public Task StartFlockAsync() => DoAsync("flock", Path.GetDirectoryName(Programs.Fulcrum)!);

    public Task<string> CruxAsync(params string[] arguments) => DoAsync(["crux", .. arguments, "--timeout", "60s"]);

    /// <summary>Runs SQL in the PostgreSQL of a guest. Returns a line for each row, with spaces between the columns.</summary>
    public Task<string> SqlAsync(int node, string sql, int port = 5432) =>
        DoAsync("client", "psql", "-XAtF", " ", "-h", AddressOf(node), "-p", $"{port}", "-c", sql, "postgres", "shop");

    /// <summary>The end of each log, for the message of a failure.</summary>
    public string ReadLogs() =>
        string.Join(
            '\n',
            Directory
                .GetFiles(Path.Combine(Folder, "shared"), "*.log")
                .Order(StringComparer.Ordinal)
                .SelectMany(path => File.ReadLines(path).TakeLast(15).Prepend($"--- {Path.GetFileName(path)}"))
        );

    public async ValueTask DisposeAsync()
    {
        await Start("down").WaitForExitAsync(Limit, CancellationToken.None);
        foreach (var process in _processes)
            await process.DisposeAsync();
        _directory.Dispose();
    }
}
