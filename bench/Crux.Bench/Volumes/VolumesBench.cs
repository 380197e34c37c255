using System.Globalization;

namespace Crux.Bench.Volumes;

/// <summary>What it costs to move a volume, and to back it up.</summary>
internal static class VolumesBench
{
    private const string SizeVariable = "CRUX_VOLUME_MIB";
    private const string ManyFilesMethod =
        "A server has 200,000 small files in 2,000 folders, and writes to 100 of them every second. It gets one snapshot and one move.";
    private const int FullMebibytes = 2_048;

    private static readonly int Mebibytes = int.TryParse(
        Environment.GetEnvironmentVariable(SizeVariable),
        CultureInfo.InvariantCulture,
        out var size
    )
        ? size
        : FullMebibytes;

    public static Bench Bench { get; } =
        new(
            "volumes",
            $"Two nodes on one disk run a server whose volume has {Mebibytes} MiB in files of 128 KiB. It rewrites 1% of them every second, "
                + "and a client connects through 'uses' every 10 ms. The server is restarted three times and moved three times; medians count. "
                + "Then an idle volume of that size gets two snapshots in a directory, and two wiped nodes restore the site from there. "
                + ManyFilesMethod,
            async token =>
                [
                    .. await MoveCosts.MeasureAsync(Mebibytes, token),
                    .. await BackupCosts.MeasureAsync(Mebibytes, token),
                    .. await MoveCosts.MeasureManyFilesAsync(token),
                ]
        )
        {
            NotKept = Mebibytes == FullMebibytes ? null : $"Not kept, because {SizeVariable} is set.",
        };
}
