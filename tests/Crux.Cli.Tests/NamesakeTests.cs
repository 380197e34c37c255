using System.Text.RegularExpressions;
using Crux.Cli.Tests.Manifests;
using Crux.Daemon;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.Store;
using Crux.System.Tests.Lab;

namespace Crux.Cli.Tests;

public sealed class NamesakeTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task A_wiped_keeper_takes_its_own_place_and_a_second_live_node_of_a_name_makes_it_ambiguous()
    {
        var timing = new GroupInfoOptions { ReplaceAfter = TimeSpan.FromHours(1) };
        await using var flock = new SystemsFlock(
            new SystemEntry("info", context => new GroupInfoSystem(context, timing))
        )
        {
            Configure = (number, options) => options.Name = $"n{Math.Min(number, 3)}",
        };
        await flock.StartAsync(3);
        await flock.SealAsync();
        await UntilAsync(flock, "(\"role\":\"(leader|voter)\",\"state\":\"up\".*){3}", "info", "status");

        await flock.CrashAsync(3);
        Directory.Delete(Path.Combine(flock.Folder, "n3"), recursive: true);
        await flock.StartNodeAsync(3);

        await UntilAsync(flock, "\"safe\":true", "node", "safe-to-stop", "n2");
        await UntilAsync(flock, "\"warnings\":\\[\\]", "status");

        await flock.StartNodeAsync(4);

        await UntilAsync(flock, "2 live nodes are called .*n3", "status");
        await UntilAsync(flock, "shared-name", "doctor");
        string[][] commands =
        [
            ["node", "safe-to-stop", "n3"],
            ["node", "drain", "n3"],
            ["doctor", "n3"],
            ["ps", "--node", "n3"],
            ["logs", "web1", "--node", "n3"],
            ["health", "--node", "n3"],
            ["events", "--on", "n3"],
        ];
        foreach (var command in commands)
            await UntilAsync(flock, "is ambiguous", command);
    }

    [Fact]
    public async Task A_wiped_node_gets_the_attributes_and_the_drain_of_its_name_and_is_approved_by_it()
    {
        await using var flock = new SystemsFlock(BuiltInSystems.List);
        var crux = new OperatorShell(flock);
        await flock.StartAsync(3);
        await flock.SealAsync();
        await UntilAsync(flock, "(\"role\":\"(leader|voter)\",\"state\":\"up\".*){3}", "info", "status");
        await crux.RunAsync("node assign n3 pool=web");
        await crux.RunAsync("node drain n3");
        await crux.RunAsync("node admission approve");
        var former = flock[3].Id;

        await flock.CrashAsync(3);
        await UntilAsync(flock, "^(?!.*n3)", "members");
        await crux.RunAsync($"node deny {former}");
        Directory.Delete(Path.Combine(flock.Folder, "n3"), recursive: true);
        await flock.StartNodeAsync(3);
        await UntilAsync(flock, $"{flock[3].Id}", "node", "list");
        await crux.RunAsync("node approve n3", $"{flock[3].Id}");
        await flock.WhenWholeAsync();

        await crux.RunAsync("node assign n3 tier=1", "takes the place");
        await UntilAsync(flock, $"^(?!.*{former}).*{flock[3].Id}.*\"pool\":\"web\"", "node", "assign");
        await crux.RunAsync("node undrain n3", "n3 takes instances again");
        await crux.RunAsync("node undrain n3", "n3 was not draining");
    }

    private static Task<TimeSpan> UntilAsync(SystemsFlock flock, string pattern, params string[] command) =>
        Eventually.HoldsAsync(
            Limit,
            async () =>
            {
                var run = await Transcript.OfAsync([
                    "--socket",
                    flock[1].SocketPath,
                    "--timeout",
                    "30s",
                    .. command,
                    "--json",
                ]);
                return Regex.IsMatch(run.Out + run.Error, pattern) ? null : run.Out + run.Error;
            },
            TestContext.Current.CancellationToken
        );
}
