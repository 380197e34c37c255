using Crux.Khan.Model;

namespace Crux.Intent.Lists;

/// <summary>What follows for a statement from whether its program is a container image.</summary>
public static class ImageRules
{
    /// <summary>The attribute that a dean reports if its machine has crun.</summary>
    public const string RuntimeAttribute = "crun";

    private static readonly NodeSet Runtime = new NodeSet.Label(RuntimeAttribute)
    {
        Text = "a container needs crun, which is not installed",
    };

    public static IReadOnlyList<NodeSet> NeedsOf(ListArtifact artifact) =>
        artifact.Exec != ListFormat.ImageExec
            ? []
            :
            [
                Runtime,
                new NodeSet.Comparison("arch", "==", [artifact.Arch])
                {
                    Text = $"the image is built for {artifact.Arch}, and the node's arch differs",
                },
            ];

    /// <summary>Why the statement can't run this artifact, with no full stop; null if it can.</summary>
    public static string? FindProblem(Service service, ListArtifact artifact) =>
        artifact.Exec == ListFormat.ImageExec ? null
        : service.Program.Image is not null
            ? $"'{service.Name}' has an 'image' line, but {artifact.Instance} is not an image. Publish one, or remove the line"
        : service.Program.AllVolumes.FirstOrDefault(volume => volume.Path.Length > 0).Name is { } volume
            ? $"'{service.Name}' is not a container, so its volume can't have 'at'. Remove that, and give the program ${{volume.{volume}}}"
        : service.Program.Files.FirstOrDefault(file => file.Path[0] == '/')?.Path is { } path
            ? $"'{service.Name}' is not a container, so its file {path} needs a relative path. It is then in ${{dir}}"
        : service.Program.Folders.FirstOrDefault(folder => folder.Path[0] == '/').Path is { } place
            ? $"'{service.Name}' is not a container, so its folder {place} needs a relative path. It is then in ${{dir}}"
        : service.Program.Files.Any(file => file.Owner is not null)
            ? $"'{service.Name}' is not a container, so its files can't have 'owner'. Remove that: a plain program has one uid"
        : service.Program.Container.Words is [var word, ..]
            ? $"'{service.Name}' is not a container, so it can't have '{word}'. {AdviceFor(word)}"
        : null;

    private static string AdviceFor(string word) =>
        word switch
        {
            "user" => "Remove the line: a plain program gets a uid of its own",
            "workdir" => "Remove the line: a plain program starts in ${dir}",
            "tmpfs" => "Remove the line: a plain program has its own $TMPDIR",
            "mount" or "device" or "shm" => "Remove the line: a plain program sees the machine's files",
            _ => "Remove the line, or run an image",
        };
}
