namespace Crux.Compose.Translating;

/// <summary>Decides which volumes of a project get two copies, and their sizes.</summary>
/// <param name="all">The entries of all services, once it is decided which become volumes.</param>
/// <param name="ofProject">What the top-level <c>x-crux</c> says; null if nothing.</param>
internal sealed class VolumeCopies(IReadOnlyList<VolumeUse> all, CopyWords? ofProject)
{
    /// <summary>An anonymous volume beside a declared one usually holds caches or logs.</summary>
    private const long InheritedBytes = 1L << 30;

    private readonly ILookup<string, VolumeUse> _byVolume = all.Where(use => use.Volume is not null)
        .ToLookup(use => use.Volume!);
    private readonly ILookup<Statement, string> _declared = all.Where(use =>
            use.Volume is not null && (!use.IsAnonymous || use.Options.Copies is not null)
        )
        .ToLookup(MainOf, use => use.Volume!);

    /// <summary>The words for its line, with a space before them; empty for one copy.</summary>
    public string SuffixOf(string volume) => Find(volume) is { SizeBytes: > 0 } words ? $" {words.Text}" : "";

    /// <summary>Whether the project asks for two copies, and a service can't have them because it runs on every node.</summary>
    public bool IsExempt(VolumeUse use) =>
        ofProject is { SizeBytes: > 0 } && use.Options.Copies is null && MainOf(use).Count is null;

    private static Statement MainOf(VolumeUse use) => use.Service.Main ?? use.Service;

    private CopyWords? Find(string volume)
    {
        var uses = _byVolume[volume].ToList();
        if (uses.Select(use => use.Options.Copies).FirstOrDefault(it => it is not null) is { } own)
        {
            return own.IsOnlySize && ofProject is not { SizeBytes: > 0 }
                ? throw new ComposeException(
                    own.Place,
                    "copies",
                    $"Only a volume with two copies has a size. Write '{own.Text}', or remove the item."
                )
                : own;
        }
        if (uses.Exists(IsExempt))
            return null;
        var others = uses[0].IsAnonymous ? uses.SelectMany(use => _declared[MainOf(use)]).Distinct().ToList() : [];
        if (others.Count == 0)
            return ofProject;

        // With one copy, it would tie its service to a node.
        var replicated = others.Select(Find).FirstOrDefault(it => it is { SizeBytes: > 0 });
        return replicated is null ? null : new(InheritedBytes, replicated.Place);
    }
}
