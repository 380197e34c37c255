using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests;

/// <summary>Operators and rules are changed on both sides of a cut cable, by <c>crux</c> alone, over daemons that are processes.</summary>
public sealed class SplitOrderTests : IAsyncLifetime
{
    private const int Done = 0, Warned = 1, Refused = 5;
    private const string Root = "lab", Alice = "alice";

    private LabFlock _flock = null!;

    private static CancellationToken Stopping => TestContext.Current.CancellationToken;

    private FulcrumHost Member => _flock.Nodes[0];

    private FulcrumHost Apart => _flock.Nodes[2];

    public async ValueTask InitializeAsync() => _flock = await LabFlock.StartAsync(3, Stopping);

    [Fact]
    [Trait("Length", "Long")]
    public async Task What_is_changed_later_on_a_node_that_is_cut_off_undoes_nothing_that_the_others_were_told()
    {
        await EmployAliceAndCutAsync();
        await OrderAsync(Member, Root, Done, "operator", "remove", Alice);
        await OrderAsync(Member, Root, Done, "trust", "deny", "thief", "galumph2");
        await OrderAsync(Apart, Root, Warned, "operator", "add", Alice, "--role", "view");
        await OrderAsync(Apart, Root, Warned, "trust", "allow", "web", "galumph2");
        await OrderAsync(Apart, Root, Warned, "trust", "allow", "batch", "galumph2");
        await UntilAsync(Apart, "operators: alice; rules: allow allow");

        await Apart.Host.SetLinkAsync(up: true, Stopping);
        await UntilAsync(Apart, "operators: ; rules: deny");
        // Only when what was ordered beyond the cut has come is it known to undo nothing.
        await Eventually.HoldsAsync(
            LabFlock.Patience, async () => (await ListAsync(Member, "orders", "overruled", "audit")).Count(bool.Parse) == 2 ? null : "The record lacks what was overruled.", Stopping);
        await UntilAsync(Member, "operators: ; rules: deny");
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task Rules_of_an_operator_who_was_taken_back_beyond_the_cut_are_found_by_the_doctor_and_its_remedy_holds_everywhere()
    {
        await EmployAliceAndCutAsync();
        await OrderAsync(Member, Root, Done, "operator", "remove", Alice);
        await OrderAsync(Apart, Alice, Warned, "trust", "allow", "thief", "galumph2");

        await Apart.Host.SetLinkAsync(up: true, Stopping);
        await UntilAsync(Apart, "operators: ; rules: allow");
        await _flock.WhenWholeAsync(_flock.Nodes, LabFlock.Patience, Stopping);
        Assert.Contains("former-operator", await ListAsync(Apart, "findings", "code", "doctor"));
        Assert.DoesNotContain("former-operator", await ListAsync(Member, "findings", "code", "doctor"));

        // To crux they look like forged ones.
        string[] drop = ["trust", "drop", Assert.Single(await ListAsync(Apart, "rules", "id", "trust", "rules"))];
        var refusal = JsonElement.Parse(await OrderAsync(Apart, Root, Refused, [.. drop, "--json"])).GetProperty("error").GetProperty("message").GetString()!;
        await OrderAsync(Apart, Root, Done, [.. drop, .. refusal.Split(' ')[^2..]]);
        await OrderAsync(Apart, Root, Done, "trust", "deny", "thief", "galumph2");
        Assert.DoesNotContain("former-operator", await ListAsync(Apart, "findings", "code", "doctor"));
        foreach (var node in _flock.Nodes)
            await UntilAsync(node, "operators: ; rules: deny");
    }

    public ValueTask DisposeAsync() => _flock.DisposeAsync();

    private async Task EmployAliceAndCutAsync()
    {
        await OrderAsync(Member, Root, Done, "flock", "seal", "--expect", "3", "--timeout", "30s");
        await OrderAsync(Member, Root, Done, "operator", "key", Alice, "--out", _flock.Lab.Directory.FullName);
        await OrderAsync(Member, Root, Done, "operator", "add", Alice, "--role", "trust", "--key", _flock.Lab.Directory.In($"{Alice}.operator.pub"));
        await UntilAsync(Apart, "operators: alice; rules: ");
        await Apart.Host.SetLinkAsync(up: false, Stopping);
        await _flock.WhenWholeAsync([.. _flock.Nodes.Take(2)], LabFlock.Patience, Stopping);
        await Eventually.HoldsAsync(
            LabFlock.Patience, async () => await Apart.StatusAsync() is { MembersAlive: 1, LeaderFenced: false } ? null : Apart.Process.Story, Stopping);
    }

    private async Task<string> OrderAsync(FulcrumHost node, string signer, int exitCode, params string[] words)
    {
        var crux = node.Crux([.. words, "--operator-key", _flock.Lab.Directory.In($"{signer}.operator")]);
        Assert.True(await crux.WaitForExitAsync(LabFlock.Patience, Stopping) == exitCode, crux.Story);
        return crux.Out;
    }

    private static Task<TimeSpan> UntilAsync(FulcrumHost node, string expected) => Eventually.HoldsAsync(
        LabFlock.Patience,
        async () =>
        {
            var operators = await ListAsync(node, "operators", "name", "operator", "list");
            var rules = await ListAsync(node, "rules", "effect", "trust", "rules");
            var found = $"operators: {string.Join(' ', operators)}; rules: {string.Join(' ', rules)}";
            return found == expected ? null : $"{node.Name} has '{found}', not '{expected}'.";
        },
        Stopping);

    /// <summary>One key of each item of a list in a command's JSON.</summary>
    private static async Task<string[]> ListAsync(FulcrumHost node, string list, string key, params string[] words)
    {
        var crux = node.Crux([.. words, "--json"]);
        await crux.WaitForExitAsync(LabFlock.Patience, Stopping);
        return [.. JsonElement.Parse(crux.Out).GetProperty(list).EnumerateArray().Select(item => item.GetProperty(key).ToString())];
    }
}
