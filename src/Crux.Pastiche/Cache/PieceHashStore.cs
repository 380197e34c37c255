using Crux.Contracts.Files;

namespace Crux.Pastiche.Cache;

/// <summary>The piece tables and checks of the copies on this node's disk. A file of one piece needs neither.</summary>
/// <remarks>They are not flushed, and a full disk is no error, since verifying a copy makes them again.</remarks>
internal sealed class PieceHashStore(CacheLayout layout)
{
    /// <summary>Null if the table is missing or damaged.</summary>
    public PieceTable? ReadTable(CachedFile file)
    {
        if (file.SizeBytes <= PasticheLimits.PieceBytes && !File.Exists(layout.TableOf(file.Sum)))
            return PieceTable.Create(file.SizeBytes, file.SizeBytes == 0 ? [] : Convert.FromHexString(file.Sum.Hex));
        return
            TryRead(layout.TableOf(file.Sum)) is { } raw
            && PieceTable.Read(raw) is { } table
            && table.SizeBytes == file.SizeBytes
            ? table
            : null;
    }

    /// <summary>Null if there are none.</summary>
    public PieceChecks? ReadChecks(CachedFile file) =>
        file.SizeBytes > PasticheLimits.PieceBytes && TryRead(layout.ChecksOf(file.Sum)) is { } raw
            ? PieceChecks.Read(raw, file)
            : null;

    /// <summary>Saves those that are not null.</summary>
    public void Save(CachedFile file, PieceTable? table, PieceChecks? checks)
    {
        if (file.SizeBytes <= PasticheLimits.PieceBytes)
            return;
        if (table is not null)
            TryWrite(layout.TableOf(file.Sum), table.Raw.Span);
        if (checks is not null)
            TryWrite(layout.ChecksOf(file.Sum), checks.Raw);
    }

    public void Delete(Checksum sum)
    {
        foreach (var path in new[] { layout.TableOf(sum), layout.ChecksOf(sum) }.Where(File.Exists))
            Disk.TryDelete(path);
    }

    private static byte[]? TryRead(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllBytes(path) : null;
        }
        catch (Exception problem) when (PasticheFault.IsOfDisk(problem))
        {
            return null;
        }
    }

    private static void TryWrite(string path, ReadOnlySpan<byte> bytes)
    {
        try
        {
            Disk.MakeDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, bytes);
        }
        catch (Exception problem) when (PasticheFault.IsOfDisk(problem))
        {
            Disk.TryDelete(path);
        }
    }
}
