using Crux.Contracts.Instances;
using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>Finds the stored volume that an operator means. A named volume also goes by the name of its list, or of any service that mounts it.</summary>
internal static class VolumeNames
{
    /// <summary>The id for <c>SERVICE.0.NAME</c> or <c>LIST.NAME</c>. Any other text is returned as it is.</summary>
    public static string IdOf(string text, IReadOnlyCollection<VolumeState> volumes) =>
        volumes.Any(it => it.Id == text)
            ? text
            : volumes.FirstOrDefault(it => AliasesOf(it).Contains(text))?.Id ?? text;

    /// <summary>The same, and for a folder with two copies one of its volumes, which all switch over together.</summary>
    public static string IdOrFolderOf(string text, IReadOnlyCollection<VolumeState> volumes) =>
        volumes.FirstOrDefault(it => it.Replicas is not null && Parse(it).Owner == text)?.Id ?? IdOf(text, volumes);

    /// <summary>The folder for one of those, or for <c>SERVICE.0</c>; null if the text has none of these forms.</summary>
    /// <exception cref="Failure">The service has volumes in several folders.</exception>
    public static string? OwnerOf(string text, IReadOnlyCollection<VolumeState> volumes)
    {
        if (VolumeId.TryParse(IdOf(text, volumes), out var id))
            return id.Owner;
        if (VolumeId.In(text, "any") is not { Service: { } service })
            return null;
        if (volumes.Any(it => Parse(it).Owner == text))
            return text;
        return volumes.Where(it => it.Users.Contains(service)).Select(it => Parse(it).Owner).Distinct().ToList() switch
        {
            [] => text,
            [var only] => only,
            var several => throw new Failure(
                ExitCode.Usage,
                $"{service} has volumes in {string.Join(" and ", several)}. Name one of those."
            ),
        };
    }

    /// <summary>Those of a folder's volumes that a text for <see cref="OwnerOf"/> does not name.</summary>
    /// <param name="names">The volumes in the folder, each without the folder.</param>
    public static List<string> ListUnnamed(
        string text,
        string owner,
        IEnumerable<string> names,
        IReadOnlyCollection<VolumeState> volumes
    )
    {
        if (text == owner)
            return [];
        var named = VolumeId.TryParse(IdOf(text, volumes), out var id)
            ? [$"{id}"]
            : volumes.Where(it => it.Users.Contains(VolumeId.In(text, "any").Service)).Select(it => it.Id);
        return [.. names.Select(name => $"{owner}.{name}").Except(named)];
    }

    /// <summary>The flock's volumes; none if proctor can't say.</summary>
    /// <param name="text">The name that is to be looked up.</param>
    /// <exception cref="Failure">Only proctor knows what that name means, and it can't say.</exception>
    public static async Task<IReadOnlyCollection<VolumeState>> ReadAsync(
        Session session,
        string text,
        CancellationToken cancellationToken
    )
    {
        var request = new StateRequest { IncludeVolumes = true, OnlySummary = true };
        var state = await new PlacementClient(session).GetStateAsync(request, cancellationToken);
        return state.Unavailable.Length > 0 && OwnerOf(text, []) is null
            ? throw new Failure(ExitCode.Refused, state.Unavailable)
            : state.Volumes;
    }

    public static VolumeId Parse(VolumeState volume) => VolumeId.TryParse(volume.Id, out var id) ? id : default;

    private static IEnumerable<string> AliasesOf(VolumeState volume) =>
        volume.List.Length == 0
            ? []
            : volume
                .Users.Select(user => $"{user}.0")
                .Append(volume.List)
                .Select(prefix => $"{prefix}.{Parse(volume).Name}");
}
