using Crux.Contracts.Instances;

namespace Crux.Intent.Snapshots;

/// <summary>Reads which lists have which stored volumes as named ones.</summary>
public static class VolumeClaims
{
    extension(ListVolume volume)
    {
        public VolumeId Id => VolumeId.In(volume.Owner, volume.Name);

        public IEnumerable<string> Writers => volume.SingleWriters.Concat(volume.ReplicatedWriters);
    }

    extension(IntentSnapshot intent)
    {
        /// <summary>The named volumes in the folders of an api, each with its list. That list may have been deleted.</summary>
        public IEnumerable<(string List, ListVolume Volume)> NamedVolumesAt(string api) =>
            from list in intent.ListsByFolder.GetValueOrDefault(api, [])
            from volume in intent.ListVolumes[list].Volumes
            where volume.Id.Service == api
            select (list, volume);

        /// <summary>The named volumes to which a service has written, in any list.</summary>
        public IEnumerable<VolumeId> WrittenBy(string service) =>
            from record in intent.ListVolumes.Values
            from volume in record.Volumes
            where volume.Writers.Contains(service)
            select volume.Id;

        /// <summary>Another list that mounts a volume in the same folder; null if none does.</summary>
        public string? FindOtherUser(VolumeId id, string list) =>
            intent
                .NamedVolumesAt(id.Service)
                .Where(it =>
                    it.List != list && it.Volume.Owner == id.Owner && intent.IsMounted(it.List, it.Volume.Name)
                )
                .Select(it => it.List)
                .FirstOrDefault();

        private bool IsMounted(string list, string volume) =>
            (intent.Lists.GetValueOrDefault(list)?.Services ?? []).Any(service =>
                service.Statement.Program.NamedVolumes.Any(mount => mount.Name == volume)
            );
    }
}
