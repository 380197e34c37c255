using Crux.Khan.Model;

namespace Crux.Compose.Translating;

/// <summary>Finds the storage that an entry of <c>volumes</c> has had so far. A fresh checkout lacks <c>./data</c>, and may be elsewhere.</summary>
internal sealed class KeptStorage
{
    private readonly ComposeProject _project;
    private readonly IReadOnlyList<Service> _applied;

    /// <summary>The paths of the node that the project writes to.</summary>
    private readonly List<string> _mounts;

    private readonly IReadOnlySet<string> _apis;
    private readonly HashSet<string> _volumes;
    private readonly HashSet<string> _volumesOfPaths;

    /// <param name="apis">The names of the project's services in the list.</param>
    public KeptStorage(ComposeProject project, IReadOnlySet<string> apis)
    {
        _project = project;
        _apis = apis;
        var stored = project.Stored ?? new(null, [], []);
        _applied = stored.Applied?.Services ?? [];
        _volumes = [.. stored.Volumes.Where(it => apis.Contains(it.Service)).Select(it => it.Name)];
        var programs = _applied.Select(service => service.Program).ToList();
        var mounted = programs.SelectMany(program => program.AllVolumes).Select(volume => volume.Name).ToList();
        _volumes.UnionWith(mounted.Concat(stored.NamedVolumes));

        // The list says what is in use. The flock also knows what was given up, so it counts only after 'crux delete'.
        if (stored.Applied is null)
        {
            _mounts = [.. stored.Mounts.Where(it => apis.Contains(it.Service)).Select(it => it.Path).Distinct()];
            _volumesOfPaths = _volumes;
            return;
        }
        _mounts =
        [
            .. programs
                .SelectMany(it => it.Container.Mounts)
                .Where(it => !it.IsReadOnly)
                .Select(it => it.Source)
                .Distinct(),
        ];
        // A named volume starts with what the image has, and one for a path does not.
        var named = programs.SelectMany(program => program.Container.FilledVolumes);
        _volumesOfPaths = [.. mounted.Except(named)];
    }

    /// <summary>Whether the flock is known to lack a volume of this name.</summary>
    public bool Lacks(string volume) => _project.Stored is not null && !_volumes.Contains(volume);

    /// <summary>Whether the project has a volume of this name that is not one of this service's own.</summary>
    public bool IsStoredElsewhere(string volume, string api)
    {
        if (_project.Stored is not { } stored)
            return false;
        if (stored.Applied is { } applied)
            return applied.Volumes.Any(it => it.Name == volume)
                || _applied.Any(it => it.Name != api && it.Program.Volumes.Any(own => own.Name == volume));
        var owners = stored
            .Volumes.Where(it => it.Name == volume && _apis.Contains(it.Service))
            .Select(it => it.Service)
            .ToList();
        return !owners.Contains(api) && (owners.Count > 0 || stored.NamedVolumes.Contains(volume));
    }

    /// <summary>The service whose volume a named one must take over; null if the flock finds the right one by itself.</summary>
    public string? FindOrigin(string volume)
    {
        if (_project.Stored?.Applied?.Volumes.FirstOrDefault(it => it.Name == volume) is { } declared)
            return declared.Origin;
        var owner = _applied.FirstOrDefault(service => service.Program.Volumes.Any(it => it.Name == volume))?.Name;
        var stored = (_project.Stored?.Volumes ?? []).Where(it => it.Name == volume && _apis.Contains(it.Service));
        return stored.Select(it => it.Service).Distinct().ToList() is [var only] && only == owner ? null : owner;
    }

    /// <summary>Whether a relative path has become the volume of this name before.</summary>
    public bool HasVolumeOfPath(string volume) => _volumesOfPaths.Contains(volume);

    /// <summary>The path of the node that a relative path has been mounted from; null if there is none.</summary>
    /// <param name="sources">The absolute paths of all the project's entries, as they resolve here.</param>
    public string? FindMount(string source, IReadOnlyCollection<string> sources)
    {
        if (_mounts.Contains(source))
            return source;

        // From another folder, /old/db/data ends like both ./db/data and ./data, and belongs to the longer one.
        var candidates = _mounts
            .Where(mount => !sources.Contains(mount))
            .Where(mount =>
                sources.Where(other => EndsLike(mount, other)).MaxBy(other => TailOf(other).Length) == source
            )
            .ToList();
        return candidates is [var only] ? only : null;
    }

    /// <summary>Whether the applied list ships files to this place.</summary>
    public bool WasShipped(VolumeUse use) =>
        _applied.FirstOrDefault(service => service.Name == use.Service.Api)?.Program is { } program
        && program
            .Files.Select(file => file.Path)
            .Concat(program.Folders.Select(folder => folder.Path))
            .Any(path => $"{path}/".StartsWith($"{use.Target}/", StringComparison.Ordinal));

    private bool EndsLike(string mount, string source) =>
        TailOf(source) is { Length: > 1 } tail && mount.EndsWith(tail, StringComparison.Ordinal);

    // "/data" for both ./data and ../data.
    private string TailOf(string source) =>
        $"/{string.Join('/', Path.GetRelativePath(_project.Folder, source).Split('/').Where(part => part is not ("." or "..")))}";
}
