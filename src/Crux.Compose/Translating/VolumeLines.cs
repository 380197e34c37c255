using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Writes the lines for the entries that become volumes.</summary>
internal sealed class VolumeLines(ComposeProject project, KeptStorage kept)
{
    /// <summary>Whether the entries of one source become a named volume of the list.</summary>
    /// <remarks>A service that runs on every node has a directory on each, and each replica has its own anonymous ones.</remarks>
    public bool AreOfList(IReadOnlyList<VolumeUse> uses, string name)
    {
        if (uses.Any(use => use.Service.Count is null))
            return false;
        var first = uses[0].Service;
        var isBorrowed = uses.Any(use => use.Service != first) && uses.All(use => use.Service.Count <= 1);
        // What a service had as a sidecar is stored under its main service, and only a named volume can stay there.
        return !uses[0].IsAnonymous
            || isBorrowed
            || (first.NetworkOwner == first && kept.IsStoredElsewhere(name, first.Api));
    }

    /// <summary>Adds the line of one entry to its service.</summary>
    /// <param name="own">All entries of that service.</param>
    public static void Add(VolumeUse use, List<VolumeUse> own, VolumeCopies copies)
    {
        var statement = use.Service;
        if (own.Find(other => other.Volume == use.Volume) != use)
            throw new ComposeException(
                use.At.Place,
                "volume mounted twice",
                "A service can mount a volume at one path only. Use two volumes, or a link in the image."
            );
        if (!use.IsOfList && SnapshotsOf(use) is not null)
            throw new ComposeException(
                use.At.Place,
                "volume without snapshots",
                "A snapshot holds all of an instance's own volumes. For none, give the service: x-crux: [snapshot never]"
            );
        if (use.Relative is not null)
            statement.Note(
                use.At,
                "bind as volume",
                $"{use.Relative} is a volume on a node, because it held no files when the project was first applied."
            );
        if (copies.IsExempt(use))
            statement.Note(
                use.At,
                "one copy",
                $"It runs on every node, so its volume at {use.Target} has one copy on each, and does not fail over."
            );
        var isOwn = !use.IsOfList && statement.Main is null;
        var isShared =
            use is { IsOfList: true, IsReadOnly: false }
            && (use.Options.IsShared || ShippedFiles.ChoiceOf(use) == "shared");
        string[] words =
        [
            use.IsOfList ? $"mount {use.Volume}" : $"volume {use.Volume}",
            !use.IsOfList && statement.Main is { } main ? $"of {main.Api}" : "",
            $"at {KhanText.Quote(use.Target)}",
            use.IsReadOnly ? "read-only" : "",
            isShared ? "shared" : "",
            use.IsFilled ? "from image" : "",
        ];
        var line = string.Join(' ', words.Where(word => word.Length > 0));
        statement.Add(use.At, isOwn ? line + copies.SuffixOf(use.Volume!) : line);
    }

    /// <summary>The <c>volume</c> statements of the list, line by line.</summary>
    public IEnumerable<(string Code, Place Place)> Declare(IEnumerable<VolumeUse> all, VolumeCopies copies)
    {
        foreach (var uses in all.Where(use => use.IsOfList).GroupBy(use => use.Volume!))
        {
            var first = uses.First();
            var origin = first.Options.Owner is { } owner
                ? Names.OfService(project.Name, owner.AsPlain("owner"))
                : kept.FindOrigin(uses.Key);
            var head = origin is null ? $"volume {uses.Key}" : $"volume {uses.Key} of {origin}";
            head += copies.SuffixOf(uses.Key);
            if (uses.Select(SnapshotsOf).FirstOrDefault(it => it is not null) is not { } snapshots)
            {
                yield return (head, first.At.Place);
                continue;
            }
            yield return ($"{head} {{", first.At.Place);
            yield return snapshots;
            yield return ("}", first.At.Place);
        }
    }

    private static (string Code, Place Place)? SnapshotsOf(VolumeUse use) =>
        use.Options.Snapshots is { } line ? (line.Text!, line.Place)
        : ShippedFiles.ChoiceOf(use) == "no-snapshot" ? ("snapshot never", use.At.Place)
        : null;
}
