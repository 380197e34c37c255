using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>Manifests and secrets of placed instances, on real daemons.</summary>
public sealed class ManifestTests
{
    private const int KeptVersions = 32;

    [Fact]
    public async Task A_placed_application_follows_its_secret_also_through_a_restore()
    {
        await using var flock = await RunningFlock.CreateAsync(2);
        await StartAsync(flock);
        await flock.CruxAsync("publish", Path.GetDirectoryName(Programs.Load)!, "--as", "shop1_1");
        await flock.CruxAsync(
            "apply",
            flock.Write(
                "shop.khan",
                """run shop1 x2 apart node { args "setting" "--name" "${node.name}" "--key" "Password" }"""
            )
        );
        Task WhenReportedAsync(string value) =>
            Task.WhenAll(
                flock.Nodes.Select(node =>
                    flock.UntilAsync(["info", "get", $"apps/shop1/{node.Name}"], output => output.Trim() == value)
                )
            );
        await WhenReportedAsync("first");
        Assert.Matches(
            @"node1 +shop1_1 +1 +manifest.*\s+node2 +shop1_1 +1 +manifest",
            await flock.CruxAsync("manifest", "explain", "shop1", "password")
        );

        var backup = flock.Flock.Lab.Directory.In("backup");
        await flock.CruxAsync("info", "backup", backup);
        await flock.CruxAsync("info", "restore", backup, "--force");
        await SetSecretAsync(flock, "second");
        await WhenReportedAsync("second");
    }

    [Fact, Trait("Length", "Long")]
    public async Task The_way_back_outlasts_the_manifests_history_and_the_muster_record()
    {
        await using var flock = await RunningFlock.CreateAsync(1);
        await StartAsync(flock);
        await flock.CruxAsync(
            "publish",
            flock.Write("shop.sh", "#!/bin/sh\nexec /bin/sleep 7020\n"),
            "--as",
            "shop1_1"
        );
        await flock.CruxAsync(
            "apply",
            flock.Write("shop.khan", """run shop1 { env PASSWORD = "${secret.password}" }"""),
            "--wait"
        );
        await SetSecretAsync(flock, "second");
        await flock.CruxAsync("update", "status", "shop1", "--wait");
        for (var version = 0; version < KeptVersions; version++)
            await flock.CruxAsync("manifest", "set", "shop1", $"unread={version}");

        // This is what remains when 'crux muster rm' and 'crux apply' overlap.
        var record = JsonElement.Parse(await flock.CruxAsync("muster", "--json")).GetProperty("records")[0];
        await flock.CruxAsync("info", "delete", $"crux/muster/{record.GetProperty("horde")}/shop1/shop1_1", "--force");
        Assert.Contains(
            "shop1_1 of the list 'shop'",
            await flock.CruxAsync(5, "files", "rm", $"{record.GetProperty("checksum")}")
        );

        // The node has the first secret in memory until it restarts.
        await flock.PowerOffAsync(flock.Nodes);
        RunningFlock.Start(flock.Nodes[0]);
        await flock.WhenServingAsync(1);
        await flock.CruxAsync("update", "revert", "shop1", "--old-secrets", "--wait");
        Assert.Contains(
            "PASSWORD=first\0",
            File.ReadAllText($"/proc/{flock.Pids("/bin/sleep 7020").Single()}/environ")
        );
    }

    private static async Task StartAsync(RunningFlock flock)
    {
        await flock.StartAndSealAsync();
        await flock.UntilAsync(["lists"], _ => true);
        await SetSecretAsync(flock, "first");
    }

    private static Task<string> SetSecretAsync(RunningFlock flock, string text) =>
        flock.CruxAsync("secret", "set", "shop1", "password", "--file", flock.Write("password", text));
}
