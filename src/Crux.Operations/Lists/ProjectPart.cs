using Crux.Compose;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan;
using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>The services of a project that <c>--only</c> applies. The others stay as the applied list has them.</summary>
/// <param name="ListRevision">That of the applied list in group info; 0 if there is none.</param>
internal sealed record ProjectPart(PartialList Partial, long ListRevision)
{
    public IReadOnlySet<string> Chosen => Partial.Chosen;

    /// <param name="names">As the Compose file or the list has them.</param>
    /// <param name="keyPath">The key that will sign the other services again; null for a preview.</param>
    /// <returns>Null if no service is named.</returns>
    public static async Task<ProjectPart?> ReadAsync(
        PlacementClient client,
        ProjectList list,
        IReadOnlyList<string> names,
        string? keyPath,
        CancellationToken cancellationToken
    )
    {
        if (names.Count == 0)
            return null;
        var named = names.Select(name => Find(list, name)).ToList();
        if (await client.GetListsAsync(list.File.Name, cancellationToken) is not [var stored])
            return new(new PartialList(new(), list.File.List, named), ListRevision: 0);
        var applied = await AppliedBody.ReadAsync(client, stored, keyPath, cancellationToken);
        await Scaling.KeepVersionsAsync(client, applied, stored, keyPath, cancellationToken);
        return new(new PartialList(applied, list.File.List, named), stored.Revision);
    }

    /// <summary>The builds that the chosen services run, and those that their images may be built from.</summary>
    public Translation WithOwnBuilds(ProjectList list)
    {
        var images = list
            .File.List.Services.Where(it => Chosen.Contains(it.Name))
            .Select(it => it.Program.Image)
            .ToHashSet();
        var builds = list.Translation.Builds;
        var depth = builds
            .Where(build => images.Contains(build.Archive))
            .Select(build => build.Depth)
            .DefaultIfEmpty()
            .Max();
        return list.Translation with
        {
            Builds = [.. builds.Where(build => images.Contains(build.Archive) || build.Depth < depth)],
        };
    }

    /// <summary>The applied list with the chosen services of <paramref name="whole"/>.</summary>
    public async Task<ListBody> MergeAsync(PlacementClient client, ListBody whole, CancellationToken cancellationToken)
    {
        foreach (var (service, needed) in Partial.FindOutdatedNeeds(whole))
            client.Session.Warn(
                $"{service} comes after {needed}, which differs from the project and stays as it is. To change it too, add --only {needed}."
            );
        var body = Partial.Merge(whole);
        body.Version = ListFormat.VersionFor(body.Horde);
        var khan = KhanList.Read(body.Source);
        var errors = khan.Errors.Concat(await ConfinedServices.MarkAsync(client, body, khan, cancellationToken));
        return errors.FirstOrDefault() is { } error
            ? throw new Failure(
                ExitCode.No,
                $"These services don't fit the others as they run; nothing was changed. {error.Message} Apply the whole project."
            )
            : body;
    }

    private static string Find(ProjectList list, string name)
    {
        var services = list.File.List.Services.ToDictionary(
            it => it.Name,
            it => list.Translation.Origins[it.Line - 1].Service
        );
        return services.FirstOrDefault(it => it.Value == name && name.Length > 0).Key
            ?? services.Keys.FirstOrDefault(api => api == name)
            ?? throw new Failure(
                ExitCode.Usage,
                $"--only names '{name}', which is no service of the project, or is skipped, or needs its --profile. It has: {string.Join(", ", services.Select(it => it.Value.Length > 0 ? it.Value : it.Key))}"
            );
    }
}
