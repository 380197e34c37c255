using Crux.Client;
using Crux.Documents;
using Crux.Node.Security;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Store;
using Crux.Store.Manifests;
using Crux.System.Tests.Lab;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace Crux.Cli.Tests.Manifests;

public sealed class ManifestCommandTests
{
    private const string Password = "correct-horse";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_application_follows_its_manifest_and_its_secret_is_printed_nowhere()
    {
        await using var flock = new SystemsFlock(OperatorShell.Systems);
        await flock.StartAsync(1);
        await flock.SealAsync();
        var crux = new OperatorShell(flock);
        await EditAsync(crux);
        await SetSecretAsync(crux);

        await File.WriteAllTextAsync(
            Path.Combine(flock.Folder, "appsettings.json"),
            """{ "copies": 1, "motd": "file", "other": "file" }""",
            Cancel
        );
        Environment.SetEnvironmentVariable("ManifestTest__Zone", "environment");
        await crux.RunAsync("manifest set shop4 motd=manifest ManifestTest:Zone=manifest");
        var builder = WebApplication.CreateBuilder(
            new WebApplicationOptions
            {
                Args = ["--motd=argument", $"--Crux:Socket={flock[1].SocketPath}"],
                ContentRootPath = flock.Folder,
            }
        );
        builder.Configuration.AddCruxManifest("shop4", options =>
            (options.StartTimeout, options.OnProblem) = (OperatorShell.Limit, _ => { })
        );
        await using var app = builder.Build();
        var settings = app.Configuration;
        Assert.Equal(
            ("3", "argument", "environment", "file", Password),
            (
                settings["copies"],
                settings["motd"],
                settings["ManifestTest:Zone"],
                settings["other"],
                settings["Db:Password"]
            )
        );
        await crux.RunAsync("manifest explain shop4 motd --json", "\"layer\":\"command line\"");
        await crux.RunAsync(
            "manifest explain shop4 copies --json",
            "\"layer\":\"manifest\",\"overrides\":[\"file appsettings.json\"]"
        );
        await crux.RunAsync("manifest explain shop4 db:password", "has the secret");

        await FollowAsync(flock, crux, settings);
        foreach (
            var line in new[]
            {
                "manifest get shop4",
                "manifest history shop4",
                "manifest export shop4",
                "manifest list",
                "info list",
            }
        )
            await Task.WhenAll(crux.RunAsync(line), crux.RunAsync($"{line} --json"));
        Assert.DoesNotContain(Password, crux.Printed.ToString(), StringComparison.Ordinal);

        await crux.RunAsync("secret allow shop4 --remove --all", "- secrets for node");
        Assert.DoesNotContain(
            "secrets for node",
            (await crux.RunAsync("manifest revert shop4 8", "copies = 4")).Out,
            StringComparison.Ordinal
        );

        await crux.RunAsync("manifest delete shop4", "Add --force", ExitCode.Usage);
        await crux.RunAsync("manifest delete shop4 --force");
        var left = await crux.RunAsync("info list", "crux/manifests-lock");
        Assert.Equal(2, left.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    private static async Task EditAsync(OperatorShell crux)
    {
        await crux.RunAsync("manifest get shop4", "has no manifest", ExitCode.No);
        await Task.WhenAll(crux.RunAsync("manifest set shop4 copies=3"), crux.RunAsync("manifest set shop4 url=a=b"));
        await crux.RunAsync("manifest set shop4 COPIES=3", "unchanged");
        await crux.RunAsync(
            "manifest import shop4 - --format env",
            "line 3: write KEY=VALUE",
            ExitCode.Refused,
            "a=1\ncopies=9\nb 2"
        );
        await crux.RunAsync(
            "manifest import shop4 - --format yaml --dry-run",
            "~ copies = 007 (was 3)",
            input: "copies: 007"
        );
        await crux.RunAsync(
            "manifest import shop4 - --format yaml --replace",
            "- url\nThe manifest of shop4 is now at version 3",
            input: "copies: 007"
        );
        await crux.RunAsync("manifest get shop4 url --at 2", "a=b\n");
        await crux.RunAsync("manifest revert shop4", "version 4");
        await crux.RunAsync("manifest unset shop4 url nothing", "no key 'nothing'", ExitCode.No);
        Assert.Equal("copies='3'\nurl='a=b'\n", (await crux.RunAsync("manifest export shop4 --format env")).Out);
        await crux.RunAsync("manifest history shop4", "by root\n  ~ copies = 3 (was 007)");
    }

    private static async Task SetSecretAsync(OperatorShell crux)
    {
        await crux.RunAsync($"secret set shop4 db {Password}", "standard input", ExitCode.Usage);
        await crux.RunAsync($"secret set shop4 db={Password}", "standard input", ExitCode.Usage);
        await crux.RunAsync("secret set shop4 db", "empty", ExitCode.Refused, "\n");
        await crux.RunAsync("secret set shop4 DB__PASSWORD", "+ DB__PASSWORD (secret)", input: $"{Password}\r\n");
        await crux.RunAsync("manifest get shop4 db:password", "prints none", ExitCode.Refused);
        await crux.RunAsync("manifest set shop4 db:password=plain", "is a secret", ExitCode.Refused);
        await crux.RunAsync("secret allow shop4 n1", "+ secrets for node");
    }

    /// <summary>Neither a node's restart, nor lost keys, nor a forged manifest gives the application anything but the next whole version.</summary>
    private static async Task FollowAsync(SystemsFlock flock, OperatorShell crux, IConfiguration settings)
    {
        var seen = "";
        using var subscription = ChangeToken.OnChange(settings.GetReloadToken, () =>
            seen += $"{settings["copies"]} {settings["db:password"]};"
        );
        Task WhenSeenAsync(string all) =>
            Eventually.HoldsAsync(OperatorShell.Limit, () => seen == all ? null : seen, Cancel);

        await flock.CrashAsync(1);
        Directory.Delete(
            Directory.GetDirectories(flock.Folder, "secrets", SearchOption.AllDirectories).Single(),
            recursive: true
        );
        await flock.StartAsync(1);
        await crux.RunAsync("manifest set shop4 copies=4");
        await Eventually.HoldsAsync(
            OperatorShell.Limit,
            () => flock[1].GetSystem<ManifestSystem>().Warnings.Any() ? null : "no warning",
            Cancel
        );
        await crux.RunAsync("doctor", "secrets-locked", ExitCode.No);
        Assert.Equal("3", settings["copies"]);
        await crux.RunAsync("secret unlock", "Unlocked 1 of 1");
        await WhenSeenAsync($"4 {Password};");

        await crux.RunAsync("secret set shop4 db:password", "version 9", input: "second");
        await WhenSeenAsync($"4 {Password};4 second;");
        using var stranger = OperatorKey.Create();
        var forged = Manifest.Sign(
            stranger.Signer,
            SystemsFlock.FlockId,
            new()
            {
                App = "shop4",
                Version = 10,
                Values = { ["copies"] = "666" },
            }
        );
        await flock[1]
            .GetSystem<IGroupInfo>()
            .CommitAsync(new([], [new(ManifestKeys.Current + "shop4", forged.Raw.ToArray())]), Cancel);
        await crux.RunAsync("manifest set shop4 a=b", "belongs to no operator", ExitCode.Refused);
        await crux.RunAsync("manifest revert shop4 7");
        await WhenSeenAsync($"4 {Password};4 second;3 {Password};");
    }
}
