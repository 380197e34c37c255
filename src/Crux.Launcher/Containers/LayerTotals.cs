using System.Globalization;

namespace Crux.Launcher.Containers;

/// <summary>What a layer and all layers below it hold.</summary>
/// <param name="TarBytes">The length of their uncompressed archives.</param>
/// <param name="Capabilities">Those that any of their files names, as a bit mask.</param>
public readonly record struct LayerTotals(long TarBytes, int Entries, ulong Capabilities)
{
    private const string FileName = "totals1",
        AlteredName = "altered1";

    /// <summary>The device files that were left out, and the entries whose owner became nobody.</summary>
    public int Altered { get; init; }

    /// <summary>All are 0 for an image that release 0.2.0 has unpacked.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static LayerTotals Read(string folder)
    {
        var path = Path.Join(folder, FileName);
        if (!File.Exists(path))
            return default;
        return
            File.ReadAllText(path).Split(' ') is [var first, var second, var third]
            && long.TryParse(first, CultureInfo.InvariantCulture, out var bytes)
            && int.TryParse(second, CultureInfo.InvariantCulture, out var entries)
            && ulong.TryParse(third, CultureInfo.InvariantCulture, out var capabilities)
            ? new(bytes, entries, capabilities) { Altered = ReadAltered(folder) }
            : throw new InvalidDataException($"{path} is damaged. Check this machine's disk.");
    }

    /// <summary>Call it before the folder gets its name.</summary>
    public void Write(string folder)
    {
        File.WriteAllText(
            Path.Join(folder, FileName),
            string.Create(CultureInfo.InvariantCulture, $"{TarBytes} {Entries} {Capabilities}\n")
        );
        if (Altered > 0)
            File.WriteAllText(Path.Join(folder, AlteredName), Altered.ToString(CultureInfo.InvariantCulture));
    }

    private static int ReadAltered(string folder) =>
        Path.Join(folder, AlteredName) is var path
        && File.Exists(path)
        && int.TryParse(File.ReadAllText(path), CultureInfo.InvariantCulture, out var count)
            ? count
            : 0;
}
