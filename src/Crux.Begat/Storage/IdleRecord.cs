using Crux.Linux;
using Crux.Plumbing;

namespace Crux.Begat.Storage;

/// <summary>
/// All that a build has looked at which found nothing to do. While none of it changes, the same request has nothing to do again,
/// and needs neither the rules nor the history.
/// </summary>
public static class IdleRecord
{
    /// <summary>Fewer files are not worth a second thread.</summary>
    private const int FilesPerThread = 2_000;

    /// <summary>How many steps are current; null if the build has to run to tell.</summary>
    /// <param name="text">That of the Begatfile.</param>
    public static int? CountCurrent(string root, string text, IReadOnlyList<string> targets)
    {
        try
        {
            root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(root));
            using var reader = new BinaryReader(new MemoryStream(File.ReadAllBytes(PathIn(root))));
            if (reader.ReadString() != RequestOf(targets) || reader.ReadString() != text)
                return null;
            var steps = reader.ReadInt32();
            return HaveSameStamps(root, reader) && HaveSameAnswers(root, reader) ? steps : null;
        }
        catch (Exception problem)
            when (problem is IOException or UnauthorizedAccessException or FormatException or BuildException)
        {
            // It is missing or torn, or the build itself will report the problem.
            return null;
        }
    }

    internal static void Save(
        string root,
        string text,
        IReadOnlyList<string> targets,
        int steps,
        IReadOnlyDictionary<string, FileStamp> stamps,
        IReadOnlyList<Lookup> lookups
    )
    {
        using var content = new MemoryStream();
        using (var writer = new BinaryWriter(content))
        {
            writer.Write(RequestOf(targets));
            writer.Write(text);
            writer.Write(steps);
            writer.Write(stamps.Count);
            foreach (var (name, stamp) in stamps)
            {
                writer.Write(name);
                writer.Write(stamp.Inode);
                writer.Write(stamp.SizeBytes);
                writer.Write(stamp.ChangedNs);
            }
            writer.Write(lookups.Count);
            foreach (var lookup in lookups)
            {
                writer.Write((byte)lookup.Kind);
                writer.Write(lookup.Question);
                writer.Write(lookup.Answer);
            }
        }
        try
        {
            // A crash must not leave zeros in it, which would read as an empty list.
            DurableFile.Replace(PathIn(root), content.ToArray());
        }
        catch (IOException)
        {
            // As on a disk that is full or keeps no permissions. The next build then looks for itself.
        }
    }

    private static string PathIn(string root) => Path.Combine(root, Rules.FileNames.CacheFolder, "v1", "idle");

    // The format's version, and the program: another may read the same rules otherwise.
    private static string RequestOf(IReadOnlyList<string> targets) =>
        $"1 {FileStamp.Of(Environment.ProcessPath ?? "")} {string.Join('\0', targets.Prepend(""))}";

    private static bool HaveSameStamps(string root, BinaryReader reader)
    {
        List<(string Name, FileStamp Stamp)> files = [];
        for (var left = reader.ReadInt32(); left > 0; left--)
            files.Add((reader.ReadString(), new(reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64())));
        var threads = Math.Clamp(files.Count / FilesPerThread, 1, Environment.ProcessorCount);
        var others = Enumerable.Range(1, threads - 1).Select(first => Task.Run(() => AreSame(first))).ToList();
        return AreSame(first: 0) && others.TrueForAll(other => other.Result);

        bool AreSame(int first)
        {
            for (var index = first; index < files.Count; index += threads)
            {
                if (FileStamp.Of(root, files[index].Name) != files[index].Stamp)
                    return false;
            }
            return true;
        }
    }

    private static bool HaveSameAnswers(string root, BinaryReader reader)
    {
        for (var left = reader.ReadInt32(); left > 0; left--)
        {
            if (!new Lookup((LookupKind)reader.ReadByte(), reader.ReadString(), reader.ReadString()).HoldsIn(root))
                return false;
        }
        return true;
    }
}
