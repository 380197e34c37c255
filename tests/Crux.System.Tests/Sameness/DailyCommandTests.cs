using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Sameness;

public sealed class DailyCommandTests
{
    [Fact]
    [Trait("Length", "Long")]
    public async Task Copies_users_and_one_off_commands_do_what_those_of_Docker_do()
    {
        await using var engines = await TwoEngines.StartAsync("daily");
        await PushImagesAsync(engines);
        var sources = ProbeImages.Sources;

        var (docker, crux) = await engines.WithBothAsync(async engine =>
        {
            await engine.RunAsync($"cp {sources}/daily.yaml compose.yaml; echo PASSWORD=pear >.env; {engine.Up}");
            var script = $"bash {sources}/daily.sh {Path.GetFileName(engine.Folder)}";
            var output = "";
            foreach (var part in new[] { "users", "files_in", "folders_in", "archives_in", "files_out", "one_off" })
                output += await engine.RunAsync($"{script} {part}");
            return output;
        });

        Assert.Contains("pear by the image", docker);
        Assert.Equal(docker.Split("@ "), crux.Split("@ "));
    }

    private static async Task PushImagesAsync(TwoEngines engines)
    {
        const string Run = """{"Entrypoint":["/bin/busybox","env","WRAPPED=by the image"],"Env":["PATH=/bin"]}""";
        string[] applets = ["cat", "find", "grep", "httpd", "id", "sort", "stat", "tr", "wget"];
        _ = new TestImage(
            engines.Lab.In("daily"),
            Run,
            [
                ["etc/group = app:x:71:\nextra:x:80:app", .. applets.Select(name => $"bin/{name} -> busybox")],
            ],
            topLayer: TestImage.Folders(user: 70, "data", "spare")
        );
        // It has neither a shell nor tar.
        await engines.Shell.RunAsync(
            "echo 'int pause(void); int main(void) { pause(); }' | gcc -static -Os -s -o wait -x c -"
        );
        _ = new TestImage(
            engines.Lab.In("bare"),
            """{"Cmd":["/wait"]}""",
            [
                [".wh.bin", ".wh.etc", $"wait < {engines.Lab.In("wait")}"],
            ]
        );
        await LabRegistry.PushAsync(engines.Shell, "daily", "daily:1");
        await LabRegistry.PushAsync(engines.Shell, "bare", "bare:1");
    }
}
