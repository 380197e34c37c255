using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Networks;

/// <summary>The part of <see cref="PrivateNetworkTests"/> about <c>beside</c>. It needs that story's images.</summary>
internal static class SidecarStory
{
    // Both shells append a line to the volume when they get SIGTERM; the sidecar takes its time.
    private const string List = """
        run main1 where name == "node1" {
          image "./postgres"
          exec "/bin/sh" "-c" "trap 'echo main >>/v/stops; exit' TERM; echo hi >/v/index.html; chmod 600 /v/*; busybox httpd -p 127.0.0.1:80 -h /v; sleep 7200 & wait"
          user "0"
          stop signal TERM
          network private
          volume data at "/v"
          uses web2 as web
        }
        run boxed1 beside main1 {
          image "./postgres"
          exec "/bin/busybox" "httpd" "-f" "-p" "9100" "-h" "/data"
          user "0"
          stop signal TERM
          port stats = 9100
          check http on stats
          volume data of main1 at "/data" read-only
        }
        run plain1 beside main1 {
          exec "/bin/sh" "-c" "trap 'sleep 1; echo sidecar >>${volume.data}/stops; exit' TERM; sleep 7201 & wait"
          volume data of main1
          env DATA = "${volume.data}"
        }
        """;

    public static async Task RunAsync(RunningFlock flock, OperatorShell shell)
    {
        flock.Write("pair.khan", List);
        await shell.RunAsync("crux apply pair.khan --wait");
        await ShareAsync(shell);
        Assert.Contains("Read-only", await shell.RunAsync("crux exec boxed1 -- busybox touch /data/mine", 1));

        // The next launcher finds the network by the sidecars' processes too.
        var main = await shell.RunAsync("crux ps main1 --json | grep -oP '\"pid\": ?\\K[0-9]+'");
        flock.Nodes[0].Process.Signal(LabSignal.Stop);
        var launcher = Assert.Single(flock.Pids(Programs.LauncherOf(Programs.Fulcrum), flock.Nodes[0]));
        await shell.RunAsync($"kill -KILL {launcher} {main.Trim()}");
        flock.Nodes[0].Process.Signal(LabSignal.Continue);
        await shell.UntilAsync("crux exec plain1 -- busybox wget -qO- http://127.0.0.1/");

        await shell.RunAsync("crux restart main1 --wait");
        await shell.UntilAsync("crux exec boxed1 -- busybox true && crux exec plain1 -- true");
        Assert.Equal("sidecar\nmain\n", await shell.RunAsync("crux exec main1 -- busybox cat /v/stops"));
        await ShareAsync(shell);
        await shell.RunAsync("crux delete pair --wait");
    }

    private static async Task ShareAsync(OperatorShell shell)
    {
        Assert.Equal("hi\n", await shell.RunAsync("crux exec main1 -- busybox wget -qO- http://127.0.0.1:9100/"));
        Assert.Equal("web2-0\n", await shell.RunAsync("crux exec boxed1 -- busybox wget -qO- http://web/"));
        Assert.Equal(
            "hi\nhi\n",
            await shell.RunAsync(
                "crux exec plain1 -- sh -c 'cat $DATA/index.html; busybox wget -qO- http://127.0.0.1/'"
            )
        );
    }
}
