using System.Globalization;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Compose;

/// <summary>The images and the Compose files that both engines get, unchanged.</summary>
internal static class ComposeProjects
{
    public const string Registry = "127.0.0.1:5000";

    /// <summary>Each has an image of its own: busybox and one small layer.</summary>
    public static readonly string[] Services = ["web", "worker", "queue", "cache", "db"];

    /// <summary>The command of every container. Its argument tells it from the processes of other programs on the machine.</summary>
    public static readonly string[] Command =
    [
        "/bin/busybox",
        "sleep",
        (100_000_000 + Environment.ProcessId).ToString(CultureInfo.InvariantCulture),
    ];

    public static string ImageOf(string service) => $"{Registry}/{service}:1";

    /// <summary>Writes an OCI layout for each service, in a folder of that name.</summary>
    public static void WriteImages(LabDirectory lab)
    {
        // As pid 1, sleep ignores every other signal.
        var settings = $$"""{"Cmd":["{{string.Join("\",\"", Command)}}"],"StopSignal":"SIGKILL"}""";
        foreach (var service in Services)
            _ = new TestImage(
                lab.In(service),
                settings,
                [
                    [$"name = {service}"],
                ]
            );
    }

    /// <summary>Writes a project of all services, and returns the file's name.</summary>
    /// <param name="keys">More keys for each service.</param>
    public static string Write(LabDirectory lab, string name, string keys = "")
    {
        var services = Services.Select(service => $"  {service}: {{image: '{ImageOf(service)}', {keys}}}\n");
        File.WriteAllText(lab.In($"{name}.yaml"), $"name: {name}\nservices:\n{string.Concat(services)}");
        return $"{name}.yaml";
    }

    /// <summary>The same with replicas, so that there are so many containers in all.</summary>
    public static string WriteReplicated(LabDirectory lab, string name, int containers) =>
        Write(lab, name, $"deploy: {{replicas: {containers / Services.Length}}}");
}
