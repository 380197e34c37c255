using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Guests;

/// <summary>A flock in guests that runs PostgreSQL on two copies, with clients outside. It injects faults, and checks the history.</summary>
internal sealed class FaultLab
{
    public const string Volume = "db1.0.data";

    /// <summary>Each look costs the guests a TLS handshake.</summary>
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(1);

    /// <summary>No lease is enforced on a frozen machine, as the manual says. Its launcher has so long to do that after it wakes.</summary>
    private static readonly TimeSpan WakeTime = TimeSpan.FromSeconds(5);

    private readonly GuestSite _site;
    private readonly string[] _workloads;
    private readonly CancellationToken _cancellationToken;
    private readonly Dictionary<Role, int> _roles = [];
    private readonly List<(int Node, double Start, double End)> _freezes = [];

    private FaultLab(GuestSite site, History history, string[] workloads, CancellationToken cancellationToken)
    {
        _site = site;
        History = history;
        _workloads = workloads;
        _cancellationToken = cancellationToken;
    }

    public History History { get; }

    /// <summary>As it was when the flock last settled.</summary>
    public int this[Role role] => _roles[role];

    /// <param name="hasOthers">Whether the store, an exclusive service and the ingress get clients too.</param>
    public static async Task<FaultLab> StartAsync(GuestSite site, bool hasOthers, CancellationToken cancellationToken)
    {
        await site.StartFlockAsync();
        // Without --wait, whose limit is too short for initdb in a guest on a busy machine.
        await site.CruxAsync("apply", GuestSite.Workload("database.khan"));
        if (hasOthers)
            await site.CruxAsync("apply", GuestSite.Workload("others.khan"));
        string[] others = hasOthers ? [History.Store, History.Exclusive, History.Ingress] : [];
        var history = new History(site, ["commits", "reads", .. others], cancellationToken);
        var lab = new FaultLab(site, history, [History.Database, .. others], cancellationToken);
        await lab.WhenRedundantAsync();
        await Eventually.HoldsAsync(GuestSite.Limit, lab.TryCreateLogAsync, cancellationToken);
        await lab.SettleAsync();
        return lab;
    }

    /// <summary>Injects a fault, undoes it, and waits until any node may be lost again.</summary>
    /// <returns>The longest pause of the commits while the fault lasted, or until they went on.</returns>
    /// <exception cref="TimeoutException">A workload did not serve again, or the copies did not heal.</exception>
    public async Task<TimeSpan> InjectAsync(Fault fault)
    {
        var node = this[fault.Target];
        var (begin, end) = CommandsOf(fault);
        try
        {
            var start = History.Now;
            foreach (var command in begin)
                await _site.DoAsync(command);
            var begun = History.Now;
            await Task.Delay(fault.Duration, _cancellationToken);
            var mustServe = !fault.IsBrief && fault.Kind != FaultKind.PowerCutOfAll;
            if (mustServe)
                await WhenAllServeAsync(Math.Max(begun, History.Now - LookPeriod.TotalSeconds));
            var pause = History.LongestPause(History.Database, start);
            if (end is not null)
                await _site.DoAsync(end);
            if (fault.Kind == FaultKind.Freeze)
                _freezes.Add((node, start, History.Now + WakeTime.TotalSeconds));
            await SettleAsync();
            return mustServe ? pause : History.LongestPause(History.Database, start);
        }
        catch (TimeoutException late)
        {
            var why = await _site.TryAsync("crux", "volume", "ls");
            var kernel = await _site.TryAsync(
                "run",
                $"{node}",
                "cat /proc/drbd; ps -eLo stat,wchan:30,pid,comm | grep -v '^[IS]'"
            );
            throw new TimeoutException(
                $"{fault}, node{node}: {late.Message}\n{why}\n{kernel}\n{_site.ReadLogs()}",
                late
            );
        }
    }

    /// <summary>Waits until all nodes are back, both copies are current, and all workloads serve.</summary>
    public async Task SettleAsync()
    {
        await WhenAllServeAsync(History.Now);
        await WhenRedundantAsync();
        await WhenAllServeAsync(History.Now);
    }

    /// <summary>What is wrong with the history so far.</summary>
    public async Task<List<string>> CheckAsync()
    {
        var findings = await History.CheckDatabaseAsync();
        if (_workloads.Contains(History.Store))
            findings.AddRange(await CheckStoreAsync());
        var beacons = History
            .Of(History.Exclusive)
            .Where(it =>
                !_freezes.Exists(freeze => it.Node == freeze.Node && it.End > freeze.Start && it.End < freeze.End)
            );
        var wrong = History.Of(History.Ingress).Where(it => it.Id != "shop");
        return
        [
            .. findings,
            .. HistoryChecker.CheckExclusive(beacons),
            .. wrong.Select(it => $"Wrong answer: the ingress sent '{it.Id}' at {it.End:0.000}."),
        ];
    }

