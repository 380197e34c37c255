using Crux.Contracts.Instances;

namespace Crux.Scheduling;

/// <summary>The volumes that an assignment gives its instance.</summary>
internal static class AssignedVolumes
{
    extension(Assignment assignment)
    {
        public IEnumerable<VolumeId> NamedIds =>
            assignment
                .NamedVolumes.Select(text => VolumeId.TryParse(text, out var id) ? id : default(VolumeId?))
                .OfType<VolumeId>();

        /// <summary>Its own, and the named ones.</summary>
        public IEnumerable<VolumeId> VolumeIds =>
            assignment
                .Volumes.Select(name => new VolumeId(assignment.Service, assignment.Index, name))
                .Concat(assignment.NamedIds);
    }
}
