using Crux.Khan;

namespace Crux.Intent.Lists;

/// <summary>Decides which services of a list get the closed network defaults. It does no IO.</summary>
/// <remarks>
/// A confined service in a private network reaches no link-local address, and publishes ports only where the node consents.
/// In a horde it has a private network by default, and needs a rule to call the flock's own group.
/// </remarks>
public static class Confinement
{
    /// <summary>The services for which it makes a difference.</summary>
    public static IEnumerable<string> Candidates(KhanList list, string horde) =>
        list
            .Services.Where(service => horde.Length > 0 || service.Program.Network.IsPrivate)
            .Select(service => service.Name);

    /// <summary>Confines each candidate, unless it runs unconfined and <paramref name="body"/> would not replace its instances.</summary>
    /// <param name="applied">The stored list of that name; null if there is none.</param>
    /// <param name="running">The instance names that it runs, which an update may have changed.</param>
    public static void Mark(
        ListBody body,
        IReadOnlyCollection<string> candidates,
        ListBody? applied,
        IEnumerable<string> running
    )
    {
        var mayKeep = applied is not null && candidates.Except(applied.Confined).Any();
        var unchanged = mayKeep ? FindUnchanged(body, applied!, [.. running]) : [];
        body.Confined.AddRange(candidates.Where(name => !unchanged.Contains(name)));
        body.Version = ListFormat.VersionOf(body);
    }

    private static HashSet<string> FindUnchanged(ListBody body, ListBody applied, HashSet<string> running)
    {
        var updated = body
            .Artifacts.Where(artifact => running.Contains(artifact.Instance))
            .Where(artifact => applied.Artifacts.All(listed => listed.Instance != artifact.Instance));
        var before = applied.Clone();
        // The first artifact of an api counts.
        foreach (var artifact in updated)
            before.Artifacts.Insert(0, artifact);
        var digests = AppliedList.Of(before).Services.ToDictionary(service => service.Name, service => service.Digest);
        // The body confines nothing yet, so no digest of a confined service is the same.
        var same = AppliedList
            .Of(body)
            .Services.Where(service => digests.GetValueOrDefault(service.Name) == service.Digest);
        return [.. same.Select(service => HordeNames.LocalOf(service.Name))];
    }
}
