using System.Globalization;
using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>
/// Six daemons that run one list. One leads, one is the only keeper and takes the CLI's calls, and four workers run the instances.
/// So the list's upload uses no link, and only proctor and the registry use the leader's CPU.
/// </summary>
internal sealed class ChangeLab(LabFlock flock, int services, CancellationToken cancellationToken)
{
    public const int Nodes = 6;

    /// <summary>The number of keepers that Crux chooses for six nodes.</summary>
    private const int DefaultKeepers = 5;

    /// <summary>The argument of the exclusive service's <c>sleep</c>. Each version of the other services has a higher one.</summary>
    private const int ExclusiveSeconds = 86_400;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(100);

    private readonly CruxScheduler _crux = new(flock);
    private readonly SleepCensus _census = new(flock.Lab.Hosts);

    // The argument of each service's sleep, which tells its versions apart.
    private readonly int[] _seconds = new int[services];
    private int _newestSeconds = ExclusiveSeconds;
    private FulcrumHost _leader = flock.Nodes[0];
    private List<FulcrumHost> _workers = [];

    public int Services => services;

    /// <summary>What the lab is waiting for, for the report of a run that is out of time.</summary>
    public string WaitsFor { get; private set; } = "the flock to start";

    /// <summary>The CPU time of the leader's daemon so far.</summary>
    public TimeSpan LeaderCpu => TimeSpan.FromSeconds(_leader.Process.CpuSeconds);

    /// <summary>What the workers have sent and received so far, with all headers.</summary>
    public long WorkerBytes => _workers.Sum(worker => LinkBytes(worker.Host));

    /// <summary>Starts the daemons, gives them their roles, and starts every service.</summary>
    public async Task StartAsync()
    {
        await _crux.StartAsync(cancellationToken);
        var keepers = await WhenKeepersChosenAsync();
        _leader = await flock.LeaderAsync(flock.Nodes[0], cancellationToken);
        var keeper = flock.Nodes.First(node => node != _leader && keepers.Contains(node.Name));
        _workers = [.. flock.Nodes.Except([_leader, keeper])];
        _crux.Asked = keeper;
        await CruxAsync([
            "info",
            "keepers",
            .. keepers.Where(name => name != keeper.Name).SelectMany(name => new[] { "--remove", name }),
        ]);
        await ChangeAllAsync();
    }

    /// <summary>Changes one statement, and returns when its new process has replaced the old one.</summary>
    public Task ChangeOneAsync(int line)
    {
        _seconds[line] = ++_newestSeconds;
        return ApplyAsync();
    }

    /// <summary>Changes every statement, and returns when only the new processes run.</summary>
    public Task ChangeAllAsync()
    {
        Array.Fill(_seconds, ++_newestSeconds);
        return ApplyAsync();
    }

    /// <summary>Starts an exclusive service on a worker, from a list of its own.</summary>
    public async Task<LeaseWatch> StartExclusiveAsync()
    {
        var worker = _workers[0];
        var statement =
            $"run ledger1 where name == \"{worker.Name}\" {{\n  exec \"/bin/sleep\" \"{ExclusiveSeconds}\"\n  exclusive\n}}\n";
        var applied = await JsonAsync("apply", Write("ledger.khan", statement), "--wait");
        var id = applied.GetProperty("instances")[0].GetProperty("id").GetString()!;
        var statePath = Path.Combine(worker.StateDirectory, "launcher", "instances", id, "state");
        var watch = new LeaseWatch(statePath);
        return watch.ReadLeaseEnd() > 0 ? watch : throw new InvalidOperationException($"{statePath} shows no lease.");
    }

    public async Task<long> StoreBytesAsync() =>
        (await JsonAsync("info", "status")).GetProperty("sizeBytes").GetInt64();

    /// <summary>Throws if another node leads by now, because the figures would then be of the wrong nodes.</summary>
    public async Task CheckLeaderAsync()
    {
        var status = await _crux.Asked.InsistAsync(node => node.StatusAsync(), cancellationToken);
        if (status.LeaderName != _leader.Name)
            throw new InvalidOperationException($"{_leader.Name} no longer leads.");
    }

    public Task PauseAsync(TimeSpan time)
    {
        WaitsFor = "the end of a pause";
        return Task.Delay(time, cancellationToken);
    }

    public async Task StopAsync()
    {
        PlacementContest.Kill(flock.Lab.Hosts);
        await _crux.CleanAsync();
    }

    private static long LinkBytes(LabHost host)
    {
        const int ReceivedColumn = 1,
            SentColumn = 9;
        var lines = File.ReadLines($"/proc/{host.SpacePid}/net/dev");
        var columns = lines
            .Select(line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
            .Single(line => line[0] == "eth0");
        var received = long.Parse(columns[ReceivedColumn], CultureInfo.InvariantCulture);
        var sent = long.Parse(columns[SentColumn], CultureInfo.InvariantCulture);
        return received + sent;
    }

    private async Task<List<string>> WhenKeepersChosenAsync()
    {
        while (true)
        {
            var keepers = (await JsonAsync("info", "status")).GetProperty("keepers").EnumerateArray().ToList();
            if (
                keepers.Count == DefaultKeepers
                && keepers.TrueForAll(keeper => keeper.GetProperty("role").GetString() != "learner")
            )
                return keepers.ConvertAll(keeper => keeper.GetProperty("name").GetString()!);
            await Task.Delay(LookPeriod, cancellationToken);
        }
    }

    // Without --wait: its questions would count as the leader's work.
    private async Task ApplyAsync()
    {
        var workers = string.Join(", ", _workers.Select(worker => $"\"{worker.Name}\""));
        var lines = _seconds.Select(
            (seconds, line) =>
                $"run idle{line:0000} where name in [{workers}] {{ exec \"/bin/sleep\" \"{seconds}\" }}\n"
        );
        await CruxAsync("apply", Write("idle.khan", string.Concat(lines)));

        var wanted = _seconds.CountBy(seconds => seconds).ToDictionary();
        while (true)
        {
            var running = _census.Count();
            running.Remove(ExclusiveSeconds);
            var missing = wanted.Sum(version => Math.Max(0, version.Value - running.GetValueOrDefault(version.Key)));
            var surplus = running.Sum(version => Math.Max(0, version.Value - wanted.GetValueOrDefault(version.Key)));
            if (missing == 0 && surplus == 0)
                return;
            WaitsFor = $"{missing} processes to start and {surplus} to stop";
            await Task.Delay(LookPeriod, cancellationToken);
        }
    }

    private string Write(string name, string text)
    {
        var path = flock.Lab.Directory.In(name);
        File.WriteAllText(path, text);
        return path;
    }

    private async Task<JsonElement> JsonAsync(params string[] arguments) =>
        JsonElement.Parse(await CruxAsync([.. arguments, "--json"]));

    private Task<string> CruxAsync(params string[] arguments)
    {
        WaitsFor = $"'crux {arguments[0]}'";
        return _crux.CruxAsync([.. arguments, "--timeout", "2m"], cancellationToken);
    }
}
