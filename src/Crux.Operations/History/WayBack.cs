using Crux.Intent;
using Crux.Intent.History;
using Crux.Khan;
using Crux.Khan.Model;
using Crux.Operations.Lists;

namespace Crux.Operations.History;

/// <summary>Decides which revision a rollback brings back, and with which counts. It does no IO.</summary>
/// <remarks>A scale is about the present load, and no part of a deploy: one that is in effect stays, and one that has ended does not return.</remarks>
/// <param name="revisions">The oldest first.</param>
internal sealed class WayBack(List<Revision> revisions)
{
    private readonly List<Revision> _deploys = revisions.FindAll(it => it.Entry.Cause != RevisionCauses.Scale);

    /// <summary>The last revision that has not failed, before the last change other than scaling; null if there is none.</summary>
    public Revision? FindDefault()
    {
        for (var index = _deploys.Count - 1; index > 0; index--)
        {
            if (Differ(_deploys[index - 1], _deploys[index]))
                return _deploys.Take(index).LastOrDefault(revision => !revision.Entry.Failed);
        }
        return null;
    }

    /// <summary>The last revision before this one that is no scale; null if none is kept.</summary>
    public Revision? FindDeployBefore(Revision revision) =>
        _deploys.FindLast(it => it.Entry.Number < revision.Entry.Number);

    /// <summary>A revision's list with the counts of its file, and the other revisions from which those come.</summary>
    public (ListBody Body, List<Revision> Sources) Unscale(Revision revision)
    {
        var body = revision.Body.Clone();
        List<Revision> sources = [];
        foreach (var name in revision.Entry.Scaled)
        {
            if (FindUnscaled(revision, name) is not { } source)
                continue;
            if (Find(body, name) is not { } scaled || Find(source.Body, name) is not { } listed)
                continue;
            body.Source = KhanEditor.Replace(body.Source, scaled, listed);
            // An update may have come between the two.
            if (scaled.Instance is { } instance && Find(body, name) is { Instance: not null } replaced)
                body.Source = KhanEditor.SetInstance(body.Source, replaced, instance);
            sources.Add(source);
        }
        return (body, [.. sources.Distinct()]);
    }

    /// <summary>Gives a list the counts of the scales that are in effect, and says what has become of each.</summary>
    public List<string> KeepCounts(ListBody body)
    {
        List<string> notes = [];
        foreach (var name in ListScaled(revisions.Count - 1))
        {
            if (Find(revisions[^1].Body, name) is not { Count: Count.Number { Value: var count } } present)
                continue;
            if (Find(body, name) is not { } earlier)
                continue;
            var edited = AddsWriters(earlier, present) ? null : Scaling.TryRewrite(body.Source, name, count);
            body.Source = edited ?? body.Source;
            notes.Add(
                edited is null
                    ? $"{name} gets the count of its earlier statement, which can't have the {count} of 'crux scale'."
                    : $"{name} keeps the count of {count} that 'crux scale' has set."
            );
        }
        return notes;
    }

    private static Service? Find(ListBody body, string name) =>
        KhanList.Read(body.Source).Services.FirstOrDefault(it => it.Name == name);

    // The scale was checked for the present storage, which may be 'shared' where the earlier is not.
    private static bool AddsWriters(Service earlier, Service present)
    {
        return earlier.IsSingle && !present.IsSingle && StorageOf(earlier).Except(StorageOf(present)).Any();

        static IEnumerable<string> StorageOf(Service service) =>
            [
                .. service.Program.Volumes.Select(volume => volume.Name),
                .. service.Program.NamedVolumes.Where(mount => mount.IsStorage).Select(mount => mount.Name),
                .. service.Program.StorageMounts.Select(mount => mount.Source),
            ];
    }

    // A scale that release 0.4.0 has stored does not name its service.
    private IEnumerable<string> ListScaled(int index) =>
        index > 0 && revisions[index].Entry is { Cause: RevisionCauses.Scale, Scaled.Count: 0 }
            ? ListScaled(index - 1)
                .Union(revisions[index].ListChangesSince(revisions[index - 1]).Select(it => it.Service))
            : revisions[index].Entry.Scaled;

    // The revision that has the same statement with the count of its file; null if that is not kept.
    private Revision? FindUnscaled(Revision revision, string name)
    {
        var entry = revision.Entry;
        if (!entry.Scaled.Contains(name))
            return revision;
        var earlier =
            entry.RollbackTo > 0
                ? _deploys.Find(it => it.Entry.Number == entry.RollbackTo && it.Entry.Number < entry.Number)
                : FindDeployBefore(revision);
        return earlier is null ? null : FindUnscaled(earlier, name);
    }

    private bool Differ(Revision earlier, Revision later)
    {
        var before = Revision.LinesOf(Unscale(earlier).Body);
        var after = Revision.LinesOf(Unscale(later).Body);
        return before.Count != after.Count
            || after.Any(it => !before.GetValueOrDefault(it.Key, []).SequenceEqual(it.Value))
            || later.ListSettingsSince(earlier).Count > 0;
    }
}
