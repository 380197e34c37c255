using Crux.Compose;
using Crux.Operations.Manifests;
using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>Refuses a Compose project that would get the list or the data of another, or lose its own.</summary>
/// <remarks>
/// <c>my_shop</c> and <c>my-shop</c> are two projects, and have one list's name. That list says whose it is.
/// Its volumes outlast it, so where their names don't tell, the manifest of the list's name keeps the <see cref="ProjectRecord"/>.
/// </remarks>
internal static class ProjectIdentity
{
    private const string Key = "compose.project";

    /// <summary>Null if the manifest has none.</summary>
    public static async Task<ProjectRecord?> FindKeptAsync(
        Session session,
        string list,
        CancellationToken cancellationToken
    )
    {
        var (manifest, _) = await new ManifestClient(session, list, cancellationToken).FindAsync();
        return ProjectRecord.Find(manifest?.Values.GetValueOrDefault(Key) ?? "");
    }

    /// <summary>Call it before the list is applied, so that no volume exists without its record.</summary>
    public static async Task KeepAsync(Session session, ProjectList list, CancellationToken cancellationToken)
    {
        var name = list.File.Name;
        if (list.File.List.Volumes.Count == 0)
            return;
        var record = list.Record with { Held = [] };
        var text = string.Join('\n', record.Lines);
        var kept = await FindKeptAsync(session, name, cancellationToken);
        var isEvident = record.Name == name && record.Volumes.All(it => it.Key == it.Value);
        if (kept is null ? !isEvident : !kept.Lines.SequenceEqual(record.Lines))
            await new ManifestClient(session, name, cancellationToken).ChangeAsync(body => body.Values[Key] = text);
    }

    /// <param name="owner">The project that has the list or its volumes; null if that is not known.</param>
    public static void DemandOwner(ComposeProject project, string? owner)
    {
        if (owner is null || owner == project.Name)
            return;
        throw new Failure(
            ExitCode.No,
            $"The projects {project.Name} and {owner} would both be the list '{Translation.ListNameOf(project)}', and {owner} has it or its volumes; nothing was changed. "
                + $"Give this one another name with --project-name. If it is that project, add --project-name {owner}."
        );
    }

    public static void DemandOwner(ComposeProject project, ProjectState state)
    {
        // Volumes without a kept record are those of the project whose name is that of the list.
        var isDeleted = state.Stored is { Applied: null, NamedVolumes.Count: > 0 };
        DemandOwner(project, state.Stored.Record?.Name ?? (isDeleted ? Translation.ListNameOf(project) : null));
    }

    /// <summary>Release 0.4 ignored <c>COMPOSE_FILE</c>, whose files may give a deployed project another name.</summary>
    /// <param name="earlier">The name of the list without that variable.</param>
    public static async Task DemandSameNameAsync(
        PlacementClient client,
        string name,
        string earlier,
        CancellationToken cancellationToken
    )
    {
        if (
            earlier == name
            || await client.GetListsAsync(earlier, cancellationToken) is not [var list]
            || ProjectRecord.Find(list.Source) is not null
        )
            return;
        throw new Failure(
            ExitCode.No,
            $"With the files of COMPOSE_FILE this project is called {name}, and it is applied as {earlier}; nothing was changed. "
                + $"To keep its data, add --project-name {earlier}. For a new project, add --project-name {name}."
        );
    }

    /// <summary>In Docker, all projects that give a volume the same <c>name</c> share it. Here a new one would start empty.</summary>
    public static async Task DemandOwnVolumesAsync(
        PlacementClient client,
        ProjectState state,
        ProjectList list,
        CancellationToken cancellationToken
    )
    {
        var existing = state
            .Stored.NamedVolumes.Concat(state.Stored.Applied?.Volumes.Select(it => it.Name) ?? [])
            .ToHashSet();
        var added = list
            .Record.Volumes.Where(it =>
                !existing.Contains(it.Key) && list.File.List.Volumes.Any(own => own.Name == it.Key)
            )
            .Select(it => it.Value)
            .ToList();
        if (added.Count == 0)
            return;
        // The node sends the text only of a list that is asked for by name.
        foreach (
            var other in (await client.GetListsAsync("", cancellationToken))
                .Select(it => it.Name)
                .Except([list.File.Name])
        )
        {
            var source = (await client.GetListsAsync(other, cancellationToken)).FirstOrDefault()?.Source ?? "";
            if (ProjectRecord.Find(source)?.Volumes.Values.Intersect(added).FirstOrDefault() is { } shared)
                throw new Failure(
                    ExitCode.No,
                    $"The list '{other}' has the volume named {shared}, and projects can't share a volume; nothing was changed. "
                        + "Give this one another name, or put the services into one project."
                );
        }
    }
}
