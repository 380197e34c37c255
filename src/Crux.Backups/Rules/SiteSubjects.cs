using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Picket;
using Crux.Scheduling.Volumes;

namespace Crux.Backups.Rules;

/// <summary>Finds in group info what can be backed up.</summary>
internal static class SiteSubjects
{
    /// <summary>The site comes last, and only if there is a target.</summary>
    public static List<Subject> Of(Catalog catalog, Target? target)
    {
        var subjects = new List<Subject>();
        foreach (var volumes in BindingsOf(catalog.Intent).Where(it => it.Binding.Created).GroupBy(it => it.Id.Owner))
        {
            var settings = SettingsOf(catalog, volumes.Key);
            subjects.Add(new(volumes.Key, settings is null ? SnapshotSettings.Default : Complete(settings, target))
            {
                Volumes = [.. volumes.Select(it => it.Id.Name)],
                NodeId = VolumeBook.NodeOf(volumes.First().Binding),
                Node = volumes.First().Binding.Node,
                IsListed = settings is not null,
            });
        }
        if (target is not null)
            subjects.Add(new(BackupKeys.Site, Complete(SnapshotSettings.Default, target)));
        return subjects;
    }

    /// <summary>Gives the target's schedule to settings that have none, and don't say <c>snapshot never</c>.</summary>
    public static SnapshotSettings Complete(SnapshotSettings settings, Target? target) =>
        target is null || settings.IsUnwanted || settings.Schedule is not null
            ? settings
            : settings with { Schedule = new(target.Schedule, target.Zone), Keep = target.Keep };

    /// <summary>Null unless a list with a valid signature has the instance's service.</summary>
    public static SnapshotSettings? SettingsOf(Catalog catalog, string owner) =>
        catalog.Services.GetValueOrDefault(owner[..Math.Max(0, owner.LastIndexOf('.'))])?.Effective?.Statement.Program.Snapshots;

    public static IEnumerable<(VolumeId Id, VolumeBinding Binding)> BindingsOf(IntentSnapshot intent, string? owner = null)
    {
        foreach (var (name, binding) in intent.Volumes)
        {
            if (VolumeId.TryParse(name, out var id) && id.Owner == (owner ?? id.Owner))
                yield return (id, binding);
        }
    }
}
