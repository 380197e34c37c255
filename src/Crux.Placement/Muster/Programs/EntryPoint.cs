using Crux.Contracts.Files;
using Crux.Intent.Muster;

namespace Crux.Placement.Muster.Programs;

/// <summary>How to start an artifact.</summary>
/// <param name="Exec">The program, or a plugin's assembly, relative to the unpacked archive.</param>
/// <param name="Function">A plugin's method; empty for a process.</param>
/// <param name="SelfRegistering">Whether it hosts a service with Crux.Client.</param>
/// <param name="Arch">The processor that it needs, as in a node's attribute <c>arch</c>; empty for any.</param>
public sealed record EntryPoint(string Exec, string Function, bool SelfRegistering, string Arch = "")
{
    /// <summary>The record that publishes this program now.</summary>
    public MusterRecord ToRecord(
        string horde,
        InstanceName instance,
        string filename,
        Checksum archive,
        long sizeBytes
    ) =>
        new()
        {
            Horde = horde,
            Api = instance.Api,
            Instance = instance.ToString(),
            Filename = filename,
            Function = Function,
            PublishedUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            Checksum = archive.ToString(),
            SizeBytes = sizeBytes,
            Exec = Exec,
            SelfRegistering = SelfRegistering,
            Arch = Arch,
        };
}
