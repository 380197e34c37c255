using Crux.Intent.Lists;

namespace Crux.Intent.Snapshots;

/// <summary>What is asked of one service, and what should run now.</summary>
/// <param name="Listed">As its list alone describes it.</param>
/// <param name="Requested">From the newest list, update and manifest.</param>
/// <param name="Record">Null until proctor has written one.</param>
/// <param name="Effective">Null if it can't be read. The service's instances are then left alone.</param>
/// <param name="Previous">The way back; null if there is none.</param>
public sealed record ServiceVersions(
    ListedService Listed,
    ListedService Requested,
    RolloutRecord? Record,
    ListedService? Effective,
    ListedService? Previous
)
{
    public string Name => Requested.Name;

    /// <summary>The versions that it would have if the records of its horde could be trusted; null if they can.</summary>
    public ServiceVersions? Untrusted { get; init; }

    /// <summary>The versions that may be started.</summary>
    public IEnumerable<ListedService> Runnable => new[] { Effective, Previous }.OfType<ListedService>();

    /// <summary>Whether a revert would start an older image on storage that a newer one has had to itself.</summary>
    public bool RevertsToOlderImage =>
        this is { Record: { IsBackwards: false } record, Effective: { } effective, Previous: { } previous }
        && (record.IsUnderWay ? record.Writers.Count > 0 : UnsharedStorage.PassesToOtherImage(effective, previous));

    /// <summary>Whether proctor has yet to take the request into the record.</summary>
    public bool HasRequest =>
        Record is null ? Effective is { IsJob: false } : !Record.Requested.Equals(Requested.Sources.ToRelease());
}
