using Crux.Intent;

namespace Crux.Placement.Logs;

/// <summary>One file of the archive.</summary>
/// <param name="Number">Its place among the files of its instance.</param>
/// <param name="Bytes">Up to the end of its last whole block, or its length if it was not scanned.</param>
internal sealed record KeptFile(LogOwner Owner, int Number, long FirstUnixMs, long LastUnixMs, long Bytes)
{
    public string Service { get; } = ServiceNames.ApiOf(Owner.Instance);
}
