namespace Crux.Cli.Placement;

/// <summary>The answer of <c>crux volume ls</c>, and of <c>crux volume rm</c> with the volume that it removed.</summary>
internal sealed record VolumesJson(IReadOnlyList<VolumesJson.Volume> Volumes)
{
    internal sealed record Volume(string Id, string Node, string State, string Path);
}
