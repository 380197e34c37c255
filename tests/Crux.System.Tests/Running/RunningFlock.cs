using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>Real daemons in network namespaces, each in its own rack, driven only through <c>crux</c>.</summary>
internal sealed class RunningFlock(LabFlock flock) : IAsyncDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(250);

    // Commands that start at the same moment would otherwise share one output file.
    private int _commands;

    public LabFlock Flock => flock;

    public IReadOnlyList<FulcrumHost> Nodes => flock.Nodes;

    /// <summary>The node that commands are given to.</summary>
    public FulcrumHost Asked { get; set; } = flock.Nodes[0];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static async Task<RunningFlock> CreateAsync(int nodes) => new(await LabFlock.CreateAsync(nodes, Cancel));

    public static void Start(FulcrumHost node) => node.Start("--rack", $"rack-{node.Name}");

    public async Task StartAndSealAsync()
    {
        foreach (var node in Nodes)
            Start(node);
        await flock.WhenWholeAsync(Nodes, Limit, Cancel);
        await CruxAsync("flock", "seal", "--expect", $"{Nodes.Count}");

        // The command returns when its own node has the seal on disk, and a story may ask another one next.
        var asked = Asked;
        foreach (var node in Nodes.Where(node => node != asked))
        {
            Asked = node;
            await WhenJsonAsync(["status"], status => status.GetProperty("sealedAs").ValueKind == JsonValueKind.String);
        }
        Asked = asked;
    }

    public string Write(string name, string text)
    {
        var path = flock.Lab.Directory.In(name);
        File.WriteAllText(path, text);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return path;
    }

    /// <summary>Runs <c>crux</c>, demands exit code 0, and returns all that it printed.</summary>
    public Task<string> CruxAsync(params string[] arguments) => CruxAsync(0, arguments);

    public async Task<string> CruxAsync(int expected, params string[] arguments)
    {
        var crux = StartCrux(arguments);
        Assert.True(
            await crux.WaitForExitAsync(2 * Limit, Cancel) == expected,
            $"crux {string.Join(' ', arguments)}\n{crux.Story}\n{Stories}"
        );
        TestContext.Current.TestOutputHelper?.WriteLine($"$ crux {string.Join(' ', arguments)}\n{crux.Story}");
        return crux.Out + crux.Error;
    }

    public LabProcess StartCrux(params string[] arguments) =>
        flock.Lab.Start(
            $"crux{Interlocked.Increment(ref _commands)}",
            Programs.CruxCli,
            [
                "--socket",
                Asked.Socket,
                "--operator-key",
                flock.Lab.Directory.In("lab.operator"),
                "--timeout",
                "60s",
                .. arguments,
            ]
        );

    public async Task<List<ShownInstance>> PsAsync(params string[] arguments) =>
        Read(await CruxAsync(["ps", "--json", .. arguments])).Instances;

    /// <summary>Runs <c>crux</c> with <c>--json</c>, and demands exit code 0.</summary>
    public async Task<JsonElement> JsonAsync(params string[] arguments) =>
        JsonElement.Parse(await CruxAsync([.. arguments, "--json"]));

    /// <summary>Repeats a command with <c>--json</c> until it succeeds with the wanted answer.</summary>
    public async Task<JsonElement> WhenJsonAsync(string[] arguments, Func<JsonElement, bool> holds)
    {
        var answer = default(JsonElement);
        await UntilAsync([.. arguments, "--json"], output => holds(answer = JsonElement.Parse(output)));
        TestContext.Current.TestOutputHelper?.WriteLine($"$ crux {string.Join(' ', arguments)} --json\n{answer}");
        return answer;
    }

    /// <summary>Waits until proctor is on hold, and returns the answer of <c>crux hold</c>.</summary>
    public Task<JsonElement> WhenHeldAsync() => WhenJsonAsync(["hold"], hold => hold.GetProperty("held").GetBoolean());

    /// <summary>Waits until the kernel lists exactly <paramref name="count"/> processes of a command.</summary>
    public Task WhenRunningAsync(string command, int count) =>
        Eventually.HoldsAsync(
            Limit,
            () =>
                Pids(command) is var pids && pids.Count == count
                    ? null
                    : $"'{command}' runs {pids.Count} times.\n{Stories}",
            Cancel
        );

    /// <summary>Waits until a working proctor shows exactly <paramref name="count"/> instances, all serving, and none on <paramref name="notOn"/>.</summary>
    public async Task<List<ShownInstance>> WhenServingAsync(int count, FulcrumHost? notOn = null)
    {
        List<ShownInstance> instances = [];
        await UntilAsync(["ps", "--json"], output =>
        {
            (instances, var complete) = Read(output);
            return complete
                && instances.Count == count
                && instances.TrueForAll(it => it.State == "serving" && it.Node != notOn?.Name);
        });
        return instances;
    }

    /// <summary>Repeats a command until it succeeds with the wanted output.</summary>
    public Task UntilAsync(string[] arguments, Func<string, bool> holds) =>
        Eventually.HoldsAsync(
            Limit,
            async () =>
            {
                var crux = StartCrux(arguments);
                if (await crux.WaitForExitAsync(Limit, Cancel) == 0 && holds(crux.Out))
                    return null;
                await Task.Delay(LookPeriod, Cancel);
                return $"crux {string.Join(' ', arguments)}\n{crux.Story}\n{Stories}";
            },
            Cancel
        );

    /// <summary>The processes in this lab whose command line contains <paramref name="word"/>, as the kernel lists them.</summary>
    public List<int> Pids(string word, FulcrumHost? on = null)
    {
        var spaces = (on is null ? Nodes : [on]).Select(node => NetworkOf($"/proc/{node.Host.SpacePid}")).ToHashSet();
        return
        [
            .. Directory
                .EnumerateDirectories("/proc")
                .Where(path => char.IsAsciiDigit(path[^1]) && Matches(path))
                .Select(path => int.Parse(Path.GetFileName(path), null))
                .Order(),
        ];

        bool Matches(string path)
        {
            try
            {
                return File.ReadAllText($"{path}/cmdline").StartsWith(word.Replace(' ', '\0'), StringComparison.Ordinal)
                    && spaces.Contains(NetworkOf(path));
            }
            catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
            {
                return false;
            }
        }
    }

    /// <summary>Kills the daemons, then their launchers and instances, with no goodbye.</summary>
    public async Task PowerOffAsync(params IReadOnlyList<FulcrumHost> nodes)
    {
        foreach (var node in nodes)
            node.Process.Signal(LabSignal.Kill);
        foreach (var node in nodes)
            await node.Process.WaitForExitAsync(Limit, CancellationToken.None);
        foreach (
            var stop in nodes
                .Select(node =>
                    node.Host.Start(
                        $"stop-{node.Name}",
                        Programs.Fulcrum,
                        ["launcher", "--state", node.StateDirectory, "--stop-all"]
                    )
                )
                .ToList()
        )
            Assert.True(await stop.WaitForExitAsync(Limit, CancellationToken.None) == 0, stop.Story);
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            // A test may fail or be skipped before it has started all. An error here would hide that, and leave instances running.
            await PowerOffAsync([.. Nodes.Where(node => node.WasStarted)]);
        }
        finally
        {
            await flock.DisposeAsync();
        }
    }

    private string Stories => string.Join('\n', Nodes.Select(node => node.Process.Story));

    private static string? NetworkOf(string process) => new FileInfo($"{process}/ns/net").LinkTarget;

    private static (List<ShownInstance> Instances, bool Complete) Read(string json)
    {
        var answer = JsonElement.Parse(json);
        return (
            answer.GetProperty("instances").Deserialize<List<ShownInstance>>(JsonSerializerOptions.Web)!,
            answer.GetProperty("complete").GetBoolean()
        );
    }
}
