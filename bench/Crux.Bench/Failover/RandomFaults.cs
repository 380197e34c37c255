using System.Diagnostics;
using System.Globalization;
using Crux.System.Tests.Guests;
using static System.FormattableString;

namespace Crux.Bench.Failover;

/// <summary>Random faults on real daemons in guests, with a check of the clients' history after each.</summary>
internal static class RandomFaults
{
    private static readonly int Seed = Setting("CRUX_FAULT_SEED", 1),
        Minutes = Setting("CRUX_FAULT_MINUTES", 10);

    public static Bench Bench { get; } =
        new(
            "faults",
            $"Three guests of user-mode Linux get random faults for {Minutes} minutes, with the seed {Seed}: power cuts of one or all, "
                + "freezes, cut links, and kills of daemon and launcher. Clients outside use PostgreSQL on two copies, the store, "
                + "an exclusive service and the ingress at a shared address. After each fault all must serve again, and the history is checked.",
            RunAsync
        )
        {
            NotKept = Minutes < 10 ? "A run of less than ten minutes is not kept." : null,
        };

    private static int Setting(string name, int usual) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : usual;

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        List<Row> rows = [];
        await GuestSite.UseAsync(
            async site =>
            {
                var lab = await FaultLab.StartAsync(site, hasOthers: true, cancellationToken);
                var random = new Random(Seed);
                List<Fault> faults = [];
                List<string> findings = [];
                for (
                    var time = Stopwatch.StartNew();
                    time.Elapsed.TotalMinutes < Minutes && findings.TrueForAll(IsStaleRead);

                )
                {
                    faults.Add(Fault.Draw(random));
                    Console.Write(Invariant($"  {History.Now:0}: {faults[^1]} (node{lab[faults[^1].Target]})"));
                    Console.WriteLine(
                        Invariant($"; commits paused for {(await lab.InjectAsync(faults[^1])).TotalSeconds:0.0} s")
                    );
                    var known = findings.Count;
                    findings = await lab.CheckAsync();
                    if (findings.Count > known)
                        Console.WriteLine($"    new findings: {findings.Count - known}");
                }
                rows = Summarize(lab.History, faults, findings);
            },
            cancellationToken
        );
        return rows;
    }

    private static List<Row> Summarize(History history, List<Fault> faults, List<string> findings)
    {
        var kinds = faults.CountBy(fault => fault.Kind).OrderBy(it => it.Key).Select(it => $"{it.Value} {it.Key}");
        return
        [
            Row.OfCount("faults", $"{faults.Count}: {string.Join(", ", kinds)}"),
            Row.OfCount("PostgreSQL", DescribeLog(history.Of(History.Database))),
            Row.OfCount("the store", DescribeLog(history.Of(History.Store))),
            Row.OfCount(
                "the exclusive service",
                $"{history.Of(History.Exclusive).DistinctBy(it => it.Id).Count()} runs"
            ),
            Row.OfCount("the ingress", Invariant($"{history.Of(History.Ingress).Count:N0} answers")),
            RowOf(
                "lost writes, second writers, overlapping runs and wrong answers",
                findings.FindAll(it => !IsStaleRead(it))
            ),
            RowOf("stale reads", findings.FindAll(IsStaleRead)),
        ];
    }

    // It leaves the data whole, so the run can go on.
    private static bool IsStaleRead(string finding) => finding.StartsWith("Stale read:", StringComparison.Ordinal);

    private static Row RowOf(string what, List<string> findings) =>
        new(what, string.Join(' ', [$"{findings.Count}", .. findings.Take(2)]), "0", findings.Count == 0);

    private static string DescribeLog(List<Operation> operations) =>
        Invariant(
            $"{operations.Count(it => it.IsWrite):N0} acknowledged writes, {operations.Count(it => !it.IsWrite):N0} reads"
        );
}
