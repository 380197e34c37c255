using Crux.Cli.Tests.Manifests;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Store;
using Crux.System.Tests.Lab;

namespace Crux.Cli.Tests.Info;

public sealed class LostKeepersTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_operator_moves_and_repairs_keepers_and_recovers_from_the_loss_of_most()
    {
        await using var flock = new SystemsFlock(OperatorShell.Systems);
        await flock.StartAsync(4);
        await flock.SealAsync();
        var crux = new OperatorShell(flock);
        async Task<List<int>> KeepersAsync(string line) =>
            [
                .. from keeper in (await crux.RunAsync($"{line} --json")).Json.GetProperty("keepers").EnumerateArray()
                orderby keeper.GetProperty("role").GetString()
                select int.Parse(keeper.GetProperty("name").GetString()![1..], null),
            ];

        await crux.RunAsync("info put a one");
        var first = await KeepersAsync("info status");
        var (leader, added, lost) = (first[0], Enumerable.Range(1, 4).Except(first).Single(), first[1..]);
        await crux.RunAsync(
            $"info keepers --remove n{added}",
            "does not name one of the store nodes",
            ExitCode.Refused
        );
        Assert.Equal(
            lost.Append(added).Order(),
            (await KeepersAsync($"info keepers --remove n{leader} --add n{added}")).Order()
        );

        crux.Node = added;
        using (
            var log = File.OpenHandle(
                LogOf(flock, added, "*.log").Single(),
                access: FileAccess.Write,
                share: FileShare.ReadWrite
            )
        )
            RandomAccess.Write(log, "damage"u8, 30);
        await crux.RunAsync("info check", "repaired: the record at byte 24", ExitCode.No);
        await crux.RunAsync("info check");
        Assert.Contains(
            "was repaired",
            string.Concat(flock[added].GetSystem<GroupInfoSystem>().Warnings),
            StringComparison.Ordinal
        );

        // With one keeper down, an acknowledged write is on both others.
        await flock.CrashAsync(lost[0]);
        await crux.RunAsync("info put a last");
        await flock.CrashAsync(lost[1]);
        var backup = Path.Combine(flock.Folder, "rest.backup");
        await crux.RunAsync($"info backup {backup} --salvage", $"the log of n{added}");
        crux.Node = leader;
        await crux.RunAsync($"info restore {backup} --force", "Restored");
        await crux.RunAsync("info get a", "last");
        await crux.RunAsync("info put a restored");

        // The two return with a majority of the old store, and give it up.
        await Task.WhenAll(lost.Select(flock.StartNodeAsync));
        foreach (var number in lost)
        {
            crux.Node = number;
            await Eventually.HoldsAsync(
                OperatorShell.Limit,
                () => LogOf(flock, number, "*.replaced").Length == 1 ? null : "it uses the old log",
                Cancel
            );
            await crux.RunAsync("info get a", "restored");
        }
        await Eventually.HoldsAsync(
            OperatorShell.Limit,
            async () => (await KeepersAsync("info status")).Count == 3 ? null : "not three store nodes",
            Cancel
        );
    }

    private static string[] LogOf(SystemsFlock flock, int number, string pattern) =>
        Directory.GetFiles(
            Directory
                .GetDirectories(Path.Combine(flock.Folder, $"n{number}"), "info", SearchOption.AllDirectories)
                .Single(),
            pattern
        );
}
