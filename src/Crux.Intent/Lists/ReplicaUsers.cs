using Crux.Khan.Model;

namespace Crux.Intent.Lists;

/// <summary>Finds the services of a list that need two copies.</summary>
internal static class ReplicaUsers
{
    /// <summary>The names of those that use a volume with two copies, and of their main services.</summary>
    /// <remarks>The statements are enough: a list in which only some volumes of a folder have copies is refused.</remarks>
    public static HashSet<string> Find(IReadOnlyList<ListedService> services)
    {
        var users = new HashSet<string>();
        foreach (var service in services.Where(it => HasReplicas(it.Statement.Program)))
            users.UnionWith([service.Name, service.Statement.Program.Beside ?? service.Name]);
        var sidecars = services.Where(it =>
            it.Statement.Program is { SharedVolumes.Count: > 0, Beside: { } main } && users.Contains(main)
        );
        users.UnionWith([.. sidecars.Select(it => it.Name)]);
        return users;
    }

    private static bool HasReplicas(ProgramSettings program) =>
        program.ReplicatedVolumes.Count > 0 || program.NamedVolumes.Any(mount => mount.Volume.ReplicatedBytes > 0);
}
