using Crux.Khan.Model;

namespace Crux.Backups.Rules;

/// <summary>Something that can be backed up: the site, or the volumes and mounts of one instance.</summary>
internal sealed record Subject(string Name, SnapshotSettings Settings)
{
    public IReadOnlyList<string> Volumes { get; init; } = [];

    /// <summary>The node that the volumes are bound to.</summary>
    public NodeId NodeId { get; init; }

    public string Node { get; init; } = "";

    /// <summary>False if no list has the service any more, so that its data does not change.</summary>
    public bool IsListed { get; init; } = true;
}
