using System.Globalization;
using Crux.System.Tests.Datacenter;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Datacenter;

/// <summary>The day of one site, and its figures.</summary>
internal sealed class DayRun : IAsyncDisposable
{
    public const string Applying = "the lists are applied",
        Resting = "at rest";
    public const int Lines = 20;

    private const int NodesPerTeam = 500,
        QuestionsAtRest = 7;

    /// <summary>A whole number of the periods of everything that nodes repeat at rest, except pings.</summary>
    private static readonly TimeSpan RestTime = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan ReturnTime = TimeSpan.FromMinutes(2);

    private readonly HollowSite _site;
    private readonly DatacenterDay _day;

    private DayRun(HollowSite site, CancellationToken cancellationToken)
    {
        _site = site;
        _day = new DatacenterDay(site, new SiteLists(site.Files.Folder, NodesPerTeam), cancellationToken);
        Watch = new OperatorWatch(site.Real, "5s", pause: TimeSpan.FromSeconds(5), cancellationToken);
    }

    public int Nodes => _site.Layout.Nodes;

    public int Instances => _day.Instances;

    public OperatorWatch Watch { get; }

    /// <summary>In the order of the day.</summary>
    public OrderedDictionary<string, Usage> Parts { get; } = [];

    public Usage Rest => Parts[Resting];

    /// <summary>Without what the site uses at rest in the same time.</summary>
    public Usage OneLine { get; private set; } = null!;

    /// <summary>The first leader's, from its start until it is killed.</summary>
    public double LeaderCpuSeconds { get; private set; }

    /// <summary>The most that any leader has had resident.</summary>
    public long LeaderPeakBytes { get; private set; }

    /// <summary>The longest garbage collection of any leader.</summary>
    public TimeSpan LongestPause { get; private set; }

    /// <summary>The most that a voter has had resident while it did not lead.</summary>
    public long VoterPeakBytes { get; private set; }

    public long StoreBytes { get; private set; }

    public TimeSpan Failover { get; private set; }

    public static async Task<DayRun> StartAsync(int nodes, bool usesEtcd, CancellationToken cancellationToken) =>
        new(await HollowSite.StartAsync(nodes, usesEtcd, cancellationToken), cancellationToken);

    public async Task FillAsync()
    {
        await WatchAsync("all nodes connect", () => _day.ConnectAsync(Nodes));
        await WatchAsync(Applying, _day.ApplyAsync);
        await _day.WhenQuietAsync();
        await _day.DemandRecordsAsync();
        StoreBytes = (await _site.Real.JsonAsync("info", "status")).GetProperty("sizeBytes").GetInt64();
    }

    public async Task ChangeLinesAsync()
    {
        for (var question = 0; question < QuestionsAtRest; question++)
            await Watch.AskAsync(Resting, OperatorWatch.PsOfOne);
        // The first change compiles the code of a rollout.
        await _day.ChangeLinesAsync(2);
        Note(Resting, await _day.RestAsync(RestTime));
        var lines = Note($"{Lines} lines change, one at a time", await _day.ChangeLinesAsync(Lines));
        OneLine = lines.Minus(Rest.Times(lines.Seconds / Rest.Seconds)).Times(1.0 / Lines);
    }

    public async Task KillLeaderAsync()
    {
        var leader = _site.Real.Leader.Process;
        LeaderCpuSeconds = leader.CpuSeconds;
        VoterPeakBytes = _site.Real.All.Where(node => node.Process != leader).Max(node => PeakOf(node.Process));
        NotePeak();
        Failover = await Watch.DuringAsync("the leader is killed", () =>
            _day.ReplaceLeaderAsync(() => leader.Signal(LabSignal.Kill))
        );
        Console.WriteLine(Invariant($"    {Nodes:N0} nodes, the next leader plans: {Failover.TotalSeconds:0.0} s"));
        NotePeak();
    }

    public async Task RunUntilPowerCutAsync()
    {
        await WatchAsync("a service of 1,000 is rolled out", _day.RollOutAsync);
        await WatchAsync("a rack is lost and returns", _day.LoseRackAsync);
        NotePeak();
        await _day.CutPowerAsync();
    }

    public async Task RestorePowerAsync()
    {
        await _site.RestartAsync();
        await WatchAsync("power returns over two minutes", () => _day.ReturnAsync(ReturnTime));
        NotePeak();
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    public static string Describe(Usage usage) =>
        Invariant($"{usage.Seconds:0.0} s; CPU of the leader {usage.LeaderCpu:0.0} s, ")
        + Invariant($"of the store {usage.StoreCpu:0.0} s, of the hollow nodes {usage.HollowCpu:0.0} s");

    private async Task WatchAsync(string part, Func<Task<Usage>> run) => Note(part, await Watch.DuringAsync(part, run));

    private Usage Note(string part, Usage usage)
    {
        NotePeak();
        Console.WriteLine(
            Invariant($"    {Nodes:N0} nodes, {part}: {Describe(usage)}; {usage.Plans:N0} plans, ")
                + Invariant($"{usage.SentBytes / 1e6:0.0} MB sent, {LeaderPeakBytes / 1e6:0} MB of memory")
        );
        return Parts[part] = usage;
    }

    private void NotePeak()
    {
        LeaderPeakBytes = Math.Max(LeaderPeakBytes, PeakOf(_site.Real.Leader.Process));
        var pause = TimeSpan.FromMilliseconds(_site.Files.Pause.Read()?[0] ?? 0);
        LongestPause = pause > LongestPause ? pause : LongestPause;
    }

    private static long PeakOf(LabProcess process)
    {
        var line = File.ReadLines($"/proc/{process.Pid}/status")
            .Single(line => line.StartsWith("VmHWM:", StringComparison.Ordinal));
        var kilobytes = long.Parse(
            line.Split((char[])[' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1],
            CultureInfo.InvariantCulture
        );
        return kilobytes * 1_024;
    }
}
