using Crux.Hordes;
using Crux.Intent.Hordes;

namespace Crux.Operations.Hordes;

/// <summary>A horde's settings.</summary>
public sealed record HordeJson(
    string Name,
    string Set,
    bool Exclusive,
    int NodeCount,
    long CpuMillis,
    long MemoryBytes,
    long DiskBytes,
    long Instances,
    IReadOnlyDictionary<string, string> Rules,
    IReadOnlyList<string> Publishers
)
{
    public static HordeJson Of(HordeState state, HordeBook book)
    {
        var settings = book.Hordes.GetValueOrDefault(state.Name)?.Record.Settings
            ?? throw new Failure(
                ExitCode.Refused,
                $"The horde '{state.Name}' can't be read. Compare 'crux --version' with 'fulcrum --version'."
            );
        var rules = AdmissionRules.All.ToDictionary(rule => rule, rule => AdmissionRules.ModeOf(settings, rule));
        return new(
            state.Name,
            settings.Nodes,
            settings.ExclusiveSinceUnixMs != 0,
            state.NodeCount,
            settings.CpuMillis,
            settings.MemoryBytes,
            settings.DiskBytes,
            settings.Instances,
            rules,
            [.. settings.Publishers.Values]
        );
    }
}
