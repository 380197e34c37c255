using Crux.Intent.Muster;

namespace Crux.Operations.Files;

/// <summary>The result of publishing.</summary>
/// <param name="Created">False if the same program was published under this name before.</param>
/// <param name="Holders">The names of the nodes that have the archive on disk.</param>
/// <param name="Removed">The older instances that the retention rule removed.</param>
public sealed record Publication(
    MusterRecord Record,
    bool Created,
    IReadOnlyList<string> Holders,
    IReadOnlyList<string> Removed
);
