namespace Crux.Contracts.Instances;

/// <summary>The volumes that an instance has: its own, those of its main instance, and those of its list.</summary>
public static class SpecVolumes
{
    extension(InstanceSpec spec)
    {
        /// <summary>"API.INDEX".</summary>
        public string SlotName => $"{InstanceName.Parse(spec.Instance).Api}.{spec.Index}";

        public IEnumerable<VolumeSpec> AllVolumes =>
            spec.Volumes.Concat(spec.Beside?.Volumes ?? []).Concat(spec.NamedVolumes);

        public IEnumerable<VolumeId> WrittenVolumes =>
            spec.AllVolumes.Where(volume => !volume.ReadOnly).Select(spec.IdOf);

        /// <summary>The folders that hold its volumes.</summary>
        public IEnumerable<string> VolumeOwners => spec.AllVolumes.Select(volume => spec.IdOf(volume).Owner).Distinct();

        /// <summary>
        /// Whether it runs under the uids of the folder that is named after it. Only one instance at a time can.
        /// Those volumes need no mapped mount, which some file systems lack.
        /// </summary>
        public bool HasUserOfVolumes =>
            spec.Volumes.Count > 0
            || (spec is { StopFirst: true, Beside: null } && spec.NamedVolumes.Any(it => it.Owner == spec.SlotName));

        /// <summary>The id of one of its volumes.</summary>
        public VolumeId IdOf(VolumeSpec volume) =>
            volume.Owner.Length > 0 ? VolumeId.In(volume.Owner, volume.Name)
            : spec.Beside is { } beside ? new(beside.Service, spec.Index, volume.Name)
            : VolumeId.Of(spec, volume);
    }
}
