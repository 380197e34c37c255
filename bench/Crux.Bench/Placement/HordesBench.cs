using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Hordes;
using Crux.Intent.Lists;
using Crux.Node.Security;
using Crux.Placement;
using Crux.Protos;
using Crux.Scheduling;
using Crux.Store.Wire;
using Crux.System.Tests.Lab;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Bench.Placement;

/// <summary>What 1,000 hordes and a peer cost.</summary>
internal sealed class HordesBench(PeeredFlocks flocks, CancellationToken cancellationToken)
{
    private const int Hordes = 1_000,
        Rounds = 9,
        Calls = 20_000;

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10),
        Idle = TimeSpan.FromMinutes(1);

    public static Bench Bench { get; } =
        new(
            "hordes",
            $"Two flocks of one node in network namespaces, measured in turns; medians of {Rounds} rounds. Both have {Hordes:N0} lists of one service with no instance: one in a single horde, the other each in its own. "
                + $"Then a flock of three, idle for {Idle.TotalSeconds} s in each state.",
            RunAsync
        );

    private CallOptions InShop => new([new(HordeNames.Header, "shop")], cancellationToken: cancellationToken);

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        var rows = new List<Row>();
        foreach (var eastNodes in new[] { 1, 3 })
        {
            await using var flocks = await PeeredFlocks.CreateAsync(eastNodes, cancellationToken);
            await flocks.StartAsync();
            var bench = new HordesBench(flocks, cancellationToken);
            rows.AddRange(
                eastNodes == 1
                    ? [await bench.CompareCallsAsync(), .. await bench.CompareQuestionsAsync()]
                    : await bench.CompareTrafficAsync()
            );
        }
        return rows;
    }

    private static Row Ratio(string what, (double Measured, double Baseline) pair, string unit, double? aim) =>
        new(
            what,
            FormattableString.Invariant(
                $"{pair.Measured / pair.Baseline:0.00}x: {pair.Measured:N0} against {pair.Baseline:N0} {unit}"
            ),
            aim is null ? "" : FormattableString.Invariant($"<= {aim}x"),
            !(pair.Measured > aim * pair.Baseline)
        );

    private static ListBody ListOf(string horde, string name, int count) =>
        new()
        {
            Version = ListFormat.VersionFor(horde),
            Horde = horde,
            Name = name,
            Source = $"run {name} x{count} {{ exec \"/bin/true\" }}",
        };

    // As many rounds again come first, to warm up.
    private static async Task<(double, double)> InTurnsAsync<T>(T measured, T baseline, Func<T, Task<double>> measure)
    {
        var results = new List<(double Measured, double Baseline)>();
        while (results.Count < 2 * Rounds)
            results.Add((await measure(measured), await measure(baseline)));
        return (
            ProgramsContest.Median(results.Skip(Rounds).Select(it => it.Measured)),
            ProgramsContest.Median(results.Skip(Rounds).Select(it => it.Baseline))
        );
    }

    private static async Task<double> MicrosecondsOfAsync<T>(
        int count,
        Func<AsyncUnaryCall<T>> call,
        Func<T, bool> isRight
    )
    {
        var watch = Stopwatch.StartNew();
        for (var i = 0; i < count; i++)
        {
            if (await call() is var reply && !isRight(reply))
                throw new InvalidOperationException($"Unexpected answer: {reply}");
        }
        return watch.Elapsed.TotalMicroseconds / count;
    }

    private async Task<Row> CompareCallsAsync()
    {
        var east = flocks.East[0];
        var environment = new Dictionary<string, string>(PeeredFlocks.In().Concat(Measurement.AsAnyService));
        var server = new LoadServer(east, "galumph2_1", settings: environment);
        // Both clients are on west's host, so their packets take the same way.
        var (abroad, within) = (
            Start("abroad", flocks.West, "crux://east/galumph2"),
            Start("within", east, "galumph2")
        );
        var costs = await InTurnsAsync(abroad, within, async caller =>
        {
            (caller == abroad ? within : abroad).Signal(LabSignal.Stop);
            caller.Signal(LabSignal.Continue);
            var (first, last) = (await ReadAsync(caller, Calls / 10), await ReadAsync(caller, Calls));
            return 1e6 * (last.Cpu - first.Cpu) / (last.Calls - first.Calls);
        });
        Array.ForEach([abroad, within], caller => caller.Signal(LabSignal.Kill));
        return Ratio(
            "CPU of a call to a peer, against one within the flock: client, service and daemons",
            costs,
            "µs",
            1.1
        );

        LabProcess Start(string name, FulcrumHost node, string selector) =>
            flocks.West.Host.Start(
                name,
                Programs.Load,
                ["call", "--socket", node.Socket, "--selector", selector, "--loops", "16"],
                environment
            );

        async Task<(long Calls, double Cpu)> ReadAsync(LabProcess caller, int more)
        {
            long Answered() =>
                caller.LastLine is ['{', ..] line
                    ? JsonSerializer.Deserialize<LoadReport>(line, JsonSerializerOptions.Web)!.ServedBy.Values.Sum()
                    : 0;
            var goal = Answered() + more;
            await Eventually.HoldsAsync(
                PeeredFlocks.Limit,
                () => Answered() >= goal ? null : caller.Error,
                cancellationToken
            );
            return (
                Answered(),
                new[] { caller, server.Process, east.Process, flocks.West.Process }.Sum(process => process.CpuSeconds)
            );
        }
    }

    private async Task<Row[]> CompareQuestionsAsync()
    {
        _ = new LoadServer(flocks.West, "galumph2_1", settings: PeeredFlocks.In());
        using var many = flocks.West.Connect();
        using var one = flocks.East[0].Connect();
        await FillAsync(flocks.West, isEachInItsOwn: true);
        var (find, plan) = (
            new FindRequest { Selector = new() { Api = "galumph2" } },
            new PreviewRequest { List = ListOf("shop", "next1", 3) }
        );
        var againstEmpty = await ComparePlansAsync();
        await FillAsync(flocks.East[0], isEachInItsOwn: false);
        var lookups = await InTurnsAsync(many, one, channel =>
            MicrosecondsOfAsync(
                2_000,
                () => new Reeve.ReeveClient(channel).FindAsync(find, InShop),
                reply => reply.Offers.Count == 1
            )
        );
        return
        [
            Ratio("a look-up with 1,000 hordes, against one", lookups, "µs", 1.2),
            Ratio("a plan with 1,000 hordes, against one with the same services", await ComparePlansAsync(), "µs", 1.2),
            Ratio("the same against one horde that has no list", againstEmpty, "µs", aim: null),
        ];

        Task<(double, double)> ComparePlansAsync() =>
            InTurnsAsync(many, one, channel =>
                MicrosecondsOfAsync(
                    20,
                    () => new Placements.PlacementsClient(channel).PreviewAsync(plan, InShop),
                    reply => reply.Services is [{ Steps.Count: 3 }]
                )
            );
    }

    private async Task<Row[]> CompareTrafficAsync()
    {
        // Every node then follows the hordes.
        foreach (var node in flocks.East)
            await flocks.CruxAsync(node, "horde show shop");
        var withPeer = await MeasureAsync();
        await flocks.CruxAsync(flocks.West, "horde peer remove east --horde shop");
        var withOne = await MeasureAsync();
        await FillAsync(flocks.East[0], isEachInItsOwn: true);
        return
        [
            Ratio(
                "an idle node's traffic with 1,000 hordes, against one",
                (await MeasureAsync(), withOne),
                "B/s sent",
                1.05
            ),
            Ratio("the same with a peer in another flock", (withPeer, withOne), "B/s sent", aim: null),
        ];

        long Sent() =>
            flocks
                .East.Select(node =>
                    File.ReadLines($"/proc/{node.Host.SpacePid}/net/dev")
                        .Single(line => line.Contains("eth0:", StringComparison.Ordinal))
                )
                .Sum(line =>
                    long.Parse(
                        line.Split(':')[1].Split(' ', StringSplitOptions.RemoveEmptyEntries)[8],
                        CultureInfo.InvariantCulture
                    )
                );

        async Task<double> MeasureAsync()
        {
            await Task.Delay(Settling, cancellationToken);
            var before = Sent();
            await Task.Delay(Idle, cancellationToken);
            return (Sent() - before) / (Idle.TotalSeconds * flocks.East.Count);
        }
    }

    // The signed documents go straight into group info, many at a time.
    private async Task FillAsync(FulcrumHost node, bool isEachInItsOwn)
    {
        using var key = OperatorKey.Read(Path.ChangeExtension(node.FlockFile, "operator"));
        using var channel = node.Connect();
        var lists = Enumerable
            .Range(0, Hordes)
            .Select(n => ListOf(isEachInItsOwn && n > 0 ? $"h{n}" : "shop", $"web{n}", 0))
            .ToList();
        var hordes = lists
            .Where(list => list.Horde != "shop")
            .Select(list => new HordeRecord
            {
                Horde = list.Horde,
                Settings = new() { Nodes = $"pool != \"{list.Horde}\"", Instances = 10 },
            });
        var writes = hordes
            .Select(record => Signed(HordeKeys.Of(record), HordeFormat.Kind, record))
            .Concat(
                lists.Select(list =>
                    Signed($"crux/placement/lists/{HordeNames.Qualify(list.Horde, list.Name)}", ListFormat.Kind, list)
                )
            );
        foreach (var some in writes.Chunk(100))
            await new Info.InfoClient(channel).CommitAsync(
                new() { Writes = { some }, Force = true },
                cancellationToken: cancellationToken
            );
        await Eventually.HoldsAsync(
            PeeredFlocks.Limit,
            async () =>
            {
                using var call = new Placements.PlacementsClient(channel).GetState(
                    new(),
                    cancellationToken: cancellationToken
                );
                var done = await call
                    .ResponseStream.ReadAllAsync(cancellationToken)
                    .SelectMany(part => part.Services)
                    .CountAsync(it => it.Rollout?.Summary.Phase == RolloutPhase.Done, cancellationToken);
                return done == Hordes ? null : $"The scheduler has taken {done} services.";
            },
            cancellationToken
        );

        Write Signed(string name, string kind, IMessage body) =>
            new()
            {
                Key = name,
                Value = ByteString.CopyFrom(SignedDocument.Sign(key.Signer, kind, "tests/lab", body.ToByteArray())),
            };
    }
}
