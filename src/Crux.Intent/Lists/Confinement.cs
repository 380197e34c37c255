using Crux.Khan;
using Crux.Khan.Model;

namespace Crux.Intent.Lists;

/// <summary>Decides which services of a list get the closed network defaults. It does no IO.</summary>
/// <remarks>
/// A confined service in a private network reaches no link-local address, and publishes ports only where the node consents.
/// It has a private network by default. In a horde it needs a rule to call the flock's own group.
/// </remarks>
public static class Confinement
{
    /// <summary>Those of a horde, those with a private network, and the containers and guarded services that don't ask for the machine's.</summary>
    /// <param name="list">That of <paramref name="body"/>.</param>
    public static IEnumerable<Service> Candidates(KhanList list, ListBody body)
    {
        var images = body
            .Artifacts.Where(it => it.Exec == ListFormat.ImageExec)
            .Select(it => ServiceNames.ApiOf(it.Instance))
            .ToHashSet();
        return list.Services.Where(service =>
            body.Horde.Length > 0 || service.Program.Network.IsPrivate || IsPrivateByDefault(service)
        );

        bool IsPrivateByDefault(Service service) =>
            service.Program is { Beside: null, Network.AsksForHost: false } program
            && (program.Image is not null || images.Contains(service.Name) || program.GuardedRoutes.Any());
    }

    /// <summary>Confines each candidate, unless it runs unconfined, <paramref name="body"/> would not replace its instances, and it gets no first guard.</summary>
    /// <param name="applied">The stored list of that name; null if there is none.</param>
    /// <param name="running">The instance names that it runs, which an update may have changed.</param>
    public static void Mark(
        ListBody body,
        IReadOnlyCollection<Service> candidates,
        ListBody? applied,
        IEnumerable<string> running
    )
    {
        var names = candidates.Select(service => service.Name).ToList();
        // The body confines nothing yet, so no digest of a confined service is the same.
        var mayKeep = applied is not null && names.Except(applied.Confined).Any();
        var kept = mayKeep ? FindUnchanged(body, applied!, [.. running]) : [];
        if (kept.Count > 0)
        {
            // A route is in no digest, but a new guard means nothing while the program has a port of the node.
            var guardedBefore = KhanList.Read(applied!.Source).Services.Where(IsGuardedOnHost).Select(it => it.Name);
            kept.ExceptWith(candidates.Where(IsGuardedOnHost).Select(it => it.Name).Except(guardedBefore));
        }
        body.Confined.AddRange(names.Where(name => !kept.Contains(name)));
        body.Version = ListFormat.VersionOf(body);

        static bool IsGuardedOnHost(Service service) =>
            service.Program is { Beside: null, Network: { IsPrivate: false, AsksForHost: false } }
            && service.Program.GuardedRoutes.Any();
    }

    /// <summary>The services whose instances <paramref name="body"/> would not replace, without their horde.</summary>
    public static HashSet<string> FindUnchanged(ListBody body, ListBody applied, HashSet<string> running)
    {
        var updated = body
            .Artifacts.Where(artifact => running.Contains(artifact.Instance))
            .Where(artifact => applied.Artifacts.All(listed => listed.Instance != artifact.Instance));
        var before = applied.Clone();
        // The first artifact of an api counts.
        foreach (var artifact in updated)
            before.Artifacts.Insert(0, artifact);
        var digests = AppliedList.Of(before).Services.ToDictionary(service => service.Name, service => service.Digest);
        var same = AppliedList
            .Of(body)
            .Services.Where(service => digests.GetValueOrDefault(service.Name) == service.Digest);
        return [.. same.Select(service => HordeNames.LocalOf(service.Name))];
    }
}
