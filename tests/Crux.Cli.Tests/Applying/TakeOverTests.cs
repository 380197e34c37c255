using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Crux.Operations;
using Crux.System.Tests.Lab;

namespace Crux.Cli.Tests.Applying;

/// <summary>The lists of an operator who is removed.</summary>
public sealed class TakeOverTests(ApplyFlock flock) : IClassFixture<ApplyFlock>
{
    [Fact]
    public async Task They_are_signed_again_with_their_secrets_and_no_instance_would_be_replaced()
    {
        var night = await flock.AddOperatorAsync("night", "operate");
        await DeployAsync("own", night);
        await DeployAsync("other");
        await DeployAsync("keyed");
        await flock.Root.RunAsync($"secret set keyed-app PASSWORD {night} --believe {Root}", input: "plum");
        var digests = await flock.ReadDigestsAsync("own");
        var untouched = await flock.ReadKeysAsync("other");

        var removal = JsonNode.Parse((await flock.Root.RunAsync("operator remove night --take-over --json")).Out)!;

        Assert.Equal(
            """["keyed","own"] []""",
            $"{removal["takenOver"]!.ToJsonString()} {removal["unsignedLists"]!.ToJsonString()}"
        );
        Assert.Equal(digests, await flock.ReadDigestsAsync("own"));
        Assert.Equal(untouched, await flock.ReadKeysAsync("other"));
        Assert.Equal("plum", (await flock.ReadSecretsAsync("keyed-app"))["PASSWORD"]);
        await flock.Root.RunAsync("history own", "take-over by");
        await WhenSchedulerSaysAsync("own", isUnsigned: false);
        await WhenSchedulerSaysAsync("keyed", isUnsigned: false);
    }

    [Fact]
    public async Task The_removal_names_them_and_so_does_the_scheduler_until_they_are_reviewed_and_taken_over()
    {
        await DeployAsync("left", await flock.AddOperatorAsync("gone", "operate"));

        var removal = await flock.Root.RunAsync("operator remove gone", "may give no more orders");
        Assert.Matches(@"(?s)signed:\s+left\..*remove\s+gone\s+--take-over", removal.Out + removal.Error);
        await WhenSchedulerSaysAsync("left", isUnsigned: true);

        // Nothing proves any more that the key was an operator's.
        var doubted = await flock.Root.RunAsync("operator remove gone --take-over", "can't be verified", ExitCode.No);
        var doubt = Regex.Match(doubted.Out + doubted.Error, @"--believe\s+(\w+)").Groups[1].Value;
        await flock.Root.RunAsync(
            $"operator remove gone --take-over --believe {doubt}",
            "Signed the list 'left' again."
        );
        await WhenSchedulerSaysAsync("left", isUnsigned: false);
    }

    [Fact]
    public async Task Those_in_a_horde_are_taken_over_from_its_own_operator_and_from_one_of_the_flock()
    {
        await flock.Root.RunAsync("horde create team --nodes all");
        await flock.Root.RunAsync($"operator key dora --out {flock.Flock.Folder}");
        await flock.Root.RunAsync(
            $"horde operator add dora --role deploy --horde team --key {flock.At("dora.operator.pub")}"
        );
        var node = flock.Flock[1];
        var remote =
            $"--host {node.View.Current.Members[0].Address} --node-id {node.Id} --operator-key {flock.At("dora.operator")}";
        await DeployAsync("blog", $"--horde team {remote} --believe {Root}");
        await DeployAsync("wiki", $"--horde team {await flock.AddOperatorAsync("day", "operate")} --believe {Root}");

        await flock.Root.RunAsync(
            "horde operator remove dora --horde team --take-over",
            "Signed the list 'blog' again."
        );
        await flock.Root.RunAsync("operator remove day --take-over", "Signed the list 'team--wiki' again.");

        await WhenSchedulerSaysAsync("team--blog", isUnsigned: false);
        await WhenSchedulerSaysAsync("team--wiki", isUnsigned: false);
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private Id128 Root => Machines.Flock.Authority.OperatorRoster.KeyOf(flock.Flock.Key.PublicKey);

    private Task<TimeSpan> WhenSchedulerSaysAsync(string list, bool isUnsigned) =>
        Eventually.HoldsAsync(
            TimeSpan.FromSeconds(30),
            async () =>
            {
                var state = await flock.ReadStateAsync(new() { IncludeTroubles = true, OnlySummary = true });
                var says = state.Troubles.Any(it => it.Kind == "list-unsigned" && it.Subject == list);
                return says == isUnsigned && state.Unavailable.Length == 0 ? null : $"{state}";
            },
            Cancel
        );

    private async Task DeployAsync(string project, string options = "")
    {
        flock.Build(project, "app", "1");
        flock.Write($"{project}/.env", "PW=pear\n");
        var text = $$"""services: {app: {build: ., {{ApplyFlock.Nowhere}}, environment: {PASSWORD: "${PW}"} } }""";
        await flock.Root.RunAsync($"apply {flock.Write($"{project}/compose.yaml", text)} {options}".Trim());
    }
}
