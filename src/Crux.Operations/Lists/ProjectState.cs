using Crux.Compose;
using Crux.Contracts.Instances;
using Crux.Khan;
using Crux.Operations.Services;
using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>What the flock has of a project.</summary>
/// <param name="Source">The text of its applied list; empty if it has none.</param>
/// <param name="VolumeIds">The flock's volumes that no list has as named ones.</param>
/// <param name="Unavailable">Why its volumes are unknown; empty if they are known.</param>
internal sealed record ProjectState(
    StoredData Stored,
    string Source,
    IReadOnlyList<string> VolumeIds,
    string Unavailable
)
{
    public static async Task<ProjectState> ReadAsync(
        PlacementClient client,
        string name,
        ListOverrides overrides,
        CancellationToken cancellationToken
    )
    {
        var source = await client.GetListsAsync(name, cancellationToken) is [var list] ? list.Source : null;
        var applied = source is null ? null : KhanList.Read(source);
        var state = await client.GetStateAsync(
            new StateRequest { IncludeVolumes = true, OnlySummary = true },
            cancellationToken
        );
        var all = state
            .Volumes.Select(it => (Id: VolumeId.TryParse(it.Id, out var id) ? id : default, it.Mount, it.List))
            .ToList();
        var volumes = all.Where(it => it is { Mount: "", List: "" }).Select(it => it.Id).ToList();
        var mounts = all.Where(it => it.Mount.Length > 0).Select(it => (it.Id.Service, it.Mount));
        var stored = new StoredData(applied, [.. volumes.Select(id => (id.Service, id.Name))], [.. mounts])
        {
            NamedVolumes = [.. all.Where(it => it.List == name).Select(it => it.Id.Name)],
            MaySwitch = overrides.SwitchVolumes,
            Source = source ?? "",
            Record = ProjectRecord.Find(source ?? ""),
        };
        if (source is null && stored.NamedVolumes.Count > 0)
            stored = stored with
            {
                Record = await ProjectIdentity.FindKeptAsync(client.Session, name, cancellationToken),
            };
        return new(stored, source ?? "", volumes.ConvertAll(id => id.ToString()), state.Unavailable);
    }
}
