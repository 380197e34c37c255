using Crux.Operations.Lists;

namespace Crux.Operations.Consents;

/// <summary>What this machine should consent to.</summary>
/// <param name="Source">Null for none.</param>
/// <param name="Lines">Further lines, as the consent file has them.</param>
/// <param name="Path">The consent file; null for the default.</param>
/// <param name="IsAgreed">Whether to add the lines without asking.</param>
public sealed record ConsentRequest(ListOrProject? Source, string[] Lines, string? Path, bool IsAgreed)
{
    /// <summary>Whether the node must be asked for an applied list.</summary>
    public bool NamesAppliedList =>
        Source is { Files: [], Target: { } name }
        && NameRules.Holds(name)
        && !(HasExtension(name) && File.Exists(name));

    private static bool HasExtension(string name) => name.Contains('.', StringComparison.Ordinal);
}
