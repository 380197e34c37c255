using Crux.Contracts.Instances;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>A <c>mount</c> line of one service, with the volume that it means.</summary>
public sealed record VolumeUse(Service Service, VolumeMount Mount, VolumeId Id)
{
    /// <summary>The service that the volume ties to its node. A sidecar runs wherever that does.</summary>
    public string Main => Service.Program.Beside ?? Service.Name;
}
