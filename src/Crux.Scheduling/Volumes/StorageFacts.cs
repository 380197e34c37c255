using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Volumes;

/// <summary>What the decisions about named volumes read at one step of proctor.</summary>
/// <param name="StorageOf">The named volumes of a service's list.</param>
/// <param name="InputFor">The planner's input for another service of a group.</param>
public sealed record StorageFacts(
    Catalog Catalog,
    NodeBook Book,
    IReadOnlyList<Absence> Absent,
    Func<ListedService, ListStorage> StorageOf,
    Func<ListedService, ServiceInput> InputFor
)
{
    /// <summary>For a preview: the list that takes the place of the stored one.</summary>
    public AppliedList? TriedList { get; init; }

    public IntentSnapshot Intent => Catalog.Intent;

    public VolumeBook VolumesOf(string api) => new(api, Intent, Book, Absent);
}
