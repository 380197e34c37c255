using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Compatibility;

/// <summary>Today's <c>fulcrum</c> and <c>crux</c> work with the files that release 0.1.0 (commit 21b707a9) wrote.</summary>
/// <remarks>
/// The folder <c>0.1.0</c> holds the state directory of a sealed flock of one node, its flock file, and the keys of the root operator and of
/// the operator alice. All are test keys. Never write the folder again with newer code; <see cref="FrozenStateTests"/> has the later releases.
/// </remarks>
public sealed class ReleasedFilesTests
{
    private const string NodeId = "4d4e56dbd481553fdc2e7de70aa9c12e";
    private const string FlockUuid = "01b2029bb4dbc533a726d206883f629c";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private static CancellationToken Stopping => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_keeps_the_identity_seal_operators_and_rules_of_release_0_1_0_and_obeys_its_keys()
    {
        await using var lab = await NetLab.CreateAsync(1, Stopping);
        using var node = new FulcrumHost(lab, lab.Hosts[0], lab.Directory.In("fixture.flock"));
        CopyPrivately(
            Path.Combine(Programs.Root, "tests", "Crux.System.Tests", "Compatibility", "0.1.0"),
            lab.Directory.FullName
        );
        Directory.Move(lab.Directory.In("state"), node.StateDirectory);

        node.StartIn("tests", "fixture", "old1", "--address", "127.89.1.1", "--range", "127.89.1.0/28");
        await Eventually.HoldsAsync(
            LabFlock.Patience,
            async () => await node.StatusAsync() is { LeaderFenced: true } ? null : node.Process.Story,
            Stopping
        );
        // It leads before it has fully started, and 'crux status' exits with 1 until then.
        await Eventually.HoldsAsync(
            LabFlock.Patience,
            async () =>
                await node.Crux(["status"]).WaitForExitAsync(LabFlock.Patience, Stopping) == 0
                    ? null
                    : node.Process.Story,
            Stopping
        );

        var status = await AskAsync(node, "status");
        Assert.Equal(NodeId, status.GetProperty("node").GetProperty("id").GetString());
        Assert.Equal(FlockUuid, status.GetProperty("sealedAs").GetString());
        Assert.True(
            status.GetProperty("token").GetProperty("term").GetInt64() > 1,
            "The node forgot that it led in term 1."
        );
        Assert.Equal(["alice trust"], Rows(await AskAsync(node, "operator", "list"), "operators", "name", "role"));
        Assert.Equal(
            ["seal root True", "operators root True", "rules root True", "rules alice True", "rules root True"],
            Rows(await AskAsync(node, "audit"), "orders", "kind", "signedBy", "verified")
        );

        await AskAsync(
            node,
            "trust",
            "allow",
            "batch",
            "galumph2",
            "--operator-key",
            lab.Directory.In("fixture.operator")
        );
        await AskAsync(node, "trust", "deny", "spy", "galumph2", "--operator-key", lab.Directory.In("alice.operator"));

        var rules = await AskAsync(node, "trust", "rules");
        Assert.Equal(("strict", 5), (rules.GetProperty("mode").GetString(), rules.GetProperty("revision").GetInt32()));
        Assert.Equal(
            ["allow fixture/batch", "allow fixture/web", "deny fixture/spy", "deny fixture/thief"],
            Rows(rules, "rules", "effect", "from")
                .Where(rule => rule.Contains(" fixture/", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
        );

        // That release had no group info.
        await AskAsync(node, "info", "put", "greeting", "hello");
        Assert.Equal("hello", (await AskAsync(node, "info", "get", "greeting")).GetProperty("value").GetString());
    }

    // Git doesn't keep file modes, and Crux refuses secrets that other users can read.
    private static void CopyPrivately(string from, string to)
    {
        Directory.CreateDirectory(to, OwnerOnly | UnixFileMode.UserExecute);
        foreach (var file in Directory.EnumerateFiles(from))
        {
            var copy = Path.Combine(to, Path.GetFileName(file));
            File.Copy(file, copy);
            File.SetUnixFileMode(copy, OwnerOnly);
        }
        foreach (var folder in Directory.EnumerateDirectories(from))
            CopyPrivately(folder, Path.Combine(to, Path.GetFileName(folder)));
    }

    private static async Task<JsonElement> AskAsync(FulcrumHost node, params string[] words)
    {
        var crux = node.Crux([.. words, "--json", "--timeout", "30s"]);
        Assert.True(await crux.WaitForExitAsync(LabFlock.Patience, Stopping) == 0, crux.Story + node.Process.Story);
        return JsonElement.Parse(crux.Out);
    }

    private static List<string> Rows(JsonElement answer, string list, params string[] keys) =>
        [
            .. answer
                .GetProperty(list)
                .EnumerateArray()
                .Select(item => string.Join(' ', keys.Select(key => item.GetProperty(key)))),
        ];
}
