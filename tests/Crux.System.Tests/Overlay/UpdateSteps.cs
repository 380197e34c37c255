using System.Text.Json;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Overlay;

/// <summary>What the tests of fulcrum's updates share.</summary>
internal static class UpdateSteps
{
    public const string Sleep = "/bin/sleep 7301";

    public static Task PublishThisBuildAsync(this RunningFlock flock, string instance) =>
        flock.UntilAsync(["publish", Path.GetDirectoryName(Programs.Fulcrum)!, "--as", instance], _ => true);

    /// <summary>Publishes a build that passes the nodes' check, and runs <paramref name="script"/> in place of the daemon.</summary>
    public static Task PublishScriptAsync(
        this RunningFlock flock,
        string instance,
        string script,
        string version = "99.0.0"
    ) =>
        flock.CruxAsync(
            "publish",
            flock.Write("fulcrum", $"#!/bin/sh\n[ \"$1\" = run ] || exec echo fulcrum overlay 1 {version}\n{script}\n"),
            "--as",
            instance
        );

    public static async Task<List<int>> RunInstancesAsync(this RunningFlock flock, string more = "")
    {
        await flock.UntilAsync(
            [
                "apply",
                flock.Write("shop.khan", $"run web1 x{flock.Nodes.Count} {{ exec \"/bin/sleep\" \"7301\" }}\n{more}"),
                "--wait",
            ],
            _ => true
        );
        return flock.Pids(Sleep);
    }

    /// <summary>The answer of a command, without the progress that follows it from stderr.</summary>
    public static async Task<JsonElement> JsonAsync(this RunningFlock flock, int code, params string[] arguments) =>
        JsonElement.Parse((await flock.CruxAsync(code, [.. arguments, "--json"])).Split('\n')[0]);

    public static Dictionary<string, string> ByName(this JsonElement answer, string array, string key) =>
        answer
            .GetProperty(array)
            .EnumerateArray()
            .ToDictionary(it => it.GetProperty("name").GetString()!, it => it.GetProperty(key).GetString()!);

    /// <summary>The nodes on which the kernel shows a daemon that runs from the state directory.</summary>
    public static List<FulcrumHost> Overlaid(this RunningFlock flock) =>
        [.. flock.Nodes.Where(node => flock.Pids(node.StateDirectory + "/flock/", node).Count > 0)];

    public static int Count(this FulcrumHost node, string logged) => node.Process.Out.AsSpan().Count(logged);
}
