using Crux.Khan;

namespace Crux.Compose;

/// <summary>Compares a project's list with the one that is applied under its name.</summary>
public static class ProjectChanges
{
    /// <summary>The services that the new list would stop. A forgotten profile or file has them, and so has another project of the same name.</summary>
    public static IEnumerable<string> FindOrphans(KhanList applied, KhanList next) =>
        applied.Services.Select(service => service.Name).Except(next.Services.Select(service => service.Name));
}
