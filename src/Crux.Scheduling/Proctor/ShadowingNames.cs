using Crux.Intent.Snapshots;

namespace Crux.Scheduling.Proctor;

/// <summary>Finds the services of hordes that have the name of a service in the flock's own lists.</summary>
/// <remarks>Every node gets them, so that a horde's callers never reach the flock's service while their own has no instance.</remarks>
internal sealed class ShadowingNames
{
    private object? _lists;

    /// <summary>Their full names.</summary>
    public IReadOnlyList<string> All { get; private set; } = [];

    /// <summary>Returns whether <see cref="All"/> has changed.</summary>
    public bool Update(Catalog catalog)
    {
        if (ReferenceEquals(_lists, catalog.Intent.Lists))
            return false;
        _lists = catalog.Intent.Lists;
        var before = All;
        var names = catalog.Intent.Lists.Values.SelectMany(list =>
            list.Services.TakeWhile(service => service.Horde.Length > 0)
        );
        All =
        [
            .. names
                .Select(service => service.Name)
                .Where(name => catalog.Services.ContainsKey(HordeNames.LocalOf(name))),
        ];
        return !All.SequenceEqual(before);
    }
}
