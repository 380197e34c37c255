namespace Crux.Client;

/// <summary>What a watch on group info reports: all keys, or the changes of one revision.</summary>
/// <param name="IsSnapshot">Whether <paramref name="Entries"/> has all keys. Forget any others that you know.</param>
public sealed record CruxInfoUpdate(
    long Revision,
    bool IsSnapshot,
    IReadOnlyList<CruxInfoEntry> Entries,
    IReadOnlyList<string> DeletedKeys
);
