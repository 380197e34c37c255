using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Packages;

/// <summary>Installs what <c>deploy/package</c> builds, in a fresh folder and with no network.</summary>
public sealed class PackageTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(8);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Length", "Long")]
    public async Task The_installed_tools_play_the_tour_and_run_a_new_project_as_it_is()
    {
        await using var lab = await NetLab.CreateAsync(0, Cancel);
        var (packages, home) = (await PackAsync(lab, "nuget"), lab.Directory.In("home"));
        // Other people's packages come from where the build restored them to.
        var restored = JsonElement
            .Parse(File.ReadAllText(Path.Combine(Programs.Root, "src/Crux.Client/obj/project.assets.json")))
            .GetProperty("packageFolders")
            .EnumerateObject();
        File.WriteAllText(
            Path.Combine(Directory.CreateDirectory($"{home}/.nuget/NuGet").FullName, "NuGet.Config"),
            $"<configuration><packageSources><clear/></packageSources><fallbackPackageFolders>{string.Concat(restored.Select(it => $"<add key='{it.Name}' value='{it.Name}'/>"))}</fallbackPackageFolders></configuration>"
        );
        string[] user =
        [
            "--chdir",
            home,
            "--unset=NUGET_PACKAGES",
            "--unset=XDG_DATA_HOME",
            $"HOME={home}",
            $"DOTNET_CLI_HOME={home}",
            $"TMPDIR={home}",
            "DOTNET_GENERATE_ASPNET_CERTIFICATE=false",
            $"PATH={home}/.dotnet/tools:{Environment.GetEnvironmentVariable("PATH")}",
        ];
        var version = Path.GetFileNameWithoutExtension(Directory.GetFiles(packages, "Crux.Client.*.nupkg").Single())[
            "Crux.Client.".Length..
        ];
        var olderBuild = Directory.CreateDirectory($"{home}/.nuget/packages/crux.client/{version}").FullName;
        await RunAsync(lab, [.. user, Path.Combine(Programs.Root, "deploy/install-tools"), packages]);
        Assert.False(Directory.Exists(olderBuild));
        await RunAsync(lab, [.. user, "dotnet", "new", "crux-service", "-n", "my-shop"]);

        var tour = lab.Start("up", "env", [.. user, "fulcrum", "up", "--nodes", "1", "--keep", "--json"]);
        try
        {
            await Eventually.HoldsAsync(
                Limit,
                () => tour.HasExited || tour.LastLine.StartsWith('{') ? null : tour.Story,
                Cancel
            );
            Assert.True(!tour.HasExited && tour.Out.Contains("reverted to galumph2_4"), tour.Story);
            var exports = tour.Out.Split('\n').Single(line => line.Contains("export ")).Trim().Split(' ')[1..];
            Assert.Contains(
                "1 of 1 serving",
                await RunAsync(lab, [.. user, .. exports, "crux", "run", "my-shop", "--as", "hello_1"])
            );
        }
        finally
        {
            tour.Signal(LabSignal.Interrupt);
            await tour.WaitForExitAsync(Limit, CancellationToken.None);
        }
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task The_deb_is_clean_and_one_command_makes_it_a_node_and_a_purge_keeps_volumes()
    {
        await using var lab = await NetLab.CreateAsync(0, Cancel);
        var packages = await PackAsync(lab, "plain");
        Assert.Equal(
            "",
            await RunAsync(
                lab,
                ["lintian", "--fail-on", "error,warning", Directory.GetFiles(packages, "*.deb").Single()]
            )
        );
        // A user namespace with one uid can't hold the user crux.
        if (Environment.GetEnvironmentVariable("CRUX_TEST_UNSHARED") != "1")
            await RunAsync(
                lab,
                [
                    "unshare",
                    "--mount",
                    "--pid",
                    "--fork",
                    "--kill-child",
                    "--mount-proc",
                    "bash",
                    Path.Combine(Programs.Root, "tests/Crux.System.Tests/Packages/machine.sh"),
                    packages,
                ]
            );
    }

    private static async Task<string> PackAsync(NetLab lab, string kind)
    {
        await RunAsync(
            lab,
            [
                // The usual level takes a minute.
                "DPKG_DEB_COMPRESSOR_LEVEL=0",
                Path.Combine(Programs.Root, "deploy/package"),
                "--no-build",
                "--output",
                lab.Directory.In("packages"),
                kind,
            ]
        );
        return lab.Directory.In("packages");
    }

    private static async Task<string> RunAsync(NetLab lab, string[] command)
    {
        var process = lab.Start(Path.GetFileName(command[^1]), "env", command);
        Assert.True(await process.WaitForExitAsync(Limit, Cancel) == 0, process.Story);
        return process.Out;
    }
}