    private static int NumberOf(JsonElement name) => name.GetString()![^1] - '0';

    private (string[][] Begin, string[]? End) CommandsOf(Fault fault)
    {
        var node = $"{this[fault.Target]}";
        var other = $"{this[fault.Other]}";
        string[] all = [.. GuestSite.Nodes.Select(it => $"{it}")];
        return fault.Kind switch
        {
            FaultKind.PowerCut => (
                [
                    ["off", node],
                ],
                ["on", node]
            ),
            FaultKind.Freeze => (
                [
                    ["freeze", node],
                ],
                ["thaw", node]
            ),
            FaultKind.Isolation => ([.. all.Except([node]).Select(it => new[] { "cut", node, it })], ["heal"]),
            FaultKind.Cut => (
                [
                    ["cut", node, other],
                ],
                ["heal"]
            ),
            FaultKind.OneWayCut => (
                [
                    ["cut", node, other, "one-way"],
                ],
                ["heal"]
            ),
            FaultKind.DaemonKill => (
                [
                    ["kill", node, "fulcrum"],
                ],
                null
            ),
            FaultKind.LauncherKill => (
                [
                    ["kill", node, "launcher"],
                ],
                null
            ),
            _ => (
                [
                    ["off", .. all],
                ],
                ["on", .. all]
            ),
        };
    }

    private async Task WhenAllServeAsync(double since)
    {
        foreach (var workload in _workloads)
            await History.WhenServedAsync(workload, since);
    }

    private async Task<string?> TryCreateLogAsync()
    {
        try
        {
            await _site.SqlAsync(this[Role.Primary], History.CreateLog);
            return null;
        }
        catch (InvalidOperationException starting)
        {
            return starting.Message;
        }
    }

    private Task<TimeSpan> WhenRedundantAsync() =>
        Eventually.HoldsAsync(
            GuestSite.Limit,
            async () =>
            {
                await Task.Delay(LookPeriod, _cancellationToken);
                return await ReadRolesAsync();
            },
            _cancellationToken
        );

    // Returns what is still missing; null if nothing is.
    private async Task<string?> ReadRolesAsync()
    {
        if (await _site.TryAsync("crux", "volume", "ls", "--json") is not { } volumes)
            return "'crux volume ls' fails.";
        var copies = JsonElement
            .Parse(volumes)
            .GetProperty("volumes")
            .EnumerateArray()
            .Select(it => it.GetProperty("copies"))
            .FirstOrDefault(it => it.ValueKind == JsonValueKind.Object && it.GetProperty("redundant").GetBoolean());
        if (copies.ValueKind != JsonValueKind.Object)
            return volumes;
        if (await _site.TryAsync("crux", "members", "--json") is not { } answer)
            return "'crux members' fails.";
        var members = JsonElement.Parse(answer).GetProperty("members").EnumerateArray().ToList();
        var alive = members.FindAll(it => it.GetProperty("status").GetString() == "alive");
        var leaders = alive.FindAll(it => it.GetProperty("leader").GetBoolean());
        if (alive.Count < GuestSite.Nodes.Length || leaders is not [var leader])
            return answer;

        foreach (var copy in copies.GetProperty("nodes").EnumerateArray())
            _roles[Enum.Parse<Role>(copy.GetProperty("role").GetString()!, ignoreCase: true)] = NumberOf(
                copy.GetProperty("node")
            );
        _roles[Role.Third] = GuestSite.Nodes.Except([this[Role.Primary], this[Role.Secondary]]).Single();
        _roles[Role.Leader] = NumberOf(leader.GetProperty("name"));
        return null;
    }

    private async Task<List<string>> CheckStoreAsync()
    {
        const string Prefix = "log/";
        var operations = History.Of(History.Store);
        var stored = JsonElement
            .Parse(await _site.CruxAsync("info", "list", Prefix, "--json"))
            .GetProperty("entries")
            .EnumerateArray()
            .ToDictionary(
                it => it.GetProperty("revision").GetInt64(),
                it => it.GetProperty("key").GetString()![Prefix.Length..]
            );
        return [.. HistoryChecker.CheckLog(operations, stored).Select(finding => $"In the store. {finding}")];
    }
}
