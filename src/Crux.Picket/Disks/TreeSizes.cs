using System.Globalization;
using Crux.Picket.Linux;

namespace Crux.Picket.Disks;

/// <summary>Measures directory trees with <c>du</c>, which counts blocks and copes with any name and depth.</summary>
internal static class TreeSizes
{
    /// <summary>Keeps the command line within the kernel's limit.</summary>
    private const int PathsAtOnce = 256;

    /// <summary>The bytes of each path that is on the file system of <paramref name="disk"/>. It blocks until all files are counted.</summary>
    /// <param name="paths">A tree that lies within a later one is not counted there again.</param>
    /// <exception cref="IOException"><c>du</c> can't be run.</exception>
    public static Dictionary<string, long> Of(IEnumerable<string> paths, string disk)
    {
        var device = Libc.DeviceOf(DiskRoom.NearestExisting(disk));
        var sizes = new Dictionary<string, long>();
        foreach (var some in paths.Where(path => Libc.DeviceOf(path) == device).Chunk(PathsAtOnce))
        {
            foreach (var line in RunDu(some).Split('\0'))
            {
                if (line.Split('\t', 2) is [var number, var path] && long.TryParse(number, CultureInfo.InvariantCulture, out var kibibytes))
                    sizes[path] = kibibytes << 10;
            }
        }
        return sizes;
    }

    // Its exit code is ignored, because files come and go while it counts.
    private static string RunDu(string[] paths)
    {
        var ends = Libc.CreatePipe();
        using var reader = new StreamReader(new FileStream(ends.Reader, FileAccess.Read, bufferSize: 0));
        using var nowhere = Libc.Open("/dev/null", Libc.WriteOnly);
        string[] command = [Spawner.Tool("du"), "--summarize", "--one-file-system", "--null", "-k", "--", .. paths];
        int pid;
        using (ends.Writer)
            pid = Spawner.Start(command, [], new(ends.Writer) { Error = nowhere });
        var output = reader.ReadToEnd();
        Libc.WaitPid(pid, out _, 0);
        return output;
    }
}
