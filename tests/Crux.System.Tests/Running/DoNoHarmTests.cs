using System.Text.Json;
using System.Text.RegularExpressions;

namespace Crux.System.Tests.Running;

/// <summary>Changes that must not stop healthy instances. They share one flock, because starting it costs more than any step.</summary>
public sealed class DoNoHarmTests
{
    private const string Ledger = "/bin/sleep 7201",
        Late = "/bin/sleep 7202";

    private const int ServicesPerList = 1_000,
        KeptRevisions = 10,
        Edits = 20;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Typos_large_changes_and_an_old_backup_stop_nothing_that_nobody_asked_to_stop()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        var ledger = flock.Write("ledger.khan", "run ledger1 {\n  exec \"/bin/sleep\" \"7201\"\n  exclusive\n}");
        await flock.UntilAsync(["apply", ledger, "--wait"], _ => true);
        var pid = Assert.Single(flock.Pids(Ledger));
        Assert.Contains("\"proctor\"", await flock.CruxAsync("doctor", "--json"));

        await new GuardedChanges(flock).RunAsync();
        await EditLargeListAsync(flock);
        await ChangeLargeListsAtOnceAsync(flock);
        Assert.Equal([pid], flock.Pids(Ledger));

        var backup = flock.Flock.Lab.Directory.In("old.backup");
        var late = await OutgrowBackupAsync(flock, backup);
        await RestoreWithHoldAsync(flock, backup, late);
        await RestoreWithoutHoldAsync(flock, backup);
    }

    private static async Task EditLargeListAsync(RunningFlock flock)
    {
        var list = WriteLargeList(flock, "red", first: 0, others: 0);
        await flock.CruxAsync("apply", list, "--wait");
        // The store grows until the list's history is full, and no further.
        for (var edit = 1; edit <= KeptRevisions; edit++)
            await flock.CruxAsync("apply", WriteLargeList(flock, "red", first: edit, others: 0));
        var bytesBefore = await ReadSettledBytesAsync(flock);
        for (var edit = KeptRevisions + 1; edit <= Edits; edit++)
            await flock.CruxAsync("apply", WriteLargeList(flock, "red", first: edit, others: 0));

        // Proctor deletes what a change has replaced a moment later.
        var limitBytes = bytesBefore + (new FileInfo(list).Length / 10);
        await flock.WhenJsonAsync(["info", "status"], status =>
            status.GetProperty("sizeBytes").GetInt64() < limitBytes
        );
    }

    private static async Task ChangeLargeListsAtOnceAsync(RunningFlock flock)
    {
        string[] names = ["red", "green", "blue"];
        await Task.WhenAll(
            names[1..].Select(name => flock.CruxAsync("apply", WriteLargeList(flock, name, first: 0, others: 0)))
        );
        await Task.WhenAll(
            names.Select(name => flock.CruxAsync("apply", WriteLargeList(flock, name, first: 1, others: 1), "--wait"))
        );
        foreach (var name in names)
            await flock.CruxAsync("delete", name);
    }

    // About 120 kB. The two numbers go into the first line and into all others.
    private static string WriteLargeList(RunningFlock flock, string name, int first, int others)
    {
        var padding = new string('p', 70);
        var lines = Enumerable
            .Range(1, ServicesPerList)
            .Select(api =>
                $"run {name}{api} x0 {{ exec \"/bin/echo\" \"{(api == 1 ? first : others)}\" \"{padding}\" }}\n"
            );
        return flock.Write($"{name}.khan", string.Concat(lines));
    }

    // The size of the store, once two looks in a row have seen the same revision.
    private static async Task<long> ReadSettledBytesAsync(RunningFlock flock)
    {
        var revisions = new HashSet<long>();
        var settled = await flock.WhenJsonAsync(["info", "status"], status =>
            !revisions.Add(status.GetProperty("revision").GetInt64())
        );
        return settled.GetProperty("sizeBytes").GetInt64();
    }

    // Returns the list of a service that the backup lacks. The job waits for that service, so it succeeds after the backup too.
    private static async Task<string> OutgrowBackupAsync(RunningFlock flock, string backup)
    {
        await flock.CruxAsync(
            "apply",
            flock.Write("jobs.khan", "once migrate1 after late1 { exec \"/bin/echo\" \"migrated\" }")
        );
        // No node can take this one, with or without a hold.
        await flock.CruxAsync(
            "apply",
            flock.Write("idle.khan", "run idle1 where label(absent) { exec \"/bin/true\" }")
        );
        await flock.CruxAsync(
            "apply",
            flock.Write("grown.khan", "run grown1 x1 { exec \"/bin/sleep\" \"7203\" }"),
            "--wait"
        );
        await flock.CruxAsync("info", "backup", backup);
        var late = flock.Write("late.khan", "run late1 x2 { exec \"/bin/sleep\" \"7202\" }");
        await flock.CruxAsync("apply", late, "--wait");
        await flock.CruxAsync("apply", flock.Flock.Lab.Directory.In("jobs.khan"), "--wait");
        Assert.Equal(1, await CountMigrationsAsync(flock));
        return late;
    }

    private static async Task RestoreWithHoldAsync(RunningFlock flock, string backup, string late)
    {
        var pids = flock.Pids("/bin/sleep");
        await flock.CruxAsync("info", "restore", backup, "--force", "--hold");
        var hold = await flock.WhenHeldAsync();
        Assert.Equal("restore", hold.GetProperty("cause").GetString());
        Assert.DoesNotContain("idle1", hold.GetRawText());
        Assert.Equal(["late1 stop 2", "migrate1 run 1"], ListTotals(hold));
        Assert.Matches(
            "(?s)restored from a backup.*late1.*migrate1.*2 to stop, 1 to run",
            await flock.CruxAsync("hold")
        );

        var leader = await flock.Flock.LeaderAsync(flock.Asked, Cancel);
        flock.Asked = flock.Nodes.Last(node => node != leader);
        await flock.UntilAsync(["status"], output => output.Contains("crux hold", StringComparison.Ordinal));
        Assert.Contains("The scheduler is on hold", await flock.CruxAsync(1, "doctor"));
        Assert.Equal(pids, flock.Pids("/bin/sleep"));

        await flock.CruxAsync("apply", late);
        Assert.Equal(["migrate1 run 1"], ListTotals(await flock.JsonAsync("hold")));
        await flock.CruxAsync("hold", "release", "--done", "migrate1");
        await flock.CruxAsync("apply", late, "--wait");
        await flock.CruxAsync("apply", flock.Flock.Lab.Directory.In("jobs.khan"), "--wait");
        Assert.Contains("not on hold", await flock.CruxAsync("hold"));
        Assert.Equal(pids, flock.Pids("/bin/sleep"));
        Assert.Equal(1, await CountMigrationsAsync(flock));
    }

    private static async Task RestoreWithoutHoldAsync(RunningFlock flock, string backup)
    {
        await flock.CruxAsync(
            "apply",
            flock.Write("grown.khan", "run grown1 x3 { exec \"/bin/sleep\" \"7203\" }"),
            "--wait"
        );
        var restore = flock.StartCrux("info", "restore", backup, "--force", "--no-hold");
        Assert.True(await restore.WaitForExitAsync(RunningFlock.Limit, Cancel) == 0, restore.Story);
        Assert.Matches(@"stops\s+them:\s+late1\.", restore.Error);
        Assert.Matches(@"their\s+instances:\s+grown1\.", restore.Error);
        await flock.WhenRunningAsync(Late, 0);
    }

    private static IEnumerable<string> ListTotals(JsonElement hold) =>
        from service in hold.GetProperty("release").EnumerateArray()
        from total in service.GetProperty("totals").EnumerateObject()
        select $"{service.GetProperty("name")} {total.Name} {total.Value}";

    private static async Task<int> CountMigrationsAsync(RunningFlock flock) =>
        Regex.Count(await flock.CruxAsync("logs", "migrate1"), "migrated");
}
