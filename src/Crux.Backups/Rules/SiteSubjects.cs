using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Scheduling.Volumes;

namespace Crux.Backups.Rules;

/// <summary>Finds in group info what can be backed up.</summary>
internal static class SiteSubjects
{
    /// <summary>The site comes last, and only if there is a target.</summary>
    public static List<Subject> Of(Catalog catalog, Target? target)
    {
        var subjects = new List<Subject>();
        var volumes = BindingsOf(catalog.Intent).Where(it => it.Binding.Created).ToLookup(it => it.Id.Owner);
        var mounts = MountRules.BindingsOf(catalog.Intent).Where(it => it.Binding.Created).ToLookup(it => it.Id.Owner);
        foreach (var owner in volumes.Concat(mounts).Select(group => group.Key).Distinct())
        {
            var settings = new FolderSettings(catalog, owner).Merged;
            var saved = MountRules.SavedOf(catalog, owner);
            // Without a list, any of the mounts may have snapshots that a restore asks for.
            var held = volumes[owner]
                .Concat(mounts[owner].Where(it => settings is null || saved.ContainsKey(it.Id.Name)))
                .ToList();
            if (held is not [var (_, first), ..])
                continue;

            subjects.Add(
                new(owner, settings is null ? SnapshotSettings.Default : Complete(settings, target))
                {
                    Volumes = [.. held.Select(it => it.Id.Name)],
                    NodeId = VolumeBook.NodeOf(first),
                    Node = first.Node,
                    IsListed = settings is not null,
                }
            );
        }
        if (target is not null)
            subjects.Add(new(BackupKeys.Site, Complete(SnapshotSettings.Default, target)));
        return subjects;
    }

    /// <summary>Gives the target's schedule to settings that have none, and don't say <c>snapshot never</c>.</summary>
    public static SnapshotSettings Complete(SnapshotSettings settings, Target? target) =>
        target is null || settings.IsUnwanted || settings.Schedule is not null
            ? settings
            : settings with
            {
                Schedule = new(target.Schedule, target.Zone),
                Keep = target.Keep,
            };

    /// <summary>Null unless a list with a valid signature has the instance's service.</summary>
    public static ListedService? ServiceOf(Catalog catalog, string owner) =>
        catalog.Services.GetValueOrDefault(owner[..Math.Max(0, owner.LastIndexOf('.'))])?.Effective;

    /// <summary>Those of volumes.</summary>
    public static IEnumerable<(VolumeId Id, VolumeBinding Binding)> BindingsOf(
        IntentSnapshot intent,
        string? owner = null
    ) => Parse(intent.Volumes, owner);

    /// <summary>Those of volumes, and then those of mounts.</summary>
    public static IEnumerable<(VolumeId Id, VolumeBinding Binding)> AllBindingsOf(
        IntentSnapshot intent,
        string? owner = null
    ) => BindingsOf(intent, owner).Concat(MountRules.BindingsOf(intent, owner));

    /// <param name="owner">Null for all.</param>
    public static IEnumerable<(VolumeId Id, VolumeBinding Binding)> Parse(
        IReadOnlyDictionary<string, VolumeBinding> bindings,
        string? owner
    )
    {
        foreach (var (name, binding) in bindings)
        {
            if (VolumeId.TryParse(name, out var id) && id.Owner == (owner ?? id.Owner))
                yield return (id, binding);
        }
    }
}
