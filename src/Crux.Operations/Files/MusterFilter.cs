using Crux.Cli.Text;
using Crux.Intent.Muster;
using Crux.Pastiche;
using Crux.Placement.Muster;
using Crux.Protos;

namespace Crux.Cli.Files;

/// <summary>Which published programs to list.</summary>
internal sealed record MusterFilter(string? Api = null, InstanceName? Instance = null)
{
    public bool IsSet => Api is not null || Instance is not null;
}
