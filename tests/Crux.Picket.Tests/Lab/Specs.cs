using Crux.Contracts.Instances;
using Crux.System.Tests.Lab;

namespace Crux.Picket.Tests.Lab;

/// <summary>Builds specs. In their texts, <c>{{name}}</c> is a variable.</summary>
internal static class Specs
{
    public static InstanceSpec Exec(string id, params string[] command) =>
        new()
        {
            Id = id,
            Instance = "job1_0",
            Command = { command.Select(Text) },
            StopWithinMs = 30_000,
        };

    public static InstanceSpec Sleeper(string id) => Exec(id, "/bin/sleep", "600");

    public static InstanceSpec Script(string id, string script) => Exec(id, "/bin/sh", "-c", script);

    public static InstanceSpec Once(string id, string script) =>
        Script(id, script).With(spec => spec.Restart = RestartPolicy.Never);

    public static InstanceSpec With(this InstanceSpec spec, Action<InstanceSpec> change)
    {
        change(spec);
        return spec;
    }

    public static InstanceSpec WithPort(this InstanceSpec spec, int number = 0) =>
        spec.With(it => it.Ports.Add(new PortSpec { Name = "http", Number = number }));

    public static InstanceSpec WithVariable(this InstanceSpec spec, string name, string value) =>
        spec.With(it => it.Environment.Add(new Variable { Name = name, Value = Text(value) }));

    public static InstanceSpec WithFile(this InstanceSpec spec, string path, string content) =>
        spec.With(it => it.Files.Add(new FileSpec { Path = path, Content = Text(content) }));

    public static InstanceSpec WithVolume(this InstanceSpec spec, string name = "data", string path = "") =>
        spec.With(it => it.Volumes.Add(new VolumeSpec { Name = name, Path = path }));

    public static InstanceSpec In(this InstanceSpec spec, TestImage image) =>
        spec.With(it => (it.Image, it.Artifact) = (true, image.Id));

    public static Template Text(string text) =>
        new()
        {
            Parts =
            {
                text.Split(["{{", "}}"], StringSplitOptions.None)
                    .Select(
                        (part, i) =>
                            i % 2 == 0 ? new TemplatePart { Literal = part } : new TemplatePart { Variable = part }
                    ),
            },
        };
}
