namespace Crux.Operations.Info;

/// <summary>Several changes of group info at one revision.</summary>
/// <param name="Conditions">Each is KEY=REVISION.</param>
/// <param name="Puts">Each is KEY=VALUE.</param>
public sealed record InfoChangeSet(
    IReadOnlyList<string> Conditions,
    IReadOnlyList<string> Puts,
    IReadOnlyList<string> Deletes,
    bool IsForced
);
