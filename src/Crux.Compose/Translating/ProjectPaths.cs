using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Decides which of a project's own paths are shipped, in view of the other entries of <c>volumes</c>.</summary>
/// <param name="uses">All entries of the project.</param>
internal sealed class ProjectPaths(ComposeProject project, ShippedFiles shipped, KeptStorage kept, List<VolumeUse> uses)
{
    private readonly Dictionary<VolumeUse, string?> _decided = new(ReferenceEqualityComparer.Instance);

    // By source, and by each folder above a source, the entries that may change what is there.
    private ILookup<string, VolumeUse> WritersAt => field ??= ListWriters().ToLookup(use => use.Source);

    private ILookup<string, VolumeUse> WritersBelow =>
        field ??= ListWriters()
            .SelectMany(use => FoldersAbove(use.Source).Select(folder => (folder, use)))
            .ToLookup(it => it.folder, it => it.use);

    public static bool IsWithin(string inner, string outer) =>
        inner.Length > outer.Length && inner[outer.Length] == '/' && inner.StartsWith(outer, StringComparison.Ordinal);

    /// <summary>How the source of a bind was written, if the path is the project's own; null for a path of the node.</summary>
    /// <remarks>A hidden folder in the operator's home is where a guide has a project keep its state. No node has that home.</remarks>
    public string? FindOwnName(VolumeUse use, Node source)
    {
        if (source.Written is not ['/' or '~', ..])
            return source.Written;
        var isMounted = HasMount(use) || project.Stored?.Mounts.Any(it => it.Path == use.Source) == true;
        return source.Written is ['~', '/', '.', not ('.' or '/'), ..] && !isMounted && shipped.IsEmptyFolder(use)
            ? source.Written
            : null;
    }

    /// <summary>Whether it is an empty read-only folder that no other service fills, and so shares no files with the paths around it.</summary>
    public bool StaysEmpty(VolumeUse use) =>
        use is { IsReadOnly: true, Relative: not null }
        && !HasMount(use)
        && !WritersAt.Contains(use.Source)
        && FindWriter(use) is null
        && shipped.IsEmptyFolder(use);

    /// <summary>Adds the lines that ship it, once. Returns why it can't be shipped; null if it is.</summary>
    /// <param name="own">The entries of its service.</param>
    public string? TryShip(VolumeUse use, List<VolumeUse> own) =>
        _decided.TryGetValue(use, out var known) ? known : _decided[use] = Decide(use, own);

    private static IEnumerable<string> FoldersAbove(string path)
    {
        for (var end = path.LastIndexOf('/'); end > 0; end = path.LastIndexOf('/', end - 1))
            yield return path[..end];
    }

    private string? Decide(VolumeUse use, List<VolumeUse> own)
    {
        if (ShippedFiles.ChoiceOf(use) is null && HasMount(use))
            return "has been a mount so far (give the entry 'x-crux: files' to ship it)";
        var outer = own.Where(other => IsWithin(use.Target, other.Target)).MaxBy(other => other.Target.Length);
        var isInShipped =
            outer is { Volume: null, Relative: not null, IsKeptMount: false } && TryShip(outer, own) is null;
        if (outer is { Volume: null } && !isInShipped)
            return "overlaps with another mount";
        var writer = WritersAt[use.Source].FirstOrDefault(other => other.Service != use.Service);
        if (writer is not null && use.IsReadOnly && ShippedFiles.ChoiceOf(use) is null && !kept.WasShipped(use))
            return $"may be changed by '{writer.Service.Name}'";
        var inner = own.Select(other => other.Target).Where(target => IsWithin(target, use.Target)).ToList();
        return shipped.TryShip(use, inner, FindWriter(use));
    }

    private IEnumerable<VolumeUse> ListWriters() =>
        uses.Where(use =>
            use is { Source: ['/', ..], IsReadOnly: false } && (use.Relative is null || shipped.IsData(use))
        );

    private Statement? FindWriter(VolumeUse use) =>
        FoldersAbove(use.Source)
            .SelectMany(folder => WritersAt[folder])
            .Concat(WritersBelow[use.Source])
            .FirstOrDefault(other => other.Service != use.Service)
            ?.Service;

    // What a service has, it keeps: somebody may be changing those files on the node.
    private bool HasMount(VolumeUse use) =>
        project
            .Stored?.Applied?.Services.FirstOrDefault(service => service.Name == use.Service.Api)
            ?.Program.Container.Mounts.Any(mount => mount.Target == use.Target && mount.IsReadOnly == use.IsReadOnly)
        == true;
}
